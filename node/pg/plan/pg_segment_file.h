/* pg_segment_file.h: chooses the file from which a WAL segment is read.
 *
 * A segment in which timelines fork has a file for each of them.  Only the newest one is sure to exist and to be
 * complete, because a promotion renames its parent's file to ".partial".  It begins with the WAL of its ancestors. */
#ifndef PGMESH_NODE_PG_PLAN_PG_SEGMENT_FILE_H
#define PGMESH_NODE_PG_PLAN_PG_SEGMENT_FILE_H

#include "policy/base.h"

struct wal_timeline {
    uint32_t id;
    lsn_t begin;
};

/* Returns the timeline whose file has the segment that contains `at`.  The `n` entries of `history` end with the
 * newest, and there is at least one. */
static inline uint32_t segment_file_choose(const struct wal_timeline *history, int n, lsn_t at,
                                           uint32_t segment_bytes)
{
    while (n > 1 && history[n - 1].begin / segment_bytes > at / segment_bytes)
        n--;
    return history[n - 1].id;
}

#endif
