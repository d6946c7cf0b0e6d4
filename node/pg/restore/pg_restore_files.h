/* pg_restore_files.h: the changes that a restore makes to its copy before and after a replay.
 *
 * Each function runs a step (pg_restore_step.h), and sets r->why if that fails. */
#ifndef PGMESH_NODE_PG_RESTORE_PG_RESTORE_FILES_H
#define PGMESH_NODE_PG_RESTORE_PG_RESTORE_FILES_H

#include "node/pg/restore/pg_restore_backup.h"

/* This file marks a new cluster's data directory until the restore has been recorded in state_dir. */
#define PG_RESTORE_MARK "pgmesh.restored"

/* Checks the copy's links (pg_restore_links.h), and writes recovery.signal and the configuration `conf` for the replay. */
bool pg_restore_files_prepare(struct pg_restore_job *r, const char *conf);
/* Appends r->max_prepared, unless it is 0, to the copy's postgresql.conf.  Every setting of the new cluster overrides that. */
bool pg_restore_files_allow_prepared(struct pg_restore_job *r);

/* Copies this server's timeline history files, and creates empty ones for the timelines between r->timeline and `lowest`.
 * PostgreSQL chooses the first timeline that has no history file in pg_wal or the archive. */
bool pg_restore_files_add_histories(struct pg_restore_job *r, uint32_t lowest);
/* Removes those empty files, because the archive may have real ones with their names. */
bool pg_restore_files_remove_empty_histories(struct pg_restore_job *r);
/* Copies this server's segments up to `last` that are not known to be archived, because recovery looks in pg_wal for what
 * the archive lacks.  With r->keeps_wal, the restored data also take over the duty to archive them. */
bool pg_restore_files_add_unarchived(struct pg_restore_job *r, const char *last);

/* Confines the WAL of a copy.  Any other replay, and a dry run, fails on a segment that creates a tablespace where some server
 * has one.  This treats the WAL in pg_wal, and returns an option that treats the WAL that is fetched, or NULL with r->why. */
const char *pg_restore_files_confine(struct pg_restore_job *r, struct pg_run *run);

/* Makes a data directory of a copy that has been promoted to `timeline`, or one for a standby of a copy that was not
 * replayed.  Both remove our temporary files, and move the WAL to r->copy.wal if that is set. */
bool pg_restore_files_finish(struct pg_restore_job *r, uint32_t timeline);
bool pg_restore_files_make_standby(struct pg_restore_job *r);
/* Only removes our temporary files. */
bool pg_restore_files_remove_temporary(struct pg_restore_job *r);

/* Saves the unlogged relations of a primary's cleanly stopped directory from recovery, or puts them back. */
bool pg_restore_files_move_unlogged(struct pg_restore_job *r, bool saves);

#endif
