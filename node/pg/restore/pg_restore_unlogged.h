/* pg_restore_unlogged.h: keeps the unlogged relations of a primary's cleanly stopped directory through a recovery.
 *
 * Recovery unlinks the files rather than truncating them, so hard links in a subdirectory of each database keep the
 * contents.  That subdirectory has its name only while it is complete, and outlives an interrupted undo. */
#ifndef PGMESH_NODE_PG_RESTORE_PG_RESTORE_UNLOGGED_H
#define PGMESH_NODE_PG_RESTORE_PG_RESTORE_UNLOGGED_H

#include "node/pg/restore/pg_restore_backup.h"

/* Saves the relations of the copy, or puts them back.  Sets r->why on failure. */
bool pg_restore_unlogged_move(struct pg_restore_job *r, bool saves);

#endif
