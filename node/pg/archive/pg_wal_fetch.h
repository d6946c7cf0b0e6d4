/* pg_wal_fetch.h: copies unarchived WAL from another server into our pg_wal.
 *
 * A clone has only the WAL written since its base backup began.  Older WAL that the primary has not archived would
 * be lost with the primary, and leave a gap in the archive.  The files are read over SQL as pgmesh_rewind, as
 * pg_rewind does. */
#ifndef PGMESH_NODE_PG_ARCHIVE_PG_WAL_FETCH_H
#define PGMESH_NODE_PG_ARCHIVE_PG_WAL_FETCH_H

#include "mesh/wire/pg.h"

struct hand;
struct hand_member;
struct wal_folder;

struct wal_range {
    uint64_t from, to; /* segment numbers; `to` is the first after the range */
    uint32_t segment_bytes;
};

/* Fetches the segments of the range that are missing here, the newest first, and marks them as ready to archive.
 * `archived_it` means that `source` was the primary for this range, so segments that it has marked "done" are skipped.
 * The fetch stops early if the disk fills, our server's phase changes (as in a promotion), or the agent stops.  It
 * lowers range->to past the segments that are now complete, and returns why any others remain. */
enum gap_cause pg_wal_fetch(struct hand *h, const struct wal_folder *wal, const struct hand_member *source,
                            bool archived_it, struct wal_range *range);

#endif
