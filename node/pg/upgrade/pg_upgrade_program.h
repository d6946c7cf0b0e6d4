/* pg_upgrade_program.h: PostgreSQL's pg_upgrade as a program: found, given what both versions need, run, and understood. */
#ifndef PGMESH_NODE_PG_UPGRADE_PG_UPGRADE_PROGRAM_H
#define PGMESH_NODE_PG_UPGRADE_PG_UPGRADE_PROGRAM_H

#include <stdbool.h>

#include "mesh/io/util/file.h"
#include "mesh/io/util/problem.h"

struct hand;
struct pg_run;
struct pg_trial_folder;

enum { PG_UPGRADE_OPTIONS = 2048 };
/* Both versions run without the host's configuration: it may lie elsewhere, or name the other's directories. */
#define PG_UPGRADE_NO_CONF "config_file=/dev/null"

/* Two versions side by side. */
struct pg_upgrade_program {
    int from, to;
    char old_bin[FILE_PATH_SIZE], new_bin[FILE_PATH_SIZE];
    char work[32];                    /* its own folder, for sockets and reports */
    char options[PG_UPGRADE_OPTIONS]; /* of either server, while it runs for pg_upgrade */
};

/* The programs of the data's version and of `major`. */
bool pg_upgrade_find(struct hand *h, struct pg_upgrade_program *t, int major, struct problem *err);
/* A folder where PostgreSQL's user alone gets in.  False with errno. */
bool pg_upgrade_open_work(struct hand *h, struct pg_upgrade_program *t, struct pg_trial_folder *work);
/* What both servers must load or have room for while the schema is carried over. */
bool pg_upgrade_ask_options(struct hand *h, struct pg_upgrade_program *t, struct pg_run *run);
/* From our data directory to the empty cluster in `fresh`; `check`: only whether it would work.  The exit status, as of pg_run(). */
int pg_upgrade_call(struct hand *h, const struct pg_upgrade_program *t, const char *fresh, bool link,
                    bool check, struct pg_run *run);
/* Why it has failed. */
void pg_upgrade_explain(struct pg_run *run, struct problem *err);

#endif
