/* pg_restore_choice.h: chooses, from a listing of the repositories, the pgBackRest backup that a restore starts from.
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

#endif
