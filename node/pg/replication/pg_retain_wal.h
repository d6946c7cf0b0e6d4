/* pg_retain_wal.h: makes the primary retain WAL for a standby that does not stream from it.
 *
 * Our slot on a new primary retains nothing until we have streamed through it once.  A delayed standby does
 * that only after it has replayed all its WAL, and then needs everything written since. */
#ifndef PGMESH_NODE_PG_REPLICATION_PG_RETAIN_WAL_H
#define PGMESH_NODE_PG_REPLICATION_PG_RETAIN_WAL_H

#include <stdbool.h>

#include "policy/base.h"

struct hand;

/* Makes our slot on the primary retain WAL starting at `from`.  One that already retains some is moved only with `again`.
 * Returns false if the slot is missing or the primary does not answer.  Only the worker thread may call this. */
bool pg_retain_wal(struct hand *h, lsn_t from, bool again);
/* Advances our slot on the primary while we stream from another standby (cascading replication), so that we can
 * return to the primary if that standby fails. */
void pg_retain_wal_of_leaf(struct hand *h);

#endif
