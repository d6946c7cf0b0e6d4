#include "mesh/io/cluster/roster_parameters.h"

#include "mesh/io/cluster/roster_site_keys.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "mesh/io/config/config_line.h"
#include "mesh/io/util/text.h"
#include "mesh/wire/wire_text.h"

/* ---- names ----------------------------------------------------------------------------------------------------- */

const char *parameter_barred(const char *name)
{
    static const char *const directives[] = {"include", "include_if_exists", "include_dir", NULL};
    size_t n = strlen(name);
    if (n == 0 || n >= CONFIG_PARAMETER_NAME_SIZE ||
        strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.") != n)
        return "it is not a valid parameter name";
    if (text_is_listed(name, directives))
        return "it refers to a file on a single host";
    return config_owns(name) || strcasecmp(name, PARAMETER_CLAIM) == 0 ? "it is managed by pgmesh" : NULL;
}

/* Tells whether the parameter can make PostgreSQL run code.  external_pid_file and log_filename count, because they let
 * PostgreSQL write and remove files wherever its user may.  The server log could overwrite postgresql.auto.conf. */
bool parameter_runs_program(const char *name)
{
    static const char *const ends[] = {"_command", "_library", "_libraries", "_program", "_script",
                                       "_path",    "_init",    "_proc",      NULL};
    static const char *const others[] = {"extension_destdir", "jit_provider", "external_pid_file",
                                         "log_filename", NULL};
    const char *end = strrchr(name, '_');
    if (end != NULL && text_is_listed(end, ends))
        return strcasecmp(name, "search_path") != 0;
    return strncasecmp(name, "pljava.", 7) == 0 || text_is_listed(name, others);
}

bool parameter_takes_two(const char *name)
{
    static const char *const risk_commits[] = {"synchronous_commit", "zero_damaged_pages",
                                               "ignore_invalid_pages", NULL};
    return parameter_runs_program(name) || text_is_listed(name, risk_commits);
}

bool parameter_is_listable(const char *name)
{
    return !parameter_barred(name) && !parameter_takes_two(name) && strncasecmp(name, "pgmesh.", 7) != 0;
}

/* ---- sets ------------------------------------------------------------------------------------------------------ */

const struct config_parameter *parameters_find(const struct parameters *p, const char *name)
{
    for (unsigned i = 0; p && i < p->n; i++)
        if (strcasecmp(p->of[i].name, name) == 0)
            return &p->of[i];
    return NULL;
}

void parameters_copy(struct parameters *to, const struct parameters *from)
{
    to->n = from->n;
    memmove(to->of, from->of, from->n * sizeof from->of[0]);
}

uint32_t parameters_digest(const struct parameters *p)
{
    uint32_t sum = TEXT_HASH_START;
    for (unsigned i = 0; i < p->n; i++) {
        sum = text_hash(text_hash(sum, p->of[i].name), "\n");
        sum = text_hash(text_hash(sum, p->of[i].value), "\n");
    }

    /* 0 is reserved for the empty set. */
    if (p->n == 0)
        return 0;
    return sum != 0 ? sum : 1;
}

static int by_name(const void *a, const void *b)
{
    const struct config_parameter *x = a, *y = b;
    return strcmp(x->name, y->name);
}

void parameters_add_text(struct parameters *p, const char *text, bool list)
{
    struct config_line line;
    struct text_lines lines = {.next = text, .end = text + strlen(text)};
    const struct config_parameter *named = list ? parameters_find(p, PARAMETER_LIST) : NULL;
    if (named != NULL)
        memmove(&p->of[named - p->of], &p->of[--p->n], sizeof *named);
    while (text_lines_next(&lines) && p->n < PARAMETERS_MAX) {
        if (config_line_read(&line, lines.line, lines.line_end, CONFIG_LINE_NODE) != CONFIG_LINE_SET ||
            (list ? !parameter_is_listable(line.name) : parameter_barred(line.name) != NULL) ||
            strlen(line.value) >= CONFIG_PARAMETER_SIZE || !wire_text_valid(line.value, strlen(line.value)) ||
            parameters_find(p, line.name) != NULL)
            continue;
        for (size_t i = 0; i <= strlen(line.name); i++)
            p->of[p->n].name[i] = (char)tolower((unsigned char)line.name[i]);
        memcpy(p->of[p->n++].value, line.value, strlen(line.value) + 1);
    }
    qsort(p->of, p->n, sizeof p->of[0], by_name);
}

const struct roster_line *parameter_line_find(const struct roster *r, const char *name)
{
    struct parameter_line p;
    for (int i = 0; i < r->n; i++)
        if (r->line[i].kind == ROSTER_PARAMETER && parameter_line_read(&p, r->line[i].text) && p.has_value &&
            strcasecmp(p.is.name, name) == 0)
            return &r->line[i];
    return NULL;
}

void parameters_of_roster(struct parameters *out, const struct roster *r)
{
    struct parameter_line line;
    out->n = 0;
    for (int i = 0; i < r->n; i++)
        if (r->line[i].kind == ROSTER_PARAMETER && parameter_line_read(&line, r->line[i].text) &&
            line.has_value && !parameter_barred(line.is.name) && out->n < PARAMETERS_MAX)
            out->of[out->n++] = line.is;
    qsort(out->of, out->n, sizeof out->of[0], by_name);
}

/* ---- lines ----------------------------------------------------------------------------------------------------- */

static const size_t SIGNATURE_DIGITS = 2 * (size_t)SIGNATURE_SIZE;

/* Reads the signers that follow the kind of a line, as in "5+6:HEX work_mem=64MB", and advances *at past
 * them. */
static bool read_persons(struct parameter_line *out, const char **at)
{
    char *end;
    const char *p = *at;
    if (*p < '0' || *p > '9')
        return false;
    unsigned long who = strtoul(p, &end, 10), second = MEMBER_NONE;
    if (*end == '+') {
        p = end + 1;
        second = *p >= '1' && *p <= '9' ? strtoul(p, &end, 10) : MEMBER_NONE;
        if (second == MEMBER_NONE || *end != ':' || strlen(end) < 1 + SIGNATURE_DIGITS ||
            !hex_get(out->second_signature, SIGNATURE_SIZE, end + 1, SIGNATURE_DIGITS))
            return false;
        end += 1 + SIGNATURE_DIGITS;
    }
    out->who = (member_id)who;
    out->second = (member_id)second;
    *at = end + 1;
    return who <= UINT16_MAX && second <= UINT16_MAX && *end == ' ';
}

bool parameter_line_read(struct parameter_line *out, const char *text)
{
    const char *at = strchr(text, ' ');
    memset(out, 0, sizeof *out);
    at = at && strlen(at) > 2 + SIGNATURE_DIGITS ? strchr(at + 2 + SIGNATURE_DIGITS, ' ') : NULL;
    if (!at)
        return false;
    at++;
    if (!read_persons(out, &at))
        return false;

    size_t n = strcspn(at, "=");
    out->has_value = at[n] == '=';
    const char *value = out->has_value ? at + n + 1 : "";
    if (n == 0 || n >= sizeof out->is.name || strlen(value) >= sizeof out->is.value ||
        /* The value must be valid in JSON, and must stay on one line of a configuration file. */
        !wire_text_valid(value, strlen(value)))
        return false;

    memcpy(out->is.name, at, n);
    strcpy(out->is.value, value);
    return strspn(out->is.name, "abcdefghijklmnopqrstuvwxyz0123456789_.") == n;
}

bool parameter_line_same(const struct roster_line *a, const struct roster_line *b)
{
    struct parameter_line x, y;
    return parameter_line_read(&x, a->text) && parameter_line_read(&y, b->text) &&
           strcmp(x.is.name, y.is.name) == 0;
}

/* Writes the text that both the first and the second admin sign. */
static void put_words(char words[static ROSTER_LINE_SIZE], const struct parameter_line *l)
{
    snprintf(words, ROSTER_LINE_SIZE, "parameter %u %s%s%s", (unsigned)l->who, l->is.name,
             l->has_value ? "=" : "", l->is.value);
}

static bool may_set(const struct cluster_member *m, bool judges)
{
    return m && m->member.role == ROLE_ADMIN && !(judges && m->member.revoked);
}

static bool signature_holds(const struct cluster *c, member_id who,
                            const uint8_t signature[static SIGNATURE_SIZE], uint64_t version,
                            const char *words)
{
    uint8_t bytes[ROSTER_SIGNED_MAX];
    const struct cluster_member *m = cluster_member(c, who);
    const uint8_t *key = NULL;
    if (who == MEMBER_NONE)
        key = c->root;
    else if (m)
        key = m->member.key;
    return key && sign_holds(signature, key, bytes, roster_signed_bytes(bytes, c, version, words));
}

bool parameter_line_holds(const struct cluster *c, const struct roster_line *line, bool judges,
                          struct problem *why)
{
    struct parameter_line l;
    uint8_t signature[SIGNATURE_SIZE];
    char words[ROSTER_LINE_SIZE];
    bool waits = line->kind == ROSTER_WAITING;
    if (!parameter_line_read(&l, line->text) || (waits && l.second != MEMBER_NONE))
        return problem_fact(why, "malformed entry for a cluster-wide parameter");

    bool first_may = l.who == MEMBER_NONE || may_set(cluster_member(c, l.who), judges);
    bool second_may =
        l.second == MEMBER_NONE || (l.second != l.who && may_set(cluster_member(c, l.second), judges));
    if (!first_may || !second_may) {
        problem_fact(why, "rejected a parameter change that was signed by an operator without "
                          "permission");
        return problem_detail(why, "The admin role is required. Ask an admin to make this change.");
    }

    put_words(words, &l);
    if (!hex_get(signature, SIGNATURE_SIZE, strchr(line->text, ' ') + 1, SIGNATURE_DIGITS) ||
        !signature_holds(c, l.who, signature, line->version, words) ||
        (l.second != MEMBER_NONE &&
         !signature_holds(c, l.second, l.second_signature, line->version, words))) {
        problem_fact(why, "rejected a parameter change because its signature is invalid");
        return problem_detail(
            why, "The roster entry was modified after it was signed, or belongs to another cluster.");
    }

    /* Older pgmesh versions let a single admin unset any parameter, and all members must accept the same lines.
     * Unsetting therefore needs two admins only once a roster snapshot has invalidated the old lines. */
    bool compacted = c->attested.n_voters > 0;
    bool may_need_approval = l.has_value || compacted;
    if (judges && !waits && may_need_approval && parameter_lacks_approval(c, &l)) {
        problem_fact(why, "rejected a parameter change that requires two-person approval but was signed by "
                          "only one admin");
        return problem_detail(why, "Two admins must approve the change.");
    }
    return true;
}

bool parameter_lacks_approval(const struct cluster *c, const struct parameter_line *l)
{
    return l->who != MEMBER_NONE && l->second == MEMBER_NONE && parameter_takes_two(l->is.name) &&
           parameters_take_two(c);
}

void parameters_read_regions(struct regions *out, const struct roster *r)
{
    struct parameter_line p;
    const struct roster_line *regions = parameter_line_find(r, PARAMETER_REGIONS),
                             *near = parameter_line_find(r, PARAMETER_NEAR);
    *out = (struct regions){0};
    if (regions != NULL && parameter_line_read(&p, regions->text))
        regions_parse(out, p.is.value);
    out->near = near != NULL && parameter_line_read(&p, near->text) && strcmp(p.is.value, "on") == 0;
}

uint64_t parameters_version(const struct roster *r)
{
    uint64_t highest = r->parameters_floor;
    for (int i = 0; i < r->n; i++)
        if (roster_is_parameter(r->line[i].kind) && r->line[i].version > highest)
            highest = r->line[i].version;
    return highest + 1;
}

bool parameter_line_is_claim(const struct roster_line *line)
{
    struct parameter_line p;
    return line->kind == ROSTER_PARAMETER && parameter_line_read(&p, line->text) &&
           strcmp(p.is.name, PARAMETER_CLAIM) == 0;
}

uint64_t parameters_version_of_copies(const struct roster *r)
{
    uint64_t highest = r->parameters_floor;
    for (const struct roster_line *line = r->line; line < r->line + r->n; line++)
        if (roster_is_parameter(line->kind) && line->version > highest && !parameter_line_is_claim(line))
            highest = line->version;
    return highest + 1;
}

uint64_t roster_claim_choose_version(const struct roster *r, const struct cluster *c, member_id self)
{
    unsigned rank = 0, members = 1;
    for (const struct cluster_member *m = c->members; m < c->members + c->n; m++) {
        if (role_is_person(m->member.role) || m->member.id == self)
            continue;
        members++;
        rank += m->member.id < self;
    }

    uint64_t version = parameters_version(r) + ROSTER_VERSIONS_FOR_COPIES;
    while (version % members != rank)
        version++;
    return version;
}

bool roster_claim_is_open(const struct roster *r)
{
    return parameters_version(r) > parameters_version_of_copies(r);
}

/* This must match the two-person rule for destructive commands in mesh/core/state/right.c. */
bool parameters_take_two(const struct cluster *c)
{
    int admins = 0;
    for (int i = 0; i < c->n; i++)
        admins += c->members[i].member.role == ROLE_ADMIN && !c->members[i].member.revoked &&
                  !c->members[i].member.expired;
    return c->two_persons == TWO_PERSONS_ON || (c->two_persons == TWO_PERSONS_AUTO && admins >= 2);
}

/* ---- new lines ------------------------------------------------------------------------------------------------- */

void parameter_sign(char line[static ROSTER_LINE_SIZE], const struct cluster *c, member_id who,
                    const char *name, const char *value, bool waits, uint64_t version, const struct key *key)
{
    struct parameter_line l = {.who = who, .has_value = value != NULL};
    char words[ROSTER_LINE_SIZE];
    for (size_t i = 0; name[i] && i + 1 < sizeof l.is.name; i++)
        l.is.name[i] = (char)tolower((unsigned char)name[i]);
    snprintf(l.is.value, sizeof l.is.value, "%s", value ? value : "");
    put_words(words, &l);
    roster_sign_words(line, c, words, version, key);
    if (waits) /* The signature stays that of the line which the approval will make of it. */
        sprintf(line + (roster_find_words(line) - line), "waiting%s", words + strlen("parameter"));
}

void parameter_approve(char line[static ROSTER_LINE_SIZE], const struct cluster *c,
                       const struct roster_line *waits, member_id who, const struct key *key)
{
    struct parameter_line l;
    char words[ROSTER_LINE_SIZE], second[ROSTER_LINE_SIZE];
    parameter_line_read(&l, waits->text);
    put_words(words, &l);
    roster_sign_words(second, c, words, waits->version, key);
    snprintf(line, ROSTER_LINE_SIZE, "%llu %.*s parameter %u+%u:%.*s %s%s%s",
             (unsigned long long)waits->version, 2 * SIGNATURE_SIZE, strchr(waits->text, ' ') + 1,
             (unsigned)l.who, (unsigned)who, 2 * SIGNATURE_SIZE, strchr(second, ' ') + 1, l.is.name,
             l.has_value ? "=" : "", l.is.value);
}

void parameter_number(char out[static PARAMETER_NUMBER_SIZE], const struct roster_line *line)
{
    snprintf(out, PARAMETER_NUMBER_SIZE, "%.*s", PARAMETER_NUMBER_SIZE - 1, strchr(line->text, ' ') + 1);
}

static bool has_decided_line(const struct roster *r, const struct roster_line *waiting)
{
    for (int i = 0; i < r->n; i++)
        if (r->line[i].kind == ROSTER_PARAMETER && parameter_line_same(&r->line[i], waiting))
            return true;
    return false;
}

char *parameters_endorse(const struct roster *r, const struct cluster *c, const struct key *root)
{
    char *lines = NULL, line[ROSTER_LINE_SIZE];
    size_t n = 0;
    struct parameter_line l;
    FILE *f = open_memstream(&lines, &n);
    if (f == NULL)
        return NULL;

    for (int i = 0; i < r->n; i++) {
        if (!roster_is_parameter(r->line[i].kind) || !parameter_line_read(&l, r->line[i].text))
            continue;

        /* A request is superseded by what is in force.  A member that was away could not verify it once its key has gone. */
        if (r->line[i].kind == ROSTER_WAITING && has_decided_line(r, &r->line[i]))
            continue;
        l.has_value &= r->line[i].kind != ROSTER_WAITING;

        uint64_t version =
            parameter_line_is_claim(&r->line[i]) ? parameters_version(r) : parameters_version_of_copies(r);
        parameter_sign(line, c, MEMBER_NONE, l.is.name, l.has_value ? l.is.value : NULL, false, version,
                       root);
        fprintf(f, "\n%s", line);
    }

    struct site_key_line site_keys[HOST_SITES_MAX];
    for (int i = 0, n_site_keys = site_keys_of_roster(site_keys, r); i < n_site_keys; i++) {
        site_keys[i].who = MEMBER_NONE;
        site_key_sign(line, c, &site_keys[i], site_keys_version(r), root);
        fprintf(f, "\n%s", line);
    }
    return fclose(f) == 0 ? lines : NULL;
}
