/* pg_restore_verify.h: reads the files of a test restore, which a replay that succeeds may never have opened.
 *
 * Both functions set r->is_damaged if the backup is at fault. */
#ifndef PGMESH_NODE_PG_RESTORE_PG_RESTORE_VERIFY_H
#define PGMESH_NODE_PG_RESTORE_PG_RESTORE_VERIFY_H

#include "node/pg/restore/pg_restore_backup.h"

/* Compares a fetched backup with its backup_manifest, if it has one.  `redo` comes from its control file. */
bool pg_restore_verify_manifest(struct pg_restore_job *r, lsn_t redo, struct problem *err);
/* Verifies the page checksums of a copy that was shut down cleanly, at up to `rate` bytes per second. */
bool pg_restore_verify_pages(struct pg_restore_job *r, uint64_t rate, struct problem *err);

#endif
