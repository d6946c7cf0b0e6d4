/* pg_archive_keep.h: keeps a standby from removing WAL that the archive still needs from it.
 *
 * PostgreSQL removes a standby's old WAL whatever its archive status.  A standby with unarchived WAL therefore removes
 * none at all, until the primary has answered that it is not looking for that WAL.  From then on it keeps as much as a
 * slot would, because it may be promoted before the archive works again.
 *
 * A segment that is still needed when it passes that limit is parked (pg_wal_status.h).  So the standby holds no more than
 * the limit and the missing WAL itself, however long the primary takes to fetch it. */
#ifndef PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_KEEP_H
#define PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_KEEP_H

#include <stdint.h>

struct hand;
struct hand_member;

/* An SQL expression for the bytes of WAL that a standby retains, or 0 if there is no limit.  The value with which we
 * suspend all removal is not the operator's, and so does not count. */
#define PG_ARCHIVE_KEPT_SQL \
    "CASE WHEN current_setting('max_slot_wal_keep_size') = '-1' THEN 0" \
    " ELSE greatest(pg_size_bytes(current_setting('max_slot_wal_keep_size'))," \
    " pg_size_bytes(nullif(current_setting('wal_keep_size'), '2147483647MB'))) END"

/* Returns the listing for pg_archive_rule_find_need(), which the caller frees.  Returns NULL if the server does not
 * answer as a primary.  The listing is empty unless its archive_mode is "on". */
char *pg_archive_keep_list_primary(struct hand *h, const struct hand_member *primary, bool is_worker);

/* The archive thread calls the first whenever our server changes its phase, and the second repeatedly on a standby.
 * `has_gap` tells that the primary has reported a gap. */
void pg_archive_keep_forget(void);
void pg_archive_keep_ask(struct hand *h, uint32_t segment_bytes, bool has_gap);

/* Tells whether a local segment is still waiting to be archived. */
bool pg_archive_waits(struct hand *h);
/* Adjusts a standby's wal_keep_size, and parks or releases segments.  Only the worker thread calls this. */
void pg_archive_keep_wal(struct hand *h);

#endif
