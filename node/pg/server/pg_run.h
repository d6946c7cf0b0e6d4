/* pg_run.h: runs PostgreSQL's programs as PostgreSQL's user, never as root, each in a process group of its own. */
#ifndef PGMESH_NODE_PG_SERVER_PG_RUN_H
#define PGMESH_NODE_PG_SERVER_PG_RUN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

#include "mesh/io/util/file.h"

struct hand;

enum { PG_RUN_ARGS = 96, PG_RUN_KEEP = 8192, PG_RUN_OPTION = FILE_PATH_SIZE + 80 };

/* PostgreSQL refuses WAL sizes below two segments, so its defaults do not suit every data directory.  These do. */
#define PG_RUN_MIN_WAL_SIZE "--min_wal_size=2GB"
#define PG_RUN_MAX_WAL_SIZE "--max_wal_size=2GB"

struct pg_run {
    const char *program;           /* in bin_dir, unless it begins with a slash */
    const char *args[PG_RUN_ARGS]; /* without the program; ends with NULL */
    const char *input;             /* for its standard input; NULL: none */
    const char *const *
        environment; /* NAME=VALUE, ends with NULL: besides PostgreSQL's own (node/pg/server/pg_environment.h); NULL: next to none */
    const char *data_dir;          /* whose version of the program; NULL: our data directory's */
    const char *folder;            /* where it starts; NULL: "/" */
    bool steady;                   /* short: runs to its end whatever comes; from any thread */
    int limit_ms;                  /* killed after so long; 0: never */
    bool lasting;                  /* only the agent's own end cuts it short; from any thread */
    bool in_fence;                 /* it writes to the data directory: fenced with the server */
    bool (*confine)(const void *); /* as in struct run */
    const void *confine_arg;
    bool (*call)(const void *arg, struct problem *err); /* as in struct run */
    const void *call_arg;
    bool (*must_stop)(void *arg); /* asked every few milliseconds, unless it is NULL or `steady` is set */
    void *must_stop_arg;
    int (*progress)(struct hand *h,
                    const char *text); /* called with the last line of its output; may be NULL */
    FILE *copy;                        /* receives all of its output; may be NULL */
    char output[PG_RUN_KEEP];          /* the end of standard output and error */
    size_t n_output;
    char line[512];   /* the line that was asked for last */
    bool interrupted; /* a new goal came, or its time was over: it was killed */
};

/* Runs it to its end.  Returns its exit status, or -1 when it was interrupted or could not run.  For the worker. */
int pg_run(struct hand *h, struct pg_run *r);
/* The last line that says something, for a message. */
const char *pg_run_last_line(struct pg_run *r);
/* Its last line is empty: a parameter that has no value. */
bool pg_run_ends_empty(const struct pg_run *r);
/* The option that keeps a server in `folder`: -D alone gives way to a data_directory in postgresql.conf, and a trial would run on the
 * data themselves. */
void pg_run_data_directory(char out[static PG_RUN_OPTION], const char *folder);
/* What went wrong first: the rest of the line after "error: " or its like; without one the last line.  Valid until the next line is asked for. */
const char *pg_run_first_error(struct pg_run *r);

/* In a child between fork and exec: into the fence, no root, no priority, no signal blocked but `held` (0: none). */
void pg_run_become(const struct hand *h, int fence_fd, int held);

#endif
