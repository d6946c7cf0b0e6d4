/* pg_backup_runner.h: runs a scheduled backup command as PostgreSQL's user.
 *
 * A backup can take hours, so it must survive a reload or an upgrade of the agent.  Everything about it is therefore in the
 * state directory, where the next agent finds it:
 *
 *   backup.run      which run was started, and its process group
 *   backup.status   locked while the command runs, and then holds its exit status
 *   backup.log      the end of its output
 *
 * The command runs outside the fence, because a failover must never wait for it.  For the event loop's thread only. */
#ifndef PGMESH_NODE_PG_ARCHIVE_PG_BACKUP_RUNNER_H
#define PGMESH_NODE_PG_ARCHIVE_PG_BACKUP_RUNNER_H

#include <sys/types.h>

#include "mesh/io/backup/backup_order.h"

struct hand;

/* Begins as all zeros. */
struct pg_backup_runner {
    bool loaded;
    char run[64];          /* identifies the run whose command was started; "": none, or it was stopped */
    pid_t group;           /* 0: no process is left */
    pid_t child;           /* this agent started it, and has not reaped it */
    long long stopping_ms; /* when it was told to stop; 0: it was not */
};

/* See backup_drive. */
void pg_backup_runner_drive(struct pg_backup_runner *r, struct hand *h, const struct backup_order *order,
                            struct backup_result *result);

#endif
