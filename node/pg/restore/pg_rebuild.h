/* pg_rebuild.h: creates the first primary's data directory from a backup (bootstrap = restore).
 *
 *   1  restore_from puts a base backup into a new directory beside the data directory.
 *   2  PostgreSQL replays the archive there up to restore_to, with all connections refused, and is promoted.
 *   3  The new directory replaces the data directory.  Any old data are kept beside it, as DATA.old.
 *
 * The data directory is not changed before step 3.  After a failure or an interruption, the new directory is
 * removed and the restore starts again from step 1. */
#ifndef PGMESH_NODE_PG_RESTORE_PG_REBUILD_H
#define PGMESH_NODE_PG_RESTORE_PG_REBUILD_H

#include "node/pg/plan/pg_step.h"

struct hand;
struct problem;

/* Tells whether this member has bootstrap = restore, and has not been initialized yet. */
bool pg_rebuild_is_due(struct hand *h);
/* Restores the backup for GOAL_INIT.  Returns OUTCOME_REACHED once PostgreSQL can be started on it. */
enum pg_outcome pg_rebuild_run(struct hand *h);
/* Prepares a standby's directory that has survived the lost cluster.  Its configuration files outlast a clone or a rewind. */
bool pg_rebuild_inherit_data(struct hand *h, struct problem *why);

#endif
