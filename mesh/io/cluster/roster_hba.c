/* roster_hba.c: see roster_hba.h. */
#include "mesh/io/cluster/roster_hba.h"

#include <string.h>
#include <strings.h>

#include "mesh/io/config/hba_rule.h"

enum { HEADER_LENGTH = sizeof "01234567/1" - 1 };
static_assert(HEADER_LENGTH + 1 + HBA_SHARED_RULE_MAX < CONFIG_PARAMETER_SIZE, "every rule fits into a part");

static const char PREFIX[] = "pgmesh.hba_", LIST[] = "list:";

bool roster_hba_is_part(const char *name)
{
    return strncasecmp(name, PREFIX, sizeof PREFIX - 1) == 0;
}

void roster_hba_name(char out[static CONFIG_PARAMETER_NAME_SIZE], unsigned part)
{
    snprintf(out, CONFIG_PARAMETER_NAME_SIZE, "%s%u_init", PREFIX, part + 1);
}

static void format_header(char out[static HEADER_LENGTH + 1], const char *rules, unsigned parts)
{
    uint32_t count;
    snprintf(out, HEADER_LENGTH + 1, "%08x/%u", (unsigned)hba_rules_digest(rules, &count), parts % 10);
}

static const char *find_part(const struct parameters *p, unsigned part)
{
    char name[CONFIG_PARAMETER_NAME_SIZE];
    roster_hba_name(name, part);
    const struct config_parameter *found = parameters_find(p, name);
    return found ? found->value : NULL;
}

static bool append_part(struct text *t, const char *value)
{
    if (value == NULL || strlen(value) < HEADER_LENGTH)
        return false;
    for (const char *p = value + HEADER_LENGTH; *p == '#';) {
        size_t n = hba_rule_measure(++p, "#");
        text_put(t, "%.*s\n", (int)n, p);
        p += n;
    }
    return true;
}

bool roster_hba_read(char rules[static HBA_TEXT_SIZE], const struct parameters *p)
{
    struct text t = {rules, HBA_TEXT_SIZE, 0};
    char header[HEADER_LENGTH + 1];
    const char *first = find_part(p, 0);
    rules[0] = '\0';
    if (first == NULL)
        return true;
    unsigned parts = strlen(first) >= HEADER_LENGTH ? (unsigned)(first[HEADER_LENGTH - 1] - '0') : 0;
    bool whole = parts >= 1 && parts <= HBA_PARTS_MAX;
    for (unsigned i = 0; whole && i < parts; i++)
        whole = append_part(&t, find_part(p, i));
    format_header(header, rules, parts);
    if (whole && memcmp(header, first, HEADER_LENGTH) == 0)
        return true;
    rules[0] = '\0';
    return false;
}

static struct text begin_part(struct parameters *parts)
{
    struct config_parameter *part = &parts->of[parts->n];
    struct text t = {part->value, sizeof part->value, 0};
    roster_hba_name(part->name, parts->n++);
    text_put(&t, "%*s", HEADER_LENGTH, "");
    return t;
}

bool roster_hba_split(struct parameters *parts, const char *rules)
{
    char header[HEADER_LENGTH + 1];
    struct text_lines lines = {.next = rules, .end = rules + strlen(rules)};
    parts->n = 0;
    struct text t = begin_part(parts);
    while (text_lines_next(&lines)) {
        size_t n = (size_t)(lines.line_end - lines.line);
        if (t.used + 1 + n >= t.size) {
            if (parts->n == HBA_PARTS_MAX)
                return false;
            t = begin_part(parts);
        }
        text_put(&t, "#%.*s", (int)n, lines.line);
    }
    format_header(header, rules, parts->n);
    for (unsigned i = 0; i < parts->n; i++)
        memcpy(parts->of[i].value, header, HEADER_LENGTH);
    return true;
}

bool roster_hba_shrink(struct parameters *parts, const struct parameters *stored, const char *rules)
{
    char header[HEADER_LENGTH + 1];
    const char *first = find_part(stored, 0), *next = rules;
    unsigned count = first != NULL ? (unsigned)(first[HEADER_LENGTH - 1] - '0') : 0;

    format_header(header, rules, count);
    parts->n = 0;
    while (parts->n < count) {
        const char *old = find_part(stored, parts->n);
        struct text t = begin_part(parts);
        /* Only the first part's DIGEST/PARTS header is ever checked, so the other parts keep their old headers. */
        memcpy(t.at, parts->n == 1 ? header : old, HEADER_LENGTH);
        for (const char *p = old + HEADER_LENGTH; *p == '#';) {
            size_t n = hba_rule_measure(++p, "#");
            if (strncmp(next, p, n) == 0 && next[n] == '\n') {
                text_put(&t, "#%.*s", (int)n, p);
                next += n + 1;
            }
            p += n;
        }
    }

    return count > 0 && *next == '\0';
}

void roster_hba_waiting(struct parameters *parts, const struct roster *r, uint64_t version)
{
    struct parameter_line line;
    parts->n = 0;
    for (int i = 0; i < r->n && parts->n < PARAMETERS_MAX; i++)
        if (r->line[i].kind == ROSTER_WAITING && r->line[i].version == version &&
            parameter_line_read(&line, r->line[i].text) && roster_hba_is_part(line.is.name))
            parts->of[parts->n++] = line.is;
    for (int i = 0; i < r->n && parts->n > 0 && parts->n < PARAMETERS_MAX; i++)
        if (r->line[i].kind == ROSTER_PARAMETER && parameter_line_read(&line, r->line[i].text) &&
            line.has_value && roster_hba_is_part(line.is.name) &&
            parameters_find(parts, line.is.name) == NULL)
            parts->of[parts->n++] = line.is;
}

/* ---- long rule lists, stored outside the roster ---- */

void roster_list_name(char value[static CONFIG_PARAMETER_SIZE], const char *list)
{
    uint8_t hash[HASH_SIZE];
    sign_hash(hash, list, strlen(list));
    hex_put(stpcpy(value, LIST), hash, HASH_SIZE);
}

void roster_hba_name_list(struct parameters *parts, const char *rules)
{
    parts->n = 1;
    roster_hba_name(parts->of[0].name, 0);
    roster_list_name(parts->of[0].value, rules);
}

bool roster_list_read_hash(uint8_t hash[static HASH_SIZE], const char *value)
{
    size_t skip = sizeof LIST - 1;
    return strncmp(value, LIST, skip) == 0 && hex_get(hash, HASH_SIZE, value + skip, strlen(value) - skip);
}

bool roster_hba_find_list(uint8_t hash[static HASH_SIZE], const struct parameters *p)
{
    const char *first = find_part(p, 0);
    return first != NULL && roster_list_read_hash(hash, first);
}

bool roster_hba_names_list(uint8_t hash[static HASH_SIZE], const struct roster_line *line)
{
    struct parameter_line p;
    return roster_is_parameter(line->kind) && parameter_line_read(&p, line->text) && p.has_value &&
           (roster_hba_is_part(p.is.name) || strcmp(p.is.name, PARAMETER_LIST) == 0) &&
           roster_list_read_hash(hash, p.is.value);
}

bool roster_hba_has_hash(const char *rules, const uint8_t hash[static HASH_SIZE])
{
    uint8_t own[HASH_SIZE];
    sign_hash(own, rules, strlen(rules));
    return memcmp(own, hash, HASH_SIZE) == 0;
}
