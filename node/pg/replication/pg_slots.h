/* pg_slots.h: maintains replication slots across failovers.
 *
 * Every database server has a physical slot for each of the others, so that a promotion need not create them.
 *
 * A logical slot belongs to the primary on which it was created.  Once that server becomes a standby, nothing retains
 * the catalog rows that decoding needs.  The new primary removes them, and after a switch back, reading the slot fails
 * permanently or crashes the server.  hot_standby_feedback does not help, because rows may be removed before the former
 * primary streams.  PostgreSQL 16 and later invalidate such a slot; on 15 we drop it before the server begins to
 * stream.  From 17 on, a slot that the new primary has too is dropped at once, because it would block the synchronized
 * copy. */
#ifndef PGMESH_NODE_PG_REPLICATION_PG_SLOTS_H
#define PGMESH_NODE_PG_REPLICATION_PG_SLOTS_H

#include "policy/base.h"

struct hand;

/* Maintains pgmesh's own slots.  A lost slot is recreated, and so is one that retains WAL on a standby.  A
 * removed member's slot is dropped, and one that holds VACUUM back for an absent standby is reported. */
void pg_slots_keep(struct hand *h);

/* Drops the logical slots that would do harm once our server replicates from another primary.  The server may be
 * stopped or running.  Returns false if such a slot remains; the server must then not begin to replicate. */
bool pg_slots_leave(struct hand *h);

/* Our slot on a new primary retains nothing until we have streamed through it once.  A delayed standby does that only
 * after it has replayed all its WAL, and then needs everything written since. */

/* Makes our slot on the primary retain WAL starting at `from`.  One that already retains some is moved only with `again`.
 * Returns false if the slot is missing or the primary does not answer.  Only the worker thread may call this. */
bool pg_slots_retain_wal(struct hand *h, lsn_t from, bool again);
/* Advances our slot on the primary while we stream from another standby (cascading replication), so that we can
 * return to the primary if that standby fails. */
void pg_slots_retain_wal_of_leaf(struct hand *h);

#endif
