/* pg_wal_fetch.h: brings WAL that waits for the archive from another server into our pg_wal.
 *
 * A member that was copied has WAL from the beginning of its copy on.  What its primary has not archived by then would be lost with
 * the primary, and the archive would have a hole.  pgmesh_rewind reads such files, as pg_rewind does. */
#ifndef PGMESH_NODE_PG_ARCHIVE_PG_WAL_FETCH_H
#define PGMESH_NODE_PG_ARCHIVE_PG_WAL_FETCH_H

#include <stdbool.h>
#include <stdint.h>

struct hand;
struct hand_member;
struct wal_folder;

struct wal_range {
    uint64_t from, to; /* numbers of segments; `to` is the first that does not belong to it */
    uint32_t segment_bytes;
};

/* Fetches what is missing here of that range, the newest first, and notes it as waiting (.ready).  `archived_it`: that server was the
 * primary for this range, so what it notes as done is in the archive; else its notes mean nothing.  Ends early when there
 * is no more room, the phase of our server changes, or the agent ends.
 * The result: from which segment on nothing is missing; range->from when all is here, or in the archive. */
uint64_t pg_wal_fetch(struct hand *h, const struct wal_folder *wal, const struct hand_member *source,
                      bool archived_it, const struct wal_range *range);

#endif
