/* pg_restore_choice.h: chooses the pgBackRest backup that a restore starts from.
 *
 * pgBackRest takes the newest backup before the target in the first repository that has one.  After an earlier restore or
 * a failover, that backup may contain WAL that the target timeline has left behind.
 *
 * It may also be damaged.  The cluster forgets a failed test restore once the backup has been replaced, so we go by what the
 * repository shows: pgBackRest notes a bad page when it takes the backup, and a bad file when it fetches it. */
#ifndef PGMESH_NODE_PG_RESTORE_PG_RESTORE_CHOICE_H
#define PGMESH_NODE_PG_RESTORE_PG_RESTORE_CHOICE_H

#include "mesh/io/util/problem.h"

struct pg_restore_choice;
struct pg_restore_job;

enum { PG_RESTORE_CHOICE_SIZE = 128 };

/* Examines the output of `pgbackrest`, a command line to which "info" is added.  Sets `choice` to the options that name
 * the newest suitable backup of all repositories, or to "" if there is no list.  Returns false if no backup leads to the target. */
bool pg_restore_choose_backup(struct pg_restore_job *job, const char *pgbackrest,
                              char choice[static PG_RESTORE_CHOICE_SIZE], struct problem *err);
/* Rules out the chosen backup, whose fetch has shown damage.  Returns false if no other one may be tried. */
bool pg_restore_choice_reject(struct pg_restore_choice *choice);

/* For a new cluster, makes job->from fetch the newest backup that leads to `timeline`, whose history file must be in the
 * new directory.  Returns false if there is none, or if that command cannot be changed. */
bool pg_restore_choose_ancestor(struct pg_restore_job *job, uint32_t timeline);

#endif
