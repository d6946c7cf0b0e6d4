#include "node/pg/state/pg_hba_gate.h"

#include <stdio.h>
#include <string.h>

static const char OWNERS_LINES[] = HBA_OWN_HEADING, CLUSTER_LINES[] = HBA_CLUSTER_HEADING;
static const char GATE[] = "\n# This primary is not ready: its standbys lack some of its WAL.\n"
                           "local all all reject\n"
                           "host all all all reject\n";

static size_t insert_at(char *text, size_t size, char *at, const char *lines)
{
    size_t n = strlen(text), more = strlen(lines);
    if (!at || n + more >= size)
        return 0;
    memmove(at + more, at, strlen(at) + 1);
    memcpy(at, lines, more); // NOLINT(bugprone-not-null-terminated-result): the rest of the text follows
    return n + more;
}

static size_t insert_lines(char *text, size_t size, const char *lines)
{
    return insert_at(text, size, strstr(text, OWNERS_LINES), lines);
}

size_t pg_hba_close(char *text, size_t size)
{
    char *cluster = strstr(text, CLUSTER_LINES), *own = strstr(text, OWNERS_LINES);
    return insert_at(text, size, cluster && cluster < own ? cluster : own, GATE);
}

size_t pg_hba_add_first(char *text, size_t size, const char *rules)
{
    char *first = strstr(text, "\nhost");
    return first != NULL ? insert_at(text, size, first + 1, rules) : 0;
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

size_t pg_hba_map_superuser(char *text, size_t size, const char *user, char map[static HBA_MAP_SIZE])
{
    char rule[HBA_RULE_SIZE];
    struct hba_login login;
    const char *cluster = strstr(text, CLUSTER_LINES), *own = strstr(text, OWNERS_LINES);
    struct text_lines lines = {.next = cluster && cluster < own ? cluster : own, .end = text + strlen(text)};
    map[0] = '\0';
    if (!own || !hba_rule_next_login(&lines, user, rule, &login) || !login.decides || !login.map[0])
        return strlen(text);
    memcpy(map, login.map, HBA_MAP_SIZE);
    snprintf(rule, sizeof rule, "\nlocal all %s peer\n", user);
    char *ours = strstr(text, rule);
    return ours ? insert_at(text, size, ours + strlen(rule) - 1, " map=" PG_HBA_SUPERUSER_MAP) : 0;
}
