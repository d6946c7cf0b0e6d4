/* wal_end: prints what the agent's WAL reader finds in a data directory on timeline 1.
 *
 *     wal_end DIRECTORY POSITION      the end of the readable records after POSITION, and "whole" or "damaged" */
// LINK: node/pg/wal/pg_wal_reader.c node/pg/wal/pg_wal_end.c
#include <stdio.h>

#include "mesh/io/util/lsn.h"
#include "node/pg/wal/pg_wal_end.h"

int main(int argc, char **argv)
{
    lsn_t from;
    struct wal_end end;
    struct wal_reader *r = argc == 3 && lsn_parse(argv[2], &from) ? wal_reader_open(argv[1], 1) : NULL;
    if (!r) {
        fputs("usage: wal_end DIRECTORY POSITION\n", stderr);
        return 2;
    }
    lsn_t readable = wal_reader_walk(r, from, UINT64_MAX);
    bool found = wal_end_find(r, readable, 0, WAL_SEARCH_WRITER, &end);
    wal_reader_close(r);
    if (!found)
        return 1;
    printf("%X/%X %s\n", (unsigned)(readable >> 32), (unsigned)readable,
           end.complete > readable ? "damaged" : "whole");
    return 0;
}
