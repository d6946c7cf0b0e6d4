/* roster_compat.c: finds which roster features a change needs, since earlier versions cannot read all kinds
 * of lines. */
#include "mesh/io/cluster/roster.h"
#include "mesh/io/util/text.h"

#include <stdio.h>
#include <string.h>

/* Returns the part of a member line that holds the addresses, " mesh=... pg=... app=...", and its length in
 * *n. */
static const char *addresses_of(const char *line, size_t *n)
{
    const char *at = strstr(line, " mesh="), *former = strstr(line, " was=");
    *n = 0;
    if (at != NULL)
        *n = former != NULL ? (size_t)(former - at) : strlen(at);
    return at;
}

static bool is_plain(const struct cluster *c, const char *line)
{
    char known[ROSTER_LINE_SIZE];
    unsigned id = 0;
    size_t n, n_known;
    const char *words = strstr(line, " member "), *at = addresses_of(line, &n), *before;
    if (words == NULL || at == NULL || sscanf(words, " member %u", &id) != 1)
        return true;
    const struct cluster_member *m = cluster_member(c, (member_id)id);
    if (m == NULL) {
        const char *pg = strstr(at, " pg="), *app = strstr(at, " app=");
        return app == NULL && (pg == NULL || memchr(pg, ',', strcspn(pg + 1, " ") + 1) == NULL);
    }
    cluster_member_line(known, sizeof known, m);
    before = addresses_of(known, &n_known);
    return before != NULL && n == n_known && memcmp(at, before, n) == 0;
}

/* Tells whether the line introduces the cluster's first host name in mesh=. Once there is one, all running
 * members are known to understand such names. */
static bool brings_first_name(const struct cluster *c, const char *words)
{
    struct address mesh[ADDRESSES_MAX];
    const char *at = strncmp(words, "member ", 7) == 0 ? strstr(words, " mesh=") : NULL;
    for (int i = 0; at && i < c->n; i++)
        if (address_any_name(c->members[i].mesh, c->members[i].n_mesh))
            return false;
    return at && address_any_name(
                     mesh, address_parse_list(mesh, ADDRESSES_MAX, at + 6, strcspn(at + 6, " "), false));
}

static bool is_replacement(const struct cluster *c, const char *words)
{
    char name[NAME_SIZE];
    unsigned id = 0;
    return sscanf(words, "member %u %31s", &id, name) == 2 && cluster_member(c, (member_id)id) == NULL &&
           cluster_find(c, name) != NULL;
}

/* Returns what a member must be able to read for this kind of line, or for its addresses. */
static uint8_t find_basic_reads(const struct cluster *c, const char *line, const char *words)
{
    if (strncmp(words, "relay ", 6) == 0 || strncmp(words, "door ", 5) == 0)
        return ROSTER_READS_HOSTS;
    if (strncmp(words, "data ", 5) == 0)
        return ROSTER_READS_DATA;
    if (strncmp(words, "parameter ", 10) == 0 || strncmp(words, "waiting ", 8) == 0)
        return ROSTER_READS_PARAMETERS;
    return is_plain(c, line) ? 0 : ROSTER_READS_ADDRESSES;
}

uint8_t roster_reads_of(const struct cluster *c, const char *lines)
{
    char line[ROSTER_LINE_SIZE];
    uint8_t reads = 0;
    while (text_take_line(line, sizeof line, &lines)) {
        const char *words = roster_find_words(line);
        uint8_t own = find_basic_reads(c, line, words);
        if (own < ROSTER_READS_HOST_NAMES && brings_first_name(c, words))
            own = ROSTER_READS_HOST_NAMES;
        if (strncmp(words, "snapshot ", 9) == 0)
            own = ROSTER_READS_SNAPSHOT;
        bool unset_waits = strncmp(words, "waiting ", 8) == 0 && strchr(words, '=') == NULL;
        if ((unset_waits || is_replacement(c, words)) && own < ROSTER_READS_REPLACEMENT)
            own = ROSTER_READS_REPLACEMENT;

        reads = own > reads ? own : reads;
    }
    return reads;
}
