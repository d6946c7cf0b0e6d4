#include "node/pg/state/pg_hba_gate.h"

#include <string.h>

#include "mesh/io/config/hba_rule.h"

static const char OWNERS_LINES[] = HBA_OWN_HEADING, CLUSTER_LINES[] = HBA_CLUSTER_HEADING;
static const char GATE[] = "\n# This primary is not ready: its standbys lack some of its WAL.\n"
                           "local all all reject\n"
                           "host all all all reject\n";

static size_t insert_lines(char *text, size_t size, const char *lines)
{
    char *at = strstr(text, OWNERS_LINES);
    size_t n = strlen(text), more = strlen(lines);
    if (!at || n + more >= size)
        return 0;
    memmove(at + more, at, strlen(at) + 1);
    memcpy(at, lines, more); // NOLINT(bugprone-not-null-terminated-result): the rest of the text follows
    return n + more;
}

size_t pg_hba_close(char *text, size_t size)
{
    return insert_lines(text, size, GATE);
}

size_t pg_hba_add_rules(char *text, size_t size, const char *rules)
{
    if (rules[0] == '\0')
        return strlen(text);
    return insert_lines(text, size, CLUSTER_LINES) ? insert_lines(text, size, rules) : 0;
}

bool pg_hba_has_rules(const char *text, const char *rules)
{
    const char *at = strstr(text, CLUSTER_LINES), *own = strstr(text, OWNERS_LINES);
    if (!at || !own || at > own)
        return rules[0] == '\0';
    at += sizeof CLUSTER_LINES - 1;
    return at + strlen(rules) == own && strncmp(at, rules, strlen(rules)) == 0;
}

bool pg_hba_open(char *text)
{
    char *at = strstr(text, GATE);
    if (!at)
        return false;
    const char *rest = at + sizeof GATE - 1;
    memmove(at, rest, strlen(rest) + 1);
    return true;
}
