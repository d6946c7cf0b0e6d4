#include "node/pg/clone/pg_bundle.h"

#include <stdlib.h>
#include <string.h>

static bool read_line(FILE *in, char line[static PG_BUNDLE_LINE_SIZE])
{
    char *end = fgets(line, PG_BUNDLE_LINE_SIZE, in) ? strchr(line, '\n') : NULL;
    if (end)
        *end = '\0';
    return end != NULL;
}

bool pg_bundle_read_header(FILE *in, struct pg_bundle_header *b, char reason[static PG_BUNDLE_LINE_SIZE])
{
    char line[PG_BUNDLE_LINE_SIZE], *at = line + strlen(PG_BUNDLE_HEADER);
    uint64_t *const fields[] = {&b->from,  &b->to,     &b->timeline, &b->end,
                                &b->start, &b->keeper, &b->checksums};
    if (!read_line(in, line) || strncmp(line, PG_BUNDLE_HEADER " ", strlen(PG_BUNDLE_HEADER) + 1) != 0)
        return false;
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
        *fields[i] = strtoull(at, &at, 10);
    return *at == '\0' && read_line(in, reason);
}

bool pg_bundle_read_entry(FILE *in, struct pg_bundle_entry *e)
{
    char line[PG_BUNDLE_LINE_SIZE], *at;
    if (!read_line(in, line) || line[0] == '\0')
        return false;
    e->kind = line[0];
    e->size = strtoull(line + 1, &at, 10);
    e->stored = strtoull(at, &at, 10);
    if (*at++ != ' ' || *at == '/' || strstr(at, "../"))
        return false;
    snprintf(e->path, sizeof e->path, "%s", at);
    return true;
}

uint64_t pg_bundle_parse_relation(const char *path, char **suffix)
{
    if (strncmp(path, "base/", strlen("base/")) != 0)
        return 0;
    uint64_t database = strtoul(path + strlen("base/"), suffix, 10);
    uint64_t number = **suffix == '/' ? strtoul(*suffix + 1, suffix, 10) : 0;
    return number ? database << 32 | number : 0;
}

static int compare_keys(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

bool pg_bundle_read_relations(const char *text, struct pg_bundle_relations *out)
{
    char *suffix;
    size_t lines = 0;
    for (const char *at = text; *at; at++)
        lines += *at == '\n';
    *out = (struct pg_bundle_relations){.keys = calloc(lines + 1, sizeof *out->keys)};
    if (!out->keys)
        return false;
    for (const char *line = text; strchr(line, '\n'); line = strchr(line, '\n') + 1) {
        uint64_t key = pg_bundle_parse_relation(line, &suffix);
        if (key != 0)
            out->keys[out->n++] = key;
    }
    qsort(out->keys, out->n, sizeof *out->keys, compare_keys);
    return true;
}

bool pg_bundle_has_relation(const struct pg_bundle_relations *relations, uint64_t key)
{
    return bsearch(&key, relations->keys, relations->n, sizeof key, compare_keys) != NULL;
}
