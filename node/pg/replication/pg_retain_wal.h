/* pg_retain_wal.h: has the primary keep WAL for a standby that does not receive yet.
 *
 * Our slot on a new primary keeps nothing before we have streamed through it once.  A delayed standby comes to that only when it has
 * replayed all that it has, and needs what was written since. */
#ifndef PGMESH_NODE_PG_REPLICATION_PG_RETAIN_WAL_H
#define PGMESH_NODE_PG_REPLICATION_PG_RETAIN_WAL_H

#include <stdbool.h>

#include "policy/base.h"

struct hand;

/* From `from` on, unless the slot at the goal's upstream keeps something already.  False: it could not be had, or asked.  For the
 * worker. */
bool pg_retain_wal(struct hand *h, lsn_t from);
/* While we cascade, moves our slot on the primary along with us: we return there when the feeder fails. */
void pg_retain_wal_of_leaf(struct hand *h);

#endif
