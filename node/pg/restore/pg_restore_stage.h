/* pg_restore_stage.h: the directories that a restore command fills.
 *
 * Behind the wall (node/pg/clone/pg_wall.h), nothing can be created or removed next to the data directory.  So a command
 * that may replace its directory gets one inside the copy, whose entries are moved up afterwards. */
#ifndef PGMESH_NODE_PG_RESTORE_PG_RESTORE_STAGE_H
#define PGMESH_NODE_PG_RESTORE_PG_RESTORE_STAGE_H

#include "node/pg/restore/pg_restore_backup.h"

enum { PG_RESTORE_STAGE_PATH = PG_DIR_PATH + 32 };

/* Sets `target` to the directory that %d stands for.  The command itself reports a directory that could not be made. */
void pg_restore_stage_open(const struct pg_restore_job *r, char target[static PG_RESTORE_STAGE_PATH]);
/* Makes what the command has left in `target` the copy.  Returns false with errno on failure. */
bool pg_restore_stage_close(const struct pg_restore_job *r, const char *target);
/* Tells whether the copy has the files that identify a data directory. */
bool pg_restore_stage_has_backup(const struct pg_restore_job *r);
/* Removes the directory for tablespaces, once they have been moved into the copy. */
void pg_restore_stage_tidy(const struct pg_restore_job *r);

/* Records in the copy where `command` has put tablespaces by an option of its tool.  Unlike the target of any other
 * link, that cannot be the backup itself. */
void pg_restore_stage_note_mapped(const struct pg_restore_job *r, const char *command);
/* Removes those tablespaces of a copy that is discarded, so that the same command can run again. */
void pg_restore_stage_remove_mapped(const struct hand *h, const struct pg_dir_copy *c);
/* Removes the copy's links to its WAL and tablespaces, but not their targets. */
void pg_restore_stage_remove_links(const struct pg_dir_copy *c);

#endif
