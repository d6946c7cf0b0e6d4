/* The bundle that a standby fetches from the primary after a major upgrade.  The standby creates each path that it
 * reads, so none may lead out of the new data directory.  The input is also read as the list of relations from which
 * the primary makes the bundle. */
// LINK: node/pg/clone/pg_bundle.c
#include "node/pg/clone/pg_bundle.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

static void read_relations(const uint8_t *data, size_t size)
{
    struct pg_bundle_relations relations;
    char *suffix, *text = strndup((const char *)data, size);
    assert(text && pg_bundle_read_relations(text, &relations));
    for (const char *line = text, *end; (end = strchr(line, '\n')); line = end + 1) {
        uint64_t key = pg_bundle_parse_relation(line, &suffix);
        assert(pg_bundle_has_relation(&relations, key) == (key != 0));
    }
    free(relations.keys);
    free(text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char reason[PG_BUNDLE_LINE_SIZE];
    struct pg_bundle_header header;
    struct pg_bundle_entry e;
    if (size == 0)
        return 0;
    read_relations(data, size);
    FILE *in = fmemopen((void *)data, size, "r");
    assert(in);
    bool goes_on = pg_bundle_read_header(in, &header, reason);
    assert(!goes_on || !strchr(reason, '\n'));
    while (goes_on && pg_bundle_read_entry(in, &e)) {
        assert(e.path[0] != '/' && strncmp(e.path, "../", 3) != 0 && !strstr(e.path, "/../"));
        if (e.kind == PG_BUNDLE_CONTENTS)
            goes_on = e.stored <= size && fseek(in, (long)e.stored, SEEK_CUR) == 0;
    }
    fclose(in);
    return 0;
}
