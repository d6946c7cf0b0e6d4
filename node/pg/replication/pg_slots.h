/* pg_slots.h: replication slots while the primary moves.
 *
 * A physical slot of the mesh's own exists on every database for every other one, so that a promotion need not make them.
 *
 * A logical slot belongs to the primary on which it was made.  When that server follows another one, nothing keeps the rows of
 * the system catalogs that the slot's WAL is read with: the new primary removes them, and reading the slot after the way back
 * stops with an error for ever, or ends the primary by a segmentation fault.  hot_standby_feedback does not help: it begins only
 * when the former primary streams, and rows may go before.  PostgreSQL 16 and later mark such a slot as invalid themselves; on 15
 * it is dropped before the server follows anybody.  From 17 on a slot that the new primary has as well goes at once: its copy cannot be
 * made beside it, and PostgreSQL would try again only after ten seconds. */
#ifndef PGMESH_NODE_PG_REPLICATION_PG_SLOTS_H
#define PGMESH_NODE_PG_REPLICATION_PG_SLOTS_H

#include <stdbool.h>

struct hand;

/* The mesh's own.  On standbys they hold no WAL: one left from a time as primary is made anew, as is a lost one.  That of a
 * removed member is dropped, and one that holds VACUUM back for an absent standby is reported. */
void pg_slots_keep(struct hand *h);

/* Our server is about to follow another one, stopped or running: drops its logical slots where they would do harm.  False: one is
 * still there, and nobody may be followed. */
bool pg_slots_leave(struct hand *h);

#endif
