/* pg_restore_choice.h: chooses the timeline that a restore follows, and the pgBackRest backup that it starts from.
 *
 * pgBackRest takes the newest backup before the target in the first repository that has one.  After an earlier restore or
 * a failover, that backup may contain WAL that the target timeline has left behind.
 *
 * It may also be damaged.  The cluster forgets a failed test restore once the backup has been replaced, so we go by what the
 * repository shows: pgBackRest notes a bad page when it takes the backup, and a bad file when it fetches it. */
#ifndef PGMESH_NODE_PG_RESTORE_PG_RESTORE_CHOICE_H
#define PGMESH_NODE_PG_RESTORE_PG_RESTORE_CHOICE_H

#include "mesh/io/util/problem.h"

struct pg_restore_job;

/* Sets job->from to a "pgbackrest restore" that fetches the best backup from the repositories of `archive_command`.  Returns
 * false if no backup leads to the target. */
bool pg_restore_choice_derive(struct pg_restore_job *job, const char *archive_command, struct problem *err);
/* Sets job->from to the user's command `from`.  If that only runs pgBackRest, and names neither a backup nor a timeline, it gets
 * such options. */
bool pg_restore_choice_amend(struct pg_restore_job *job, const char *from, struct problem *err);
/* Rules out the chosen backup after a failed fetch.  Returns false unless it is damaged, and another one may be tried. */
bool pg_restore_choice_reject(struct pg_restore_job *job);

/* The first line in the history file of the first timeline after an upgrade.  PostgreSQL copies it into the
 * history files of all descendants.  Existing archives contain this text, so it must never change. */
#define PG_RESTORE_UPGRADE_MARK "# the data of an upgrade begin here"

enum { PG_RESTORE_TIMELINE_OPTION = 48 };
/* For a new cluster, sets r->followed, and adds the restores that the archive tells of to r->restores.  Sets `option` to a
 * --recovery_target_timeline that keeps the fetched backup off the timelines of a later upgrade, or of a restore after the
 * target time.  It is "" if there are none, or if the user has chosen a timeline.  After a failure, r->why has the reason. */
bool pg_restore_choice_find_timeline(struct pg_restore_job *r,
                                     char option[static PG_RESTORE_TIMELINE_OPTION]);

#endif
