/* roster_hba.c: see roster_hba.h. */
#include "mesh/io/cluster/roster_hba.h"

#include <string.h>
#include <strings.h>

#include "mesh/io/config/hba_rule.h"

enum { HEADER_LENGTH = sizeof "01234567/1" - 1 };
_Static_assert(HEADER_LENGTH + 1 + HBA_SHARED_RULE_MAX < CONFIG_PARAMETER_SIZE,
               "every rule fits into a part");

static const char PREFIX[] = "pgmesh.hba_";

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
        const char *rule = ++p;
        for (bool quoted = false; *p != '\0' && (quoted || *p != '#'); p++)
            quoted = quoted != (*p == '"');
        text_put(t, "%.*s\n", (int)(p - rule), rule);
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

void roster_hba_waiting(struct parameters *parts, const struct roster *r, uint64_t version)
{
    struct parameter_line line;
    parts->n = 0;
    for (int i = 0; i < r->n && parts->n < PARAMETERS_MAX; i++)
        if (r->line[i].kind == ROSTER_WAITING && r->line[i].version == version &&
            parameter_line_read(&line, r->line[i].text) && roster_hba_is_part(line.is.name))
            parts->of[parts->n++] = line.is;
}
