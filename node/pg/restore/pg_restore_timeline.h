/* pg_restore_timeline.h: the timeline to restore to, when the archive continues across a major upgrade.
 *
 * The first timeline after an upgrade has no parent.  By default PostgreSQL takes the highest timeline in the
 * archive as its target, and then finds no WAL for a base backup from before the upgrade. */
#ifndef PGMESH_NODE_PG_RESTORE_PG_RESTORE_TIMELINE_H
#define PGMESH_NODE_PG_RESTORE_PG_RESTORE_TIMELINE_H

#include "node/pg/restore/pg_restore_backup.h"

struct pg_run;

/* The first line in the history file of the first timeline after an upgrade.  PostgreSQL copies it into the
 * history files of all descendants.  Existing archives contain this text, so it must never change. */
#define PG_RESTORE_UPGRADE_MARK "# the data of an upgrade begin here"

/* Returns a --recovery_target_timeline option that keeps the recovery of the fetched backup off the timelines
 * of a later upgrade.  Returns NULL if there are none, or if the user has chosen a timeline.  `conf` is the option
 * that names the configuration file.  Only the worker thread calls this. */
const char *pg_restore_timeline_choose(struct pg_restore_job *r, const char *conf, struct pg_run *run);
/* Tells whether the restore_command of a fetched backup delivers the WAL file `name`. */
bool pg_restore_timeline_has_file(struct pg_restore_job *r, const char *name, struct pg_run *run);
/* Copies a history file from the archive into the pg_wal of a fetched backup. */
bool pg_restore_timeline_copy_history(struct pg_restore_job *r, uint32_t timeline, struct pg_run *run);
/* Confines the WAL of a copy.  Any other replay, and a dry run, fails on a segment that creates a tablespace where some server
 * has one.  This treats the WAL in pg_wal, and returns an option that treats the WAL that is fetched, or NULL. */
const char *pg_restore_timeline_confine(struct pg_restore_job *r, const char *conf, struct pg_run *run);

#endif
