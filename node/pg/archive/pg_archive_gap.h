/* pg_archive_gap.h: WAL that the former primary had not archived, and that its successor lacks too.
 *
 * This happens if the archive's backlog exceeds what standbys retain (max_slot_wal_keep_size), or if a new
 * standby is promoted before it has fetched the backlog.  Other servers, or the former primary when it
 * returns, may still have the WAL.  If none does, a restore of an older backup ends at the gap.  So we
 * look for the WAL for a week, and an empty marker file in pg_wal tells the standbys to keep it meanwhile.
 *
 * A later backup "passes" the gap.  That ends neither the search nor the retention, which serve the older backups, but
 * the archive counts as whole for the later ones. */
#ifndef PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_GAP_H
#define PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_GAP_H

#include "mesh/wire/pg.h"
#include "node/pg/archive/pg_archive_rule.h"

struct hand;
struct hand_member;

/* Saves the gap in state_dir and creates its marker file, or removes both if `gap` is known to be empty.
 * The worker thread calls this before a promotion.  If a write fails, pg_archive_gap_close() repeats it. */
void pg_archive_gap_note(struct hand *h, uint32_t timeline, struct wal_gap gap);
/* Forgets the gap on a standby, since its primary keeps track of it.  Only the worker thread calls this. */
void pg_archive_gap_forget(struct hand *h);
/* Tells whether WAL is missing and no backup has passed it, even if that has not been reported yet. */
bool pg_archive_gap_is_open(struct hand *h);

struct wal_range {
    uint64_t from, to; /* segment numbers; `to` is the first after the range */
    uint32_t segment_bytes;
};
/* Fetches the segments of the range that are missing here, the newest first, and marks them as ready to archive.
 * `archived_it` means that `source` was the primary for this range, so segments that it has marked "done" are skipped.
 * The fetch stops early if the disk fills, our server's phase changes (as in a promotion), or the agent stops.  It
 * lowers range->to past the segments that are now complete, and returns why any others remain.  A clone calls this
 * too, because unarchived WAL from before its base backup would be lost with the primary. */
enum gap_cause pg_archive_gap_fetch(struct hand *h, const struct wal_folder *wal,
                                    const struct hand_member *source, bool archived_it,
                                    struct wal_range *range);

/* Tries to fetch the missing WAL, and reports what remains.  The archive thread calls this repeatedly on a
 * primary.  `former` may be NULL. */
void pg_archive_gap_close(struct hand *h, const struct wal_folder *wal, uint32_t segment_bytes,
                          const struct hand_member *former);

/* Reports that the archive has lost WAL that ends at `end`, which counts against every earlier backup. */
void pg_archive_gap_set_lost(struct hand *h, uint64_t end);
/* Forgets that if the data have been replaced, because their positions are then used for other WAL.  The archive thread
 * calls this whenever the server changes its phase. */
void pg_archive_gap_review_lost(struct hand *h);

#endif
