/* plan.c: see plan.h. */
#include "mesh/cli/spec/plan.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/cli/common/output.h"
#include "mesh/io/cluster/cluster.h"
#include "mesh/io/util/file.h"
#include "mesh/io/config/parameter_text.h"
#include "mesh/io/util/text.h"
#include "policy/quorum.h"

void plan_begin(struct plan *p)
{
    memset(p, 0, sizeof *p);
    p->durability = DURABILITY_SYNC;
    p->lease_ms_max = 3000;
}

const struct plan_member *plan_find(const struct plan *p, const char *name)
{
    for (int i = 0; i < p->n_members; i++)
        if (strcmp(p->members[i].name, name) == 0)
            return &p->members[i];
    return NULL;
}

const struct plan_value *plan_find_value(const struct plan_value *values, int n, const char *name)
{
    for (int i = 0; name != NULL && i < n; i++)
        if (strcmp(values[i].name, name) == 0)
            return &values[i];
    return NULL;
}

const char *plan_value(const struct plan *p, const struct plan_member *m, const char *name)
{
    const struct plan_value *own = plan_find_value(m->values, m->n_values, name);
    const struct plan_value *v = own != NULL ? own : plan_find_value(p->common, p->n_common, name);
    return v != NULL ? v->value : NULL;
}

const char *plan_value_or_default(const struct plan *p, const struct plan_member *m, const char *name)
{
    const char *value = plan_value(p, m, name);
    return value != NULL ? value : config_find_option(name)->fallback;
}

bool plan_append_value(struct plan_value *values, int *n, int max, const char *name, const char *value)
{
    if (*n == max)
        return false;
    struct plan_value *v = &values[(*n)++];
    snprintf(v->name, sizeof v->name, "%s", name);
    snprintf(v->value, sizeof v->value, "%s", value);
    return true;
}

bool plan_put_value(struct plan_member *m, const char *name, const char *value, struct problem *err)
{
    return plan_append_value(m->values, &m->n_values, PLAN_VALUES_MAX, name, value) ||
           problem_fact(err, "%s: too many options", m->where);
}

bool plan_has_beside(const struct plan *p, const struct plan_member *m, enum beside_kind kind)
{
    const char *option = beside_rows[kind].option, *named = option ? plan_value(p, m, option) : NULL;
    return m->role == ROLE_DATABASE && p->beside.files[kind].bytes != NULL &&
           (option == NULL || p->beside.files[kind].original[0] != '\0' ||
            (named != NULL && strcmp(named, beside_rows[kind].file) == 0));
}

/* ---- reading one member --------------------------------------------------------------------------------------- */

/* How a member's fields are parted.  A spreadsheet parts them by semicolons or tabs, which no name has. */
struct row {
    char separator;
    bool comments; /* # behind a blank begins one: in files */
};

static size_t without_blanks(const char *s, size_t n)
{
    size_t end = 0;
    for (size_t i = 0, blank; i < n; i += blank + !blank)
        if ((blank = (size_t)text_blank(s + i)) == 0)
            end = i + 1;
    return end;
}

static char separator_of(const char *spec)
{
    const char *first = spec + strcspn(spec, ",;\t"), *next = text_skip_blanks(first);
    if (*next == ';')
        return ';';
    return *first == '\t' && *next != ',' ? '\t' : ',';
}

static bool ends(const struct row *r, const char *s)
{
    return *s == '\0' || *s == r->separator || (r->comments && *s == '#' && (s[-1] == ' ' || s[-1] == '\t'));
}

/* Blanks within a field: a tab may be what ends it. */
static const char *skip_within(const struct row *r, const char *s)
{
    while (!ends(r, s) && text_blank(s))
        s += text_blank(s);
    return s;
}

/* The closing one of the double quotes around all that is left of a field ("" is one quote); NULL: they belong to it. */
static const char *closing(const struct row *r, const char *s)
{
    for (s++; *s != '\0' && (*s != '"' || s[1] == '"'); s++)
        s += *s == '"';
    return *s == '"' && ends(r, skip_within(r, s + 1)) ? s : NULL;
}

/* Does a field or its value begin here?  PostgreSQL's own values keep blanks and double quotes: some need them. */
static bool begins(const char *field, size_t n)
{
    return n == 0 ||
           (field[n - 1] == '=' && memchr(field, '=', n - 1) == NULL && strncmp(field, "pg.", 3) != 0);
}

/* Takes away the quotes of a word processor around a field, or around its value. */
static void unquote_typeset(char *field)
{
    char *value = strncmp(field, "pg.", 3) != 0 && strchr(field, '=') ? strchr(field, '=') + 1 : field;
    const char *inner = value;
    size_t n = strlen(value);
    if (!text_typeset_quotes(&inner, &n))
        return;
    memmove(value, inner, n);
    value[n] = '\0';
}

/* The next field up to a separator outside quotes ('' is one quote), unquoted into out, without the blanks around it.
 * *bad: it does not fit, or a quote is not closed. */
static const char *field_next(const struct row *r, const char *s, char *out, size_t room, bool *bad)
{
    size_t n = 0;
    bool quoted = false;
    const char *close = NULL; /* of double quotes */
    for (s = text_skip_blanks(s); n + 1 < room && *s != '\0' && (quoted || close || !ends(r, s)); s++) {
        if (s == close) {
            close = NULL;
        } else if (close) {
            s += *s == '"';
            out[n++] = *s;
        } else if (*s == '\'' && !(quoted && s[1] == '\'')) {
            quoted = !quoted;
        } else if (*s == '"' && !quoted && begins(out, n) && closing(r, s)) {
            close = closing(r, s);
        } else {
            s += *s == '\'';
            if (*s == '=' && !quoted && memchr(out, '=', n) == NULL)
                n = without_blanks(out, n);
            out[n++] = *s;
            if (*s == '=' && !quoted && begins(out, n))
                s = skip_within(r, s + 1) - 1;
        }
    }
    *bad = quoted || close || !ends(r, s);
    out[without_blanks(out, n)] = '\0';
    return *s == '#' ? s + strlen(s) : s;
}

static bool value_add(struct plan_value *values, int *n, const char *assignment, const char *where,
                      struct problem *err)
{
    size_t length = strcspn(assignment, "=");
    struct plan_value *v = &values[*n];
    if (*n == PLAN_VALUES_MAX || length >= sizeof v->name || strlen(assignment + length) > sizeof v->value) {
        problem_fact(err, "%s: too many options, or an option is too long", where);
        return problem_detail(err, "The error is near \"%.60s\". The maximum is %d options.", assignment,
                              PLAN_VALUES_MAX);
    }
    memcpy(v->name, assignment, length);
    v->name[length] = '\0';
    if (strcmp(v->name, "data") == 0)
        strcpy(v->name, "data_dir");
    snprintf(v->value, sizeof v->value, "%s", assignment + length + (assignment[length] == '='));
    if (strcmp(v->name, "member") == 0 || strcmp(v->name, "pg.") == 0 || config_find_option(v->name) == NULL) {
        const char *near = config_nearest(v->name);
        problem_fact(err, "%s: unknown option \"%s\"", where, v->name);
        if (near != NULL && strcmp(near, "member") != 0 && !config_is_common(v->name))
            problem_detail(err, "Perhaps \"%s\" was meant.", near);
        return problem_hint(err, "\"pgmesh config sample\" lists the options of node.conf. For a "
                                 "PostgreSQL parameter, write pg.%s.",
                            v->name);
    }
    bool repeats = strcmp(v->name, "pg_hba") == 0;
    if (!repeats && plan_find_value(values, *n, v->name) != NULL)
        return problem_fact(err, "%s: option \"%s\" is given twice", where, v->name);
    ++*n;
    return true;
}

bool plan_set(struct plan *p, const char *assignment, struct problem *err)
{
    if (strchr(assignment, '=') == NULL) {
        problem_fact(err, "--set %s: a value is required", assignment);
        return problem_detail(err, "Use --set OPTION=VALUE.");
    }
    size_t name = strcspn(assignment, "=");
    const char *value = assignment + name + 1;
    size_t n = strlen(value);
    char parameter[PGCONF_VALUE_SIZE];
    if (strncmp(assignment, "pg.", 3) == 0) {
        const char *option = text("%.*s", (int)without_blanks(assignment, name), assignment);
        const char *why = parameter_text_read(parameter, option + 3, assignment);
        if (why != NULL) {
            problem_fact(err, "--set: invalid value for \"%s\"", option);
            problem_detail(err, "%s", why);
            return problem_hint(err, "Enclose the value in single quotes, as in node.conf.");
        }
        value = parameter;
        n = strlen(value);
    } else { /* as in begins() */
        value = text_skip_blanks(value);
        n = without_blanks(value, strlen(value));
        bool quoted = n > 1 && value[0] == '"' && memchr(value + 1, '"', n - 1) == value + n - 1;
        value += quoted;
        n -= quoted ? 2 : 0;
        text_typeset_quotes(&value, &n);
    }
    return value_add(p->common, &p->n_common,
                     text("%.*s=%.*s", (int)without_blanks(assignment, name), assignment, (int)n, value),
                     "--set", err);
}

/* HOST:PORT, or HOST alone: then the port is `port`. */
static bool address_read(struct address *a, const char *field, int port, bool numeric)
{
    const char *colon = strchr(field, ':');
    bool six = field[0] != '[' && colon != NULL && strchr(colon + 1, ':') != NULL;
    if (strlen(field) >= ADDRESS_TEXT_SIZE)
        return false;
    numeric = numeric || field[strspn(field, "0123456789.:")] == '\0'; /* 10.0.0.300 is no name */
    const char *whole = text(six ? "[%s]:%d" : "%s:%d", field, port);
    return address_parse(a, field, strlen(field), numeric) || address_parse(a, whole, strlen(whole), numeric);
}

/* Behind an IP address, a bare word is far more likely an option without its value than a host name. */
static bool mesh_address_read(struct plan_member *m, const char *field)
{
    struct address *a = &m->mesh[m->n_mesh];
    bool numeric = m->n_mesh > 0 && !address_is_name(m->mesh[0].host) && strpbrk(field, ".:") == NULL;
    if (!address_read(a, field, PLAN_PORT, numeric))
        return false;
    if (strcmp(a->host, "localhost") == 0) /* so that the checks for loopback addresses see it */
        snprintf(a->host, sizeof a->host, "127.0.0.1");
    return true;
}

/* The member's line in the roster has as much room for names as the longest IP addresses take. */
static bool mesh_hosts_fit(const struct plan_member *m, struct problem *err)
{
    enum { MOST = ADDRESSES_MAX * (ADDRESS_IP_SIZE - 1) };
    size_t n = 0;
    for (int i = 0; i < m->n_mesh; i++)
        n += strlen(m->mesh[i].host);
    if (n <= MOST)
        return true;
    problem_fact(err, "%s: the host names are too long", m->where);
    return problem_detail(err, "The host names of a member can have at most %d characters in total.", MOST);
}

static bool address_add(struct plan_member *m, const char *field, struct problem *err)
{
    if (m->n_mesh == ADDRESSES_MAX)
        return problem_fact(err, "%s: a member cannot have more than %d addresses", m->where, ADDRESSES_MAX);
    if (!mesh_address_read(m, field)) {
        problem_fact(err, "%s: invalid address \"%s\"", m->where, field);
        problem_detail(err, "Specify HOST or HOST:PORT. Put an IPv6 address with a port in brackets. A host name "
                            "has at most %d bytes.", ADDRESS_HOST_SIZE - 1);
        return problem_hint(err, "For example db1.example.org, 10.0.1.1 or [fd00::1]:7401. The default port "
                                 "is %d.",
                            PLAN_PORT);
    }
    if (address_is_any(&m->mesh[m->n_mesh])) {
        problem_fact(err, "%s: \"%s\" is a wildcard address, which cannot be connected to", m->where, field);
        problem_detail(err, "This must be the address at which the other members reach this one.");
        return problem_hint(err, "To listen on every interface add listen=%s.", field);
    }
    if (m->mesh[m->n_mesh].port == 0) {
        problem_fact(err, "%s: \"%s\" has port 0, which is not valid", m->where, field);
        return problem_hint(err, "Omit the port to use the default, %d.", PLAN_PORT);
    }
    m->n_mesh++;
    return mesh_hosts_fit(m, err);
}

/* Without a port it is the server's own, which is not known yet: 0. */
static bool pg_address_read(struct plan_member *m, struct address *a, const char *field, struct problem *err)
{
    struct address typed;
    if (!address_read(a, field, 0, false)) {
        problem_fact(err, "%s: invalid PostgreSQL address \"%s\"", m->where, field);
        return problem_hint(err, "Specify HOST or HOST:PORT. Put an IPv6 address with a port in brackets.");
    }
    if (a->port == 0 && address_parse(&typed, field, strlen(field), false)) {
        problem_fact(err, "%s: \"%s\" has port 0, which is not valid", m->where, field);
        return problem_hint(err, "Omit the port to use the server's pg_port.");
    }
    return true;
}

/* One address or two, separated by commas. */
static bool pg_add(struct plan_member *m, const char *list, struct problem *err)
{
    for (const char *at = list;; at++) {
        at = text_skip_blanks(at);
        size_t n = strcspn(at, ",");
        if (m->n_pg == PG_ADDRESSES_MAX) {
            problem_fact(err, "%s: a member cannot have more than %d PostgreSQL addresses for replication",
                         m->where, PG_ADDRESSES_MAX);
            return problem_hint(err, "Specify the address for applications as app=ADDRESS.");
        }
        if (!pg_address_read(m, &m->pg[m->n_pg], text("%.*s", (int)without_blanks(at, n), at), err))
            return false;
        m->n_pg++;
        at += n;
        if (*at == '\0')
            return m->after_pg = true;
    }
}

/* Behind app= it would be an address of the mesh, and was hardly meant as one. */
static bool refuse_second_app(const struct plan_member *m, const char *field, struct problem *err)
{
    problem_fact(err, "%s: unexpected second address \"%s\" after app=", m->where, field);
    problem_detail(err, "A database server has only one address for applications.");
    return problem_hint(err, "Remove the second address. If it is meant for connections between members, "
                             "put it before pg= and app=.");
}

static bool app_add(struct plan_member *m, const char *field, struct problem *err)
{
    if (m->has_app)
        return problem_fact(err, "%s: app= is given twice", m->where);
    if (strchr(field, ',') != NULL) /* within quotes, or between semicolons */
        return refuse_second_app(m, text_skip_blanks(strchr(field, ',') + 1), err);
    return m->has_app = m->after_app = pg_address_read(m, &m->app, field, err);
}

/* pg=A,B has the member's own separator in it.  One with the mesh's port was an address of the mesh there before pg= took two. */
static bool belongs_to_pg(const struct plan_member *m, const char *field)
{
    struct address a;
    return m->after_pg && strchr(field, '=') == NULL &&
           !(address_parse(&a, field, strlen(field), true) && a.port == PLAN_PORT);
}

static bool field_take(struct plan_member *m, int number, const char *field, struct problem *err)
{
    static const char *const names[] = {"database", "witness", "observer"};
    static const enum role roles[] = {ROLE_DATABASE, ROLE_WITNESS, ROLE_OBSERVER};
    int role;
    switch (number) {
    case 0:
        snprintf(m->name, sizeof m->name, "%.*s", NAME_SIZE - 1, field);
        if (cluster_name_valid(field))
            return true;
        problem_fact(err, "%s: invalid member name \"%s\"", m->where, field);
        return plan_name_rule(field, err);
    case 1:
        if ((role = text_choice("database|witness|observer", field)) >= 0) {
            m->role = roles[role];
            return true;
        }
        problem_fact(err, "%s: invalid member role \"%s\"", m->where, field);
        problem_detail(err, "Valid roles are database, witness and observer.");
        if (text_choice("primary|standby|replica|master|leader|node", field) >= 0)
            return problem_hint(err, "Use the role database for every PostgreSQL server, because any of "
                                     "them can become the primary.");
        const char *meant = text_suggest(field, names, 3);
        return meant != NULL && problem_hint(err, "%s", meant);
    case 2:
        snprintf(m->site, sizeof m->site, "%.*s", NAME_SIZE - 1, field);
        if (cluster_name_valid(field))
            return true;
        problem_fact(err, "%s: invalid site name \"%s\"", m->where, field);
        return plan_name_rule(field, err);
    }
    if (field[0] == '\0') /* a cell that is empty in this row */
        return true;
    if (strncmp(field, "pg=", 3) == 0)
        return pg_add(m, field + 3, err);
    if (belongs_to_pg(m, field))
        return pg_add(m, field, err);
    bool after_app = m->after_app;
    m->after_pg = m->after_app = false;
    if (strncmp(field, "app=", 4) == 0)
        return app_add(m, field + 4, err);
    if (after_app && strchr(field, '=') == NULL)
        return refuse_second_app(m, field, err);
    return strchr(field, '=') != NULL ? value_add(m->values, &m->n_values, field, m->where, err)
                                      : address_add(m, field, err);
}

static bool member_add(struct plan *p, const char *spec, bool comments, const char *where,
                       struct problem *err)
{
    const struct row row = {separator_of(spec), comments};
    char field[PLAN_VALUE_SIZE + CONFIG_PARAMETER_NAME_SIZE];
    bool bad = false;
    int number = 0;
    if (p->n_members == MEMBERS_MAX - 1) { /* one is the operator */
        problem_fact(err, "%s: too many members", where);
        return problem_detail(err, "A cluster has at most %d members, not counting the operator.", MEMBERS_MAX - 1);
    }
    struct plan_member *m = &p->members[p->n_members];
    memset(m, 0, sizeof *m);
    snprintf(m->where, sizeof m->where, "%s", where);
    for (const char *s = spec;; s++) {
        s = field_next(&row, s, field, sizeof field, &bad);
        if (bad) {
            problem_fact(err, "%s: unterminated quote, or value too long", where);
            return problem_detail(err, "The error is near \"%.60s\".", field);
        }
        unquote_typeset(field);
        if (!field_take(m, number++, field, err))
            return false;
        if (*s == '\0')
            break;
    }
    if (p->has_pods && number < 3) {
        problem_fact(err, "%s: incomplete member specification \"%.80s\"", where, spec);
        problem_detail(err, "At least NAME,ROLE,ZONE is required.");
        return problem_hint(err, "For example db1,database,eu-central-1a.");
    }
    if (!p->has_pods && (number < 4 || m->n_mesh == 0)) {
        problem_fact(err, "%s: incomplete member specification \"%.80s\"", where, spec);
        problem_detail(err, "At least NAME,ROLE,SITE,ADDRESS is required.");
        return problem_hint(err, "For example db1,database,fra,10.0.1.1.");
    }
    p->n_members++;
    return true;
}

bool plan_member_add(struct plan *p, const char *spec, const char *where, struct problem *err)
{
    size_t n = strlen(spec);
    text_typeset_quotes(&spec, &n);
    char *whole = strndup(spec, n);
    bool good = whole != NULL && member_add(p, whole, false, where, err);
    free(whole);
    return good;
}

bool plan_members_file(struct plan *p, const char *path, struct problem *err)
{
    size_t n;
    char *bytes = file_read(path, FILE_TEXT, FILE_TEXT_MAX, &n, err), *rest = bytes;
    bool good = bytes != NULL;
    for (int number = 1; good && *rest != '\0'; number++) {
        const char *line = text_skip_blanks(rest);
        rest += strcspn(rest, "\r\n");
        size_t end = rest[0] == '\r' && rest[1] == '\n' ? 2 : rest[0] != '\0';
        *rest = '\0';
        rest += end;
        if (*line != '#' && *text_skip_blanks(line + strspn(line, " \t,;")) != '\0')
            good = member_add(p, line, true, text("%.80s:%d", path, number), err);
    }
    free(bytes);
    return good;
}

bool plan_name_rule(const char *name, struct problem *err)
{
    char like[NAME_SIZE];
    size_t n = 0;
    for (; name[n] != '\0' && name[n] != '.' && n + 1 < sizeof like; n++) /* a host name without its domain */
        like[n] = (char)(isalnum((unsigned char)name[n]) ? tolower((unsigned char)name[n]) : '-');
    like[n] = '\0';
    problem_detail(err, "A name begins with a letter and has up to %d characters of a-z, 0-9, _ and -.",
                   NAME_SIZE - 1);
    return cluster_name_valid(like) && strcmp(like, name) != 0
               ? problem_hint(err, "For example \"%s\".", like)
               : false;
}

void plan_voters(const struct plan *p, struct voters *voters)
{
    memset(voters, 0, sizeof *voters);
    for (int i = 0; i < p->n_members; i++) {
        if (!p->members[i].votes || voters->n == VOTERS_MAX)
            continue;
        struct voter *v = &voters->v[voters->n++];
        v->id = (member_id)(i + 1);
        memcpy(v->site, p->members[i].site, NAME_SIZE);
    }
    voters->rule = p->rule_given ? p->rule : quorum_default_rule(voters);
}
