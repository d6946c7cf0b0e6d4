/* pg_backup_runner.h: runs a scheduled backup command as PostgreSQL's user.
 *
 * A backup can take hours, so it must survive a reload or an upgrade of the agent.  All its state is therefore
 * kept in the state directory, where the next agent finds it:
 *
 *   backup.run      which run was started, and its process group
 *   backup.status   locked while the command runs, and then holds its exit status
 *   backup.log      the end of its output
 *
 * A test restore (node/pg/restore/pg_restore_test.h) is run in the same way, with the files restore_test.*.
 *
 * The command is not fenced together with PostgreSQL, because a failover must never wait for it.  This module
 * waits for the disk and for PostgreSQL, and only one thread at a time may use it. */
#ifndef PGMESH_NODE_PG_RESTORE_PG_BACKUP_RUNNER_H
#define PGMESH_NODE_PG_RESTORE_PG_BACKUP_RUNNER_H

#include <sys/types.h>

#include "mesh/io/backup/backup_order.h"

struct hand;

#define PG_RESTORE_TEST_MARK       "restore_test.copy"
/* The line of a test's output that has its struct backup_damage. */
#define PG_RESTORE_TEST_DAMAGE_KEY "affected backups: "
#define PG_RESTORE_TEST_DAMAGE \
    PG_RESTORE_TEST_DAMAGE_KEY "repository %d, ended after %llu until %llu, or before WAL position %X/%X\n"

/* What PostgreSQL has shown during one run. */
struct pg_backup_watch {
    struct pg_conn *session;
    instant opened;
    bool has_seen_backup;
    bool has_seen_clone; /* of a copy_command, whose history file looks like that of a backup */
    bool is_judged;
    struct backup_evidence evidence;
};

/* The runner's state, which starts as all zeros apart from the first two fields. */
struct pg_backup_runner {
    enum backup_kind kind;
    const char *config; /* the absolute path of node.conf, for a test restore */
    bool
        has_cleaned; /* No test has started since the last clean-up, so `group` can only be that of the clean-up. */
    bool loaded;
    char run[64];          /* identifies the backup run that was started; "" if none or stopped */
    pid_t group;           /* the command's process group, or 0 if no process is left */
    pid_t child;           /* the wrapper shell, if this agent started it and has not reaped it */
    long long stopping_ms; /* when the command was sent SIGTERM, or 0 */
    struct pg_backup_watch watch;
};

/* Starts or stops the backup command so that the run described by `order` is the one in progress, and reports the
 * command's state in *result.  If `order` is NULL, any running command is stopped. */
void pg_backup_runner_drive(struct pg_backup_runner *r, struct hand *h, const struct backup_order *order,
                            struct backup_result *result);

/* Tells whether any server still has the history file of a backup that nobody has watched. */
bool pg_backup_runner_find_past(struct hand *h, const struct backup_success *success);

#endif
