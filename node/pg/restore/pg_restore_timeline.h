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

/* Where pg_restore_timeline_fetch() puts a file.  Some tools keep their own files next to it, as they do for PostgreSQL. */
#define PG_RESTORE_FETCHED      "pg_wal/pgmesh-fetched.tmp"

enum { PG_RESTORE_FETCH_COMMAND = 4096 };

/* Returns a --recovery_target_timeline option that keeps the recovery of the fetched backup off the timelines
 * of a later upgrade, or of a restore after the target time.
 * Returns NULL if there are none, or if the user has chosen a timeline.  Sets *target in either
 * case, and adds the restores that the archive tells of to r->restores.  Only the worker thread calls this. */
const char *pg_restore_timeline_choose(struct pg_restore_job *r, struct pg_restore_target *target,
                                       struct pg_run *run);

/* Reads the restore_command of a fetched backup.  Returns false on failure, or if it is not set. */
bool pg_restore_timeline_ask_command(struct pg_restore_job *r, char command[static PG_RESTORE_FETCH_COMMAND],
                                     struct pg_run *run);
/* Runs that command behind the wall.  Returns its status as pg_run() does, but 0 only if it has delivered the file. */
int pg_restore_timeline_fetch(struct pg_restore_job *r, const char *command, const char *name,
                              struct pg_run *run);
void pg_restore_timeline_drop_fetched(const struct pg_restore_job *r);
/* Tells whether the restore_command of a fetched backup delivers the WAL file `name`. */
bool pg_restore_timeline_has_file(struct pg_restore_job *r, const char *name, struct pg_run *run);
/* Copies a history file from the archive into the pg_wal of a fetched backup. */
bool pg_restore_timeline_copy_history(struct pg_restore_job *r, uint32_t timeline, struct pg_run *run);
/* Confines the WAL of a copy.  Any other replay, and a dry run, fails on a segment that creates a tablespace where some server
 * has one.  This treats the WAL in pg_wal, and returns an option that treats the WAL that is fetched, or NULL with r->why. */
const char *pg_restore_timeline_confine(struct pg_restore_job *r, struct pg_run *run);

#endif
