/* pg_restore_choice.h: chooses the pgBackRest backup that a restore starts from.
 *
 * pgBackRest takes the newest backup before the target.  After an earlier restore or a failover, that backup may contain
 * WAL that the target timeline has left behind, and no replay leads from it to the target. */
#ifndef PGMESH_NODE_PG_UPGRADE_PG_RESTORE_CHOICE_H
#define PGMESH_NODE_PG_UPGRADE_PG_RESTORE_CHOICE_H

#include "mesh/io/util/problem.h"

struct pg_restore_job;

enum { PG_RESTORE_LABEL_SIZE = 64 };

/* Examines the output of `pgbackrest`, a command line to which "info" is added.  Sets `label` to the backup that must
 * be named with --set, or to "" if pgBackRest can choose.  Returns false if no backup leads to the target. */
bool pg_restore_choose_backup(const struct pg_restore_job *job, const char *pgbackrest,
                              char label[static PG_RESTORE_LABEL_SIZE], struct problem *err);

#endif
