/* pg_upgrade_program.h: runs PostgreSQL's programs for an upgrade: pg_upgrade, temporary servers like its own, and vacuumdb. */
#ifndef PGMESH_NODE_PG_UPGRADE_PG_UPGRADE_PROGRAM_H
#define PGMESH_NODE_PG_UPGRADE_PG_UPGRADE_PROGRAM_H

#include "mesh/io/util/file.h"
#include "mesh/io/util/problem.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/upgrade/pg_upgrade_bundle.h"

struct pg_control;
struct pg_trial_folder;

/* PG_UPGRADE_FIRST_WITH_ORIGINS is the first major version that has max_active_replication_origins. */
enum { PG_UPGRADE_OPTIONS = 2048, PG_UPGRADE_FIRST_WITH_ORIGINS = 18 };
/* The two servers that pg_upgrade starts run without the host's configuration file, which may be outside the data
 * directory, or may name the other version's directories. */
#define PG_UPGRADE_NO_CONF "config_file=/dev/null"

/* The versions, paths and options for a run of pg_upgrade. */
struct pg_upgrade_program {
    int from, to;
    char old_bin[FILE_PATH_SIZE], new_bin[FILE_PATH_SIZE];
    char work[32]; /* a temporary directory for sockets and reports */
    /* the command-line options of the two servers that pg_upgrade starts */
    char old_options[PG_UPGRADE_OPTIONS], new_options[PG_UPGRADE_OPTIONS];
    unsigned long jobs_max;   /* the limit for --jobs; each job takes a connection */
    char output[PG_RUN_KEEP]; /* the end of what pg_upgrade has printed */
    struct pg_upgrade_writes writes;
};

/* Finds the binaries of the data directory's version and of the newer version `major`, and stores their paths in *t. */
bool pg_upgrade_find(struct hand *h, struct pg_upgrade_program *t, int major, struct problem *err);
/* Creates t->work, a directory that only PostgreSQL's user can access.  Returns false with errno on failure. */
bool pg_upgrade_open_work(struct hand *h, struct pg_upgrade_program *t, struct pg_trial_folder *work);
/* Sets t->old_options and t->new_options from this host's configuration, with enough locks for `tables` tables. */
bool pg_upgrade_ask_options(struct hand *h, struct pg_upgrade_program *t, unsigned tables,
                            struct pg_run *run);
/* Runs pg_upgrade from our data directory to the empty cluster `fresh`.  `link` adds --link, and `check` --check. */
bool pg_upgrade_call(struct hand *h, struct pg_upgrade_program *t, const char *fresh, bool link, bool check,
                     struct pg_run *run, struct problem *err);
/* Runs vacuumdb to collect the planner statistics that pg_upgrade does not preserve. */
bool pg_upgrade_analyze(struct hand *h, struct problem *err);

/* The following tasks run a temporary server of the new version as pg_upgrade does: in binary upgrade mode, on a private
 * socket, and without autovacuum, subscriptions or other workers. */
enum pg_rehearsal { PG_REHEARSAL_PASSED, PG_REHEARSAL_LOCKED, PG_REHEARSAL_FAILED };

/* Dumps the schema of the running server and restores it into a copy of the empty cluster `fresh`, because pg_upgrade
 * --check does not test that step.  Returns PG_REHEARSAL_LOCKED if an application's lock has blocked the dump. */
enum pg_rehearsal pg_upgrade_rehearse(struct hand *h, const struct pg_upgrade_program *t, const char *fresh,
                                      struct pg_run *run, struct problem *err);
/* Recreates the logical slots in the upgraded data directory `fresh`, because pg_resetwal has removed the WAL in which
 * they began.  No change is skipped: pg_upgrade has verified that all were consumed, and nobody has written since. */
bool pg_upgrade_renew_slots(struct hand *h, const struct pg_upgrade_program *t, const char *fresh,
                            struct pg_run *run, struct problem *err);
/* Starts and stops a server on the upgraded directory, because pg_resetwal has recorded wal_level = minimal, which a
 * standby refuses.  While it runs, we create the physical slots named in `slots` (separated by spaces), so that they
 * retain all later WAL.  We also list the relations whose files pg_upgrade has carried over, in the file
 * PG_UPGRADE_CARRIED in t->work. */
#define PG_UPGRADE_CARRIED "carried"
bool pg_upgrade_prepare_standbys(struct hand *h, const struct pg_upgrade_program *t, const char *fresh,
                                 const struct pg_control *stopped, const char *slots, struct pg_run *run,
                                 struct problem *err);

#endif
