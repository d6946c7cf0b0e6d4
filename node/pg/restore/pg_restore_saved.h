/* pg_restore_saved.h: adds the WAL that was saved from a witness log (restore_wal) to a fetched backup.
 *
 * Recovery looks in pg_wal for whatever the archive lacks.  The restored server later archives those files, so older
 * backups stay usable.  These functions do nothing unless r->saved_wal names a file, and set r->why on failure. */
#ifndef PGMESH_NODE_PG_RESTORE_PG_RESTORE_SAVED_H
#define PGMESH_NODE_PG_RESTORE_PG_RESTORE_SAVED_H

#include "node/pg/restore/pg_restore_backup.h"

/* Checks the file alone, so that a mistake does not cost the fetch of a backup. */
bool pg_restore_saved_check_file(struct pg_restore_job *r);
bool pg_restore_saved_add(struct pg_restore_job *r);
/* Returns the timeline on which the added WAL ends, or 0. */
uint32_t pg_restore_saved_find_timeline(const struct pg_restore_job *r);
/* Checks that `timeline`, which the restore has begun, has all the saved WAL in its history.  Without a recovery target,
 * PostgreSQL mistakes a gap or damage for the end of the WAL. */
bool pg_restore_saved_check_end(struct pg_restore_job *r, uint32_t timeline);

#endif
