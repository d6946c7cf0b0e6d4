/* pg_archive_gap.h: WAL that the former primary had not archived, and that its successor has not got either.
 *
 * It happens when more waits for the archive than standbys keep (max_slot_wal_keep_size), or when a new standby takes over before it
 * has fetched what waits.  The other members, and the former primary when it is back, may have it still.  What nobody has is
 * missing for good: a restore of an older backup ends there, so people are told until there is a newer one.
 *
 * An empty file in pg_wal tells the standbys: what one of them has of that range is not archived. */
#ifndef PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_GAP_H
#define PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_GAP_H

#include <stdbool.h>
#include <stdint.h>

#define PG_ARCHIVE_LACKS "pgmesh-lacks-" /* what that file's name begins with; then the two places */

struct hand;
struct hand_member;
struct wal_folder;

/* Places; `to` is the first that is there. */
struct wal_gap {
    uint64_t from, to;
};
/* The gap that such a file among these names tells of; false: there is none. */
bool pg_archive_gap_named(const char *names, struct wal_gap *out);

/* For the worker, before it promotes; an empty gap: nothing is missing. */
void pg_archive_gap_note(struct hand *h, uint32_t timeline, struct wal_gap gap);
/* For the worker, on a standby: its primary knows. */
void pg_archive_gap_forget(struct hand *h);

/* For the thread of the archive, on a primary, again and again: looks for what is missing, and tells.  `former` may be NULL. */
void pg_archive_gap_close(struct hand *h, const struct wal_folder *wal, uint32_t segment_bytes,
                          const struct hand_member *former);

#endif
