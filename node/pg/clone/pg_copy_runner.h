/* pg_copy_runner.h: runs the programs that make a copy from a backup, so that they cannot harm this host's server.
 *
 * The kernel denies them writes to its data, WAL and tablespaces, to each DATA.old, to every other copy and to
 * state_dir (pg_wall.h).  Where it cannot, a user's command is refused if it could reach them.  Beside a
 * running server, the programs are also killed before they fill one of its disks. */
#ifndef PGMESH_NODE_PG_CLONE_PG_COPY_RUNNER_H
#define PGMESH_NODE_PG_CLONE_PG_COPY_RUNNER_H

#include "node/pg/datadir/pg_dir.h"
#include "node/pg/server/pg_run.h"

enum { PG_COPY_DISKS = PG_DIR_SPACES + 3 };

#define PG_COPY_MOVE_HINT \
    "Restore each tablespace into a new directory, with pgBackRest's --tablespace-map-all or Barman's " \
    "--tablespace. See docs/runbooks/restore.md#tablespaces."

/* One copy uses the same runner throughout.  It starts as all zeros, apart from the first two fields. */
struct pg_copy_runner {
    const char *scratch; /* for a test restore, the directory that holds the copy; otherwise NULL */
    bool owns_links;     /* No server runs, and the copy's links are known to lead to its own files. */
    int n_disks;
    struct pg_copy_disk {
        char path[PG_DIR_PATH];
        dev_t device;
        uint64_t reserve; /* in bytes */
    } disks[PG_COPY_DISKS];
    /* These two tell whether the last program failed because of the runner, and why. */
    enum { PG_COPY_UNHINDERED, PG_COPY_DENIED, PG_COPY_NO_ROOM, PG_COPY_STOPPED } verdict;
    struct problem why;
};

/* Like pg_run().  `command` is the shell command that `run` executes if a user wrote it, and otherwise NULL. */
int pg_copy_run(struct hand *h, struct pg_copy_runner *runner, const struct pg_dir_copy *copy,
                struct pg_run *run, const char *command);
/* Returns how many bytes a copy in `directory` may take. */
uint64_t pg_copy_measure_room(const struct pg_copy_runner *runner, const char *directory);
/* Returns the i-th setting, as --NAME=VALUE, that the copy's PostgreSQL must run with, or NULL after the last. */
const char *pg_copy_get_override(const struct hand *h, const struct pg_copy_runner *runner, size_t i);

#endif
