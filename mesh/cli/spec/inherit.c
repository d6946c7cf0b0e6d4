/* inherit.c: see inherit.h. */
#include "mesh/cli/spec/inherit.h"

#include <ctype.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/cli/pgconf/hba.h"
#include "mesh/cli/common/output.h"
#include "mesh/io/config/hba_rule.h"
#include "mesh/io/util/file.h"
#include "mesh/io/util/text.h"

enum { PASS_MAX = 16384 };

bool inherit_open(struct like *l, const char *folder, struct problem *err)
{
    const char *path = text("%s/node.conf", folder);
    l->folder = folder;
    l->has_settings = access(path, F_OK) == 0;
    return !l->has_settings || config_load_as_written(path, &l->settings, err);
}

/* pg=HOST:PORT tells the port, too. */
static bool is_said(const struct plan *p, const char *name)
{
    const struct plan_member *m = &p->members[0];
    return plan_value(p, m, name) != NULL || (strcmp(name, "pg_port") == 0 && m->pg[0].port != 0);
}

static bool put_setting(struct plan *p, const char *name, const char *value, struct problem *err)
{
    bool repeats = strcmp(name, "pg_hba") == 0;
    if (!repeats && is_said(p, name))
        return true;
    for (int i = 0; repeats && i < p->n_common + p->members[0].n_values; i++) {
        const struct plan_value *v = i < p->n_common ? &p->common[i] : &p->members[0].values[i - p->n_common];
        if (strcmp(v->name, name) == 0 && strcmp(v->value, value) == 0)
            return true;
    }
    if (plan_append_value(p->common, &p->n_common, PLAN_COMMON_MAX, name, value))
        return true;
    problem_fact(err, "--like: too many options");
    return problem_detail(err, "The maximum is %d.", PLAN_COMMON_MAX);
}

/* With pg_tls = verify-full each server shows a certificate that is made for it: another host has no use for it. */
static bool is_of_one_host(const struct config *c, enum beside_kind kind)
{
    return c->pg_tls == CONFIG_TLS_VERIFY && (kind == BESIDE_CERT || kind == BESIDE_KEY);
}

static bool is_within(const char *path, const char *folder)
{
    return strstr(path, text("%s/", folder)) == path;
}

/* Tells whether another host can have a file at this path before its member's directory and data directory exist. */
static bool is_outside(const struct config *c, const char *path)
{
    char folder[PATH_MAX];
    return path[0] == '/' && !is_within(path, c->data_dir) && !is_within(path, c->folder) &&
           !(realpath(c->folder, folder) != NULL && is_within(path, folder));
}

/* Finds the member's name as a whole word, from `at` on.  `at` must not be the start of its string. */
static const char *find_name(const struct config *c, const char *at)
{
    size_t n = strlen(c->member);
    while ((at = strstr(at, c->member)) != NULL &&
           (isalnum((unsigned char)at[-1]) || isalnum((unsigned char)at[n])))
        at++;
    return at;
}

/* The new host is expected to have its own file at the same place, with its name instead of the other member's. */
static const char *rename_path(const struct plan *p, const struct config *c, const char *path)
{
    char own[FILE_PATH_SIZE];
    struct text t = {own, sizeof own, 0};

    for (const char *name = find_name(c, path + 1); name != NULL; name = find_name(c, path)) {
        text_put(&t, "%.*s%s", (int)(name - path), path, p->members[0].name);
        path = name + strlen(c->member);
    }
    text_put(&t, "%s", path);
    return text("%s", own);
}

static bool take_own_path(struct plan *p, const struct config *c, const char *option, const char *path,
                          struct problem *err)
{
    return !is_outside(c, path) || put_setting(p, option, rename_path(p, c, path), err);
}

/* Whoever maintains a file outside the member's directory does not know of a copy.  So node.conf names that file, and the
 * copy only stands in for it on a host that lacks it. */
static bool name_file(struct plan *p, const struct config *c, enum beside_kind kind, const char *path,
                      struct problem *err)
{
    const struct beside_row *row = &beside_rows[kind];
    const char *earlier = p->beside.files[BESIDE_COPIES].bytes;
    char *original = p->beside.files[kind].original, *list;

    if (!is_outside(c, path))
        return put_setting(p, row->option, row->file, err);

    snprintf(original, FILE_PATH_SIZE, "%s",
             kind == BESIDE_CERT || kind == BESIDE_KEY ? rename_path(p, c, path) : path);
    if (asprintf(&list, "%s%s %s %s\n", earlier != NULL ? earlier : "", row->file, row->option, original) < 0)
        return problem_fact(err, "out of memory");
    extra_files_set(&p->beside, BESIDE_COPIES, list, strlen(list));
    return put_setting(p, row->option, original, err);
}

/* A certificate or key beside node.conf, or elsewhere on this host, goes with the new member; one in the data directory with the data. */
static bool take_parameter(struct plan *p, const struct config *c, const struct config_parameter *set,
                           struct problem *err)
{
    char path[FILE_PATH_SIZE], copy[FILE_PATH_SIZE];
    const char *option = text("pg.%s", set->name), *value = set->value;
    enum beside_kind kind = extra_files_find(option);
    if (is_of_one_host(c, kind))
        return take_own_path(p, c, option, value, err);

    const char *source = file_path(path, c->folder, value) ? config_find_file(c, path, copy) : "";
    if (kind != BESIDE_COUNT && value[0] != '\0' && !extra_files_is_everywhere(value) &&
        !is_said(p, option) && access(source, F_OK) == 0)
        return extra_files_read(&p->beside, kind, source, err) && name_file(p, c, kind, value, err);
    return put_setting(p, option, value, err);
}

/* A file that cannot be had is told of later. */
static bool can_copy(const struct plan *p, const struct config *c, enum beside_kind kind, const char *path)
{
    char copy[FILE_PATH_SIZE];
    return !is_said(p, beside_rows[kind].option) &&
           (path[0] == '\0' || access(config_find_file(c, path, copy), R_OK) == 0);
}

/* Copies the lines of `path`, and `more` behind them. */
static bool take_lines(struct plan *p, const struct config *c, enum beside_kind kind, const char *path,
                       const char *more, struct problem *err)
{
    char copy[FILE_PATH_SIZE], *lines = NULL;
    size_t n;

    if (!can_copy(p, c, kind, path))
        return true;

    char *named = path[0] != '\0' ? hba_read(config_find_file(c, path, copy), &n, err) : strdup("");
    if (named == NULL)
        return false;
    int size = asprintf(&lines, "%s%s", named, more);
    free(named);
    if (size < 0)
        return problem_fact(err, "out of memory");

    extra_files_set(&p->beside, kind, lines, (size_t)size);
    return (size == 0 && path[0] == '\0') || name_file(p, c, kind, path, err);
}

/* The adopted rules are copied, because the clone may come from a standby whose data directory has an old pg_hba.conf. */
static bool take_rules(struct plan *p, const struct config *c, struct problem *err)
{
    char file[FILE_PATH_SIZE];
    const char *path = config_find_other_rules(c), *adopted = config_find_adopted_rules(c, file);
    size_t n;
    uint32_t n_rules;

    /* The rules of pg_hba_file come first, and may reject what these admit.  So these are never copied alone. */
    if (!can_copy(p, c, BESIDE_HBA, path))
        return true;
    char *rules = access(adopted, R_OK) == 0 ? hba_read(adopted, &n, err) : strdup("");
    if (rules == NULL)
        return false;

    /* They can share the copy of pg_hba_file only if the new server is sure to read that copy. */
    hba_rules_digest(rules, &n_rules);
    bool needs_file = n_rules > 0 && is_outside(c, path);
    bool good = take_lines(p, c, BESIDE_HBA, path, needs_file ? "" : rules, err);

    /* Rules that adoption has disabled would take effect on a host whose own pg_hba_file does not disable them. */
    if (good && needs_file && !hba_is_closed(p->beside.files[BESIDE_HBA].bytes))
        extra_files_set(&p->beside, BESIDE_ADOPTED_HBA, rules, strlen(rules));
    else
        free(rules);
    return good;
}

/* Those that no option names. */
static bool take_plain(struct plan *p, const struct config *c, struct problem *err)
{
    char path[FILE_PATH_SIZE];
    for (int kind = BESIDE_ENVIRONMENT; kind <= BESIDE_WRITABLE; kind++)
        if (file_path(path, c->folder, beside_rows[kind].file) && access(path, F_OK) == 0 &&
            !extra_files_read(&p->beside, (enum beside_kind)kind, path, err))
            return false;
    return true;
}

/* A file that is the same for all databases: a copy of it goes along. */
static bool take_file(struct plan *p, const struct config *c, enum beside_kind kind, const char *value,
                      struct problem *err)
{
    char copy[FILE_PATH_SIZE];
    const char *option = beside_rows[kind].option, *source = config_find_file(c, value, copy);
    if (value[0] == '\0' || is_said(p, option))
        return true;
    if (access(source, R_OK) == 0)
        return extra_files_read(&p->beside, kind, source, err) && name_file(p, c, kind, value, err);
    return put_setting(p, option, value, err);
}

static bool take_settings(struct plan *p, const struct like *l, const struct config *defaults,
                          struct problem *err)
{
    const struct config *c = &l->settings;
    char value[CONFIG_SHOWN_SIZE], usual[CONFIG_SHOWN_SIZE];
    if (!take_file(p, c, BESIDE_TLS_CA, c->pg_tls_ca, err) ||
        !take_file(p, c, BESIDE_CONF, c->pg_conf_file, err))
        return false;
    if (p->members[0].role == ROLE_DATABASE && (!take_own_path(p, c, "pg_tls_cert", c->pg_tls_cert, err) ||
                                                !take_own_path(p, c, "pg_tls_key", c->pg_tls_key, err)))
        return false;

    /* Only values that differ from the profile's defaults are copied, so the profile itself always is. */
    for (size_t i = 0; i < config_options_n; i++) {
        const struct config_option *o = &config_options[i];
        bool is_inherited = o->heir == CONFIG_HEIR_ALL || (o->heir == CONFIG_HEIR_ROLE && !l->drops_role);
        if (!is_inherited || strcmp(o->name, "pg_tls_ca") == 0 || o->type == CONFIG_HBA ||
            o->type == CONFIG_PARAMETERS)
            continue;
        config_show(c, o, value);
        config_show(defaults, o, usual);
        if ((strcmp(value, usual) != 0 || strcmp(o->name, "profile") == 0) &&
            !put_setting(p, o->name, value, err))
            return false;
    }

    for (int i = 0; i < c->n_hba; i++)
        if (!put_setting(p, "pg_hba", c->hba[i], err))
            return false;
    for (int i = 0; i < c->n_parameters; i++)
        if (!take_parameter(p, c, &c->parameters[i], err))
            return false;

    return take_rules(p, c, err) && take_lines(p, c, BESIDE_IDENT, c->pg_ident_file, "", err) &&
           take_plain(p, c, err);
}

static bool take_failover_settings(struct plan *p, const struct config *c, const struct config *defaults,
                                   struct problem *err)
{
    char value[CONFIG_SHOWN_SIZE], usual[CONFIG_SHOWN_SIZE];
    bool good = true;

    for (const struct config_option *o = config_options; good && o < config_options + config_options_n; o++) {
        /* "virtual_address = none" is an exception for one server. */
        if (o->heir != CONFIG_HEIR_DATABASE ||
            strcmp(config_show(c, o, value), config_show(defaults, o, usual)) == 0 ||
            strcmp(value, "none") == 0)
            continue;
        good = o->type == CONFIG_PATH ? take_own_path(p, c, o->name, value, err)
                                      : put_setting(p, o->name, value, err);
    }
    return good;
}

/* A missing file shows that there are no such rules only on the host that has the data directory. */
static bool may_have_adopted_rules(const struct config *c, const char *adopted)
{
    char version[FILE_PATH_SIZE];

    if (access(adopted, F_OK) == 0 || errno != ENOENT)
        return true;
    return config_reads_data_rules(c) &&
           !(file_path(version, c->data_dir, "PG_VERSION") && access(version, F_OK) == 0);
}

static void report_adopted_rules(struct output *out, const struct config *c, const struct plan *p)
{
    char file[FILE_PATH_SIZE];
    const struct plan_member *m = &p->members[0];
    const char *adopted = config_find_adopted_rules(c, file), *said = plan_value(p, m, "pg_hba_file");
    enum beside_kind copy = p->beside.files[BESIDE_HBA].original[0] != '\0' ? BESIDE_ADOPTED_HBA : BESIDE_HBA;
    bool is_copied = p->beside.files[BESIDE_HBA].bytes != NULL && access(adopted, R_OK) == 0;

    if (said != NULL && config_names_data_rules(plan_value_or_default(p, m, "data_dir"), said))
        return;

    if (!is_copied && may_have_adopted_rules(c, adopted))
        output_notice(
            out, text("%s does not get the rules that %s may have in \"%s\"", m->name, c->member, adopted),
            "When it runs, compare the servers' rules with \"pgmesh hba\", and add those that it needs.");
    else if (config_reads_data_rules(c) && plan_has_beside(p, m, copy))
        output_notice(
            out,
            text("%s will not read the pg_hba.conf in its data directory, unlike %s", m->name, c->member),
            text("It gets a copy of those rules in %s, beside its node.conf. Make later changes there.",
                 beside_rows[copy].file));
}

/* Either difference could admit a client that the other servers refuse. */
static void report_access(struct output *out, const struct config *c, const struct plan *p)
{
    if (c->pg_listen[0] != '\0' && strcmp(c->pg_listen, "*") != 0 && !is_said(p, "pg_listen"))
        output_notice(out,
                      text("PostgreSQL on %s will listen on all addresses, unlike on %s", p->members[0].name,
                           c->member),
                      "To restrict that, set pg_listen in its node.conf before you start it.");
    report_adopted_rules(out, c, p);
}

static void report_copies(struct output *out, const struct config *c, const struct plan *p)
{
    const struct plan_member *m = &p->members[0];
    const char *own = p->beside.files[BESIDE_CERT].original;

    if (plan_has_beside(p, m, BESIDE_CERT))
        output_notice(
            out, text("%s gets a copy of the TLS certificate of %s", m->name, c->member),
            text("If applications use sslmode=verify-full, it must be valid for the new host too. "
                 "Otherwise give that host its own%s before you install the member (docs/security/tls.md).",
                 own[0] != '\0' ? text(" as \"%s\"", own) : ""));

    for (int kind = 0; kind < BESIDE_COUNT; kind++) {
        const char *original = p->beside.files[kind].original;
        if (kind == BESIDE_CERT || kind == BESIDE_KEY || original[0] == '\0')
            continue;
        output_notice(out,
                      text("%s will read a copy of \"%s\" if its host lacks that file", m->name, original),
                      "The copy does not follow later changes, so put that file on the new host before you "
                      "install the member.");
    }
}

void inherit_report_needs(struct output *out, const struct like *l, const struct plan *p)
{
    const struct plan_member *m = &p->members[0];
    char other[CONFIG_SHOWN_SIZE];

    if (!l->has_settings || m->role != ROLE_DATABASE)
        return;

    for (const struct config_option *o = config_options; o < config_options + config_options_n; o++) {
        const char *option = o->name, *value = plan_value(p, m, option);

        if (o->needs == NULL || *config_show(&l->settings, o, other) == '\0' || strcmp(other, "none") == 0)
            continue;
        if (value == NULL)
            output_notice(out,
                          text("%s is not set for the new member %s, although %s uses %s", option, m->name,
                               l->settings.member, other),
                          text("Before you start the member, copy the file to the new host and set %s in its "
                               "node.conf.",
                               option));
        else if (*o->needs != '\0' && *value != '\0' && strcmp(value, "none") != 0)
            output_notice(out,
                          text("%s has %s = %s, for which its host must be prepared", m->name, option, value),
                          o->needs);
    }

    report_access(out, &l->settings, p);
    report_copies(out, &l->settings, p);
}

bool inherit_take_settings(const struct like *l, struct plan *p, struct problem *err)
{
    static struct config defaults; /* the same profile's */
    char profile[CONFIG_SHOWN_SIZE];
    if (!l->has_settings)
        return true;
    const struct config *c = &l->settings;
    const char *same = text("member = %s\nprofile = %s\n", c->member,
                            config_show(c, config_find_option("profile"), profile));
    return config_parse(same, strlen(same), c->file, &defaults, err) && take_settings(p, l, &defaults, err) &&
           (p->members[0].role != ROLE_DATABASE || take_failover_settings(p, c, &defaults, err));
}

bool inherit_check_data(const struct like *l, const struct plan *p, const struct cluster *c,
                        struct problem *err)
{
    const struct plan_member *m = &p->members[0];
    const struct cluster_member *other = l->has_settings ? cluster_find(c, l->settings.member) : NULL;
    if (m->role != ROLE_DATABASE || other == NULL || other->n_mesh == 0 ||
        strcmp(other->mesh[0].host, m->mesh[0].host) != 0 ||
        strcmp(plan_value(p, m, "data_dir"), l->settings.data_dir) != 0)
        return true;
    problem_fact(err, "%s: \"%s\" and \"%s\" would use the same data directory", m->where, other->member.name,
                 m->name);
    problem_detail(err, "Both are on host %s with data_dir %s.", m->mesh[0].host, l->settings.data_dir);
    return problem_hint(err, "Specify a separate directory with data=DIR.");
}

char *inherit_read_pass(const struct like *l, enum role role, size_t *n, struct problem *err)
{
    char *pass = file_read(l->has_settings ? l->settings.pg_pass_file : text("%s/pg.pass", l->folder),
                           FILE_TEXT | FILE_SECRET | FILE_SERVICES, PASS_MAX, n, err);
    if (pass == NULL && errno == EACCES)
        problem_hint(err, "Only root and PostgreSQL's user can read this file. Run this as root.");
    if (pass == NULL || role == ROLE_DATABASE)
        return pass;
    char *line =
        strstr(pass, "*:*:*:pgmesh_observer:"); /* an application's host gets to know no more than its own */
    *n = line ? strcspn(line, "\n") : 0;
    if (line && line[*n] == '\n')
        ++*n;
    if (line)
        memmove(pass, line, *n);
    return pass;
}
