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

enum { PG_RESTORE_TIMELINE_OPTION = 48 };

/* For a new cluster, sets r->followed, and adds the restores that the archive tells of to r->restores.  Sets `option` to a
 * --recovery_target_timeline that keeps the fetched backup off the timelines of a later upgrade, or of a restore after the
 * target time.  It is "" if there are none, or if the user has chosen a timeline.  After a failure, r->why has the reason. */
bool pg_restore_timeline_choose(struct pg_restore_job *r, char option[static PG_RESTORE_TIMELINE_OPTION]);

/* These are the steps of that choice.  Add the history file of each timeline after `own`, which is the backup's and begins as
 * r->followed.newest, and then ask for the timeline that was current at the target. */
void pg_restore_timeline_add(struct pg_restore_job *r, uint32_t timeline, const char *history);
uint32_t pg_restore_timeline_find_target(const struct pg_restore_job *r, uint32_t own);

/* Confines the WAL of a copy.  Any other replay, and a dry run, fails on a segment that creates a tablespace where some server
 * has one.  This treats the WAL in pg_wal, and returns an option that treats the WAL that is fetched, or NULL with r->why. */
const char *pg_restore_timeline_confine(struct pg_restore_job *r, struct pg_run *run);

#endif
