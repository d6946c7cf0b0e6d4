/* hba_rule.c: see hba_rule.h. */
#include "mesh/io/config/hba_rule.h"

#include <stdio.h>
#include <string.h>

#include "mesh/wire/wire_text.h"

enum { FIELD_TYPE, FIELD_DATABASE, FIELD_USER, FIELD_ADDRESS, FIELDS_READ = 5 };

static bool is_blank(char c)
{
    return c == ' ' || c == '\t' || c == '\r';
}

struct reader {
    char *rule;
    size_t n;
    bool quoted, comment, gap;
};

static void read_character(struct reader *r, char c)
{
    r->comment = r->comment || (c == '#' && !r->quoted);
    if (r->comment || r->n + 2 >= HBA_RULE_SIZE)
        return;
    if (is_blank(c) && !r->quoted) {
        r->gap = r->n > 0 && r->rule[r->n - 1] != ','; /* a list goes on after a comma */
        return;
    }
    if (r->gap)
        r->rule[r->n++] = ' ';
    r->gap = false;
    r->quoted = r->quoted != (c == '"');
    r->rule[r->n++] = c;
}

bool hba_rule_next(struct text_lines *lines, char rule[static HBA_RULE_SIZE])
{
    struct reader r = {.rule = rule};
    while (text_lines_next(lines)) {
        const char *end = lines->line_end;
        while (end > lines->line && end[-1] == '\r')
            end--;
        bool continued = end > lines->line && end[-1] == '\\';
        for (const char *p = lines->line; p < end - continued; p++)
            read_character(&r, *p);
        if (!continued && r.n > 0)
            break;
        if (!continued)
            r = (struct reader){.rule = rule};
    }
    rule[r.n] = '\0';
    return r.n > 0;
}

size_t hba_rule_measure(const char *p, const char *ends)
{
    size_t n = 0;
    for (bool quoted = false; p[n] != '\0' && (quoted || strchr(ends, p[n]) == NULL); n++)
        quoted = quoted != (p[n] == '"');
    return n;
}

static int split_fields(const char *rule, const char *fields[static FIELDS_READ])
{
    int n = 0;
    for (const char *p = rule; *p != '\0' && n < FIELDS_READ; p += *p == ' ') {
        fields[n++] = p;
        p += hba_rule_measure(p, " ");
    }
    return n;
}

/* Is one of the items of this field among the words? */
static bool lists_any(const char *field, const char *const *words)
{
    for (const char *p = field;; p++) {
        size_t n = hba_rule_measure(p, " ,"), quotes = n >= 2 && *p == '"';
        for (const char *const *w = words; *w != NULL; w++)
            if (strlen(*w) == n - 2 * quotes && memcmp(*w, p + quotes, strlen(*w)) == 0)
                return true;
        p += n;
        if (*p != ',')
            return false;
    }
}

static bool refuse_rule(const char *rule, const char *why, const char *hint, struct problem *err)
{
    problem_fact(err, "%s", why);
    problem_detail(err, "The rule is \"%.200s\".", rule);
    return problem_hint(err, "%s", hint);
}

bool hba_rule_check(const char *rule, struct problem *err)
{
    static const char *const local[] = {"local", NULL};
    static const char *const remote[] = {"host", "hostssl", "hostnossl", "hostgssenc", "hostnogssenc", NULL};
    static const char example[] = "A rule looks like this: host DATABASE USER 10.0.0.0/8 scram-sha-256";
    const char *fields[FIELDS_READ];
    char why[96];
    int n = split_fields(rule, fields);
    if (!lists_any(rule, local) && !lists_any(rule, remote)) {
        snprintf(why, sizeof why, "invalid connection type \"%.*s\"", (int)strcspn(rule, " "), rule);
        return refuse_rule(rule, why, example, err);
    }
    return n >= FIELDS_READ - lists_any(rule, local) ||
           refuse_rule(rule, "the rule has too few fields", example, err);
}

static bool has_open_quote(const char *rule)
{
    bool quoted = false;
    for (const char *p = rule; *p != '\0'; p++)
        quoted = quoted != (*p == '"');
    return quoted;
}

static bool names_file(const char *rule)
{
    for (const char *p = rule; *p != '\0'; p += *p != '\0') {
        if (*p == '@')
            return true;
        p += hba_rule_measure(p, " ,");
    }
    return false;
}

bool hba_rule_check_shared(const char *rule, struct problem *err)
{
    static const char *const roles[] = {"pgmesh", "pgmesh_replication", "pgmesh_rewind", "pgmesh_observer",
                                        NULL};
    static const char own_file[] =
        "Put this rule into the file that pg_hba_file names in each server's node.conf.";
    const char *fields[FIELDS_READ];
    size_t n = strlen(rule);

    if (!hba_rule_check(rule, err))
        return false;

    if (strstr(rule, "ldapbindpasswd") != NULL || strstr(rule, "radiussecrets") != NULL) {
        problem_fact(err, "a cluster-wide rule cannot contain a password");
        problem_detail(err,
                       "Every member stores these rules, and anyone who can read the status can list them.");
        return problem_hint(err, "%s", own_file);
    }

    if (n > HBA_SHARED_RULE_MAX)
        return refuse_rule(rule, "the rule is too long to be set for the whole cluster", own_file, err);
    if (!wire_text_valid(rule, n) || text_unseen_in(rule, n) != NULL)
        return refuse_rule(rule, "the rule contains an invisible character",
                           "Retype the rule instead of pasting it.", err);
    if (has_open_quote(rule) || rule[n - 1] == '\\')
        return refuse_rule(rule, "the rule is incomplete",
                           "The rule has an unclosed quote, or ends with a "
                           "backslash.",
                           err);

    if (names_file(rule))
        return refuse_rule(rule, "a cluster-wide rule cannot refer to a file",
                           "List the names in the rule itself, instead of referring to a file with @.", err);
    if (split_fields(rule, fields) > FIELD_USER && lists_any(fields[FIELD_USER], roles))
        return refuse_rule(rule, "a cluster-wide rule cannot apply to pgmesh's own roles",
                           "pgmesh's own rules for these roles take precedence. To allow "
                           "pgmesh_replication from another address, add a pg_hba line to node.conf.",
                           err);
    return true;
}

uint32_t hba_rules_digest(const char *text, uint32_t *count)
{
    char rule[HBA_RULE_SIZE];
    struct text_lines lines = {.next = text, .end = text + strlen(text)};
    uint32_t sum = TEXT_HASH_START;
    for (*count = 0; hba_rule_next(&lines, rule); ++*count)
        sum = text_hash(text_hash(sum, rule), "\n");
    return sum != 0 ? sum : 1;
}

/* ---- logins on the local socket ---- */

/* Copies the word at p without its quotes.  A word that does not fit is copied as "". */
static void copy_word(char out[static HBA_MAP_SIZE], const char *p)
{
    size_t length = hba_rule_measure(p, " "), n = 0;
    for (size_t i = 0; i < length && length < HBA_MAP_SIZE; i++)
        if (p[i] != '"')
            out[n++] = p[i];
    out[n] = '\0';
}

/* A keyword in quotes is a mere name. */
static bool lists_all(const char *field)
{
    for (const char *p = field;; p++) {
        size_t n = hba_rule_measure(p, " ,");
        if (n == 3 && memcmp(p, "all", n) == 0)
            return true;
        p += n;
        if (*p != ',')
            return false;
    }
}

bool hba_rule_next_login(struct text_lines *lines, const char *role, char rule[static HBA_RULE_SIZE],
                         struct hba_login *out)
{
    enum { FIELD_METHOD = FIELD_ADDRESS, FIELD_OPTION };
    static const char *const local[] = {"local", NULL}, *const peer[] = {"peer", "ident", NULL};
    const char *const roles[] = {role, NULL};
    const char *fields[FIELDS_READ];

    while (hba_rule_next(lines, rule)) {
        int n = split_fields(rule, fields);
        *out = (struct hba_login){0};
        if (strncmp(rule, "include", strlen("include")) == 0)
            return true;
        if (n <= FIELD_METHOD || !lists_any(rule, local))
            continue;

        const char *users = fields[FIELD_USER];
        bool named = lists_all(users) || lists_any(users, roles);
        bool may_be_meant =
            strcspn(users, "+@/") < hba_rule_measure(users, " "); /* a group, file or pattern */
        bool physical = strncmp(fields[FIELD_DATABASE], "replication ", strlen("replication ")) == 0;
        if (physical || (!named && !may_be_meant))
            continue;

        char option[HBA_MAP_SIZE];
        copy_word(option, n > FIELD_OPTION ? fields[FIELD_OPTION] : "");
        out->decides = named && lists_all(fields[FIELD_DATABASE]);
        bool mapped = strncmp(option, "map=", strlen("map=")) == 0;
        out->peer = lists_any(fields[FIELD_METHOD], peer) && (mapped || n == FIELD_OPTION);
        if (out->peer && mapped)
            snprintf(out->map, sizeof out->map, "%s", option + strlen("map="));
        return true;
    }
    return false;
}

void hba_rule_copy_map(struct text *t, const char *ident, const char *from, const char *to)
{
    char entry[HBA_RULE_SIZE] = "", map[HBA_MAP_SIZE];
    struct text_lines lines = {.next = ident, .end = ident + strlen(ident)};
    while (hba_rule_next(&lines, entry)) {
        copy_word(map, entry);
        if (strcmp(map, from) == 0)
            text_put(t, "%s%s\n", to, entry + hba_rule_measure(entry, " "));
    }
}
