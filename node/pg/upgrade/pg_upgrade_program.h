/* pg_upgrade_program.h: PostgreSQL's pg_upgrade as a program: found, given what both versions need, and run. */
#ifndef PGMESH_NODE_PG_UPGRADE_PG_UPGRADE_PROGRAM_H
#define PGMESH_NODE_PG_UPGRADE_PG_UPGRADE_PROGRAM_H

#include <stdbool.h>

#include "mesh/io/util/file.h"
#include "mesh/io/util/problem.h"
#include "node/pg/server/pg_run.h"

struct hand;
struct pg_trial_folder;

/* The second is the first version with max_active_replication_origins. */
enum { PG_UPGRADE_OPTIONS = 2048, PG_UPGRADE_FIRST_WITH_ORIGINS = 18 };
/* Both versions run without the host's configuration: it may lie elsewhere, or name the other's directories. */
#define PG_UPGRADE_NO_CONF "config_file=/dev/null"

/* Two versions side by side. */
struct pg_upgrade_program {
    int from, to;
    char old_bin[FILE_PATH_SIZE], new_bin[FILE_PATH_SIZE];
    char work[32]; /* its own folder, for sockets and reports */
    /* of the two servers, while they run for pg_upgrade */
    char old_options[PG_UPGRADE_OPTIONS], new_options[PG_UPGRADE_OPTIONS];
    unsigned long jobs_max;   /* each takes a connection */
    char output[PG_RUN_KEEP]; /* the end of what pg_upgrade has printed */
};

/* The programs of the data's version and of `major`. */
bool pg_upgrade_find(struct hand *h, struct pg_upgrade_program *t, int major, struct problem *err);
/* A folder where PostgreSQL's user alone gets in.  False with errno. */
bool pg_upgrade_open_work(struct hand *h, struct pg_upgrade_program *t, struct pg_trial_folder *work);
/* What both servers must load or have room for while a schema of so many tables is carried over. */
bool pg_upgrade_ask_options(struct hand *h, struct pg_upgrade_program *t, unsigned tables,
                            struct pg_run *run);
/* From our data directory to the empty cluster in `fresh`; `check`: only whether it would work. */
bool pg_upgrade_call(struct hand *h, struct pg_upgrade_program *t, const char *fresh, bool link, bool check,
                     struct pg_run *run, struct problem *err);

#endif
