/* pg_requirements.h: checks a server's settings, as PostgreSQL itself reads them, against what the cluster
 * needs and the host provides. */
#ifndef PGMESH_NODE_PG_SETTINGS_PG_REQUIREMENTS_H
#define PGMESH_NODE_PG_SETTINGS_PG_REQUIREMENTS_H

#include "mesh/io/util/problem.h"

struct hand;
struct pg_run;

/* Asks PostgreSQL for a parameter's value under the pgmesh.conf in `folder`. The value is the last line of
 * r->output.  Returns false if PostgreSQL rejects the file, and the output then says why. */
bool pg_requirements_ask(struct hand *h, const char *folder, const char *parameter, struct pg_run *r);
/* Returns false only if all files were read, and none sets the parameter.  A question costs a start of PostgreSQL's
 * program, which is needless if the default is acceptable. */
bool pg_requirements_may_be_set(struct hand *h, const char *folder, const char *parameter);

/* Checks that the settings allow standbys, with enough senders and slots, and that the host has the huge pages and
 * the log directory.  `r` is scratch space. */
bool pg_requirements_check(struct hand *h, const char *folder, struct pg_run *r, struct problem *err);

/* Checks that the host has enough memory for a dry run and, if `is_for_this_host`, for the server.  A dry run has minimal
 * shared_buffers but allocates all other shared memory, which could make the kernel's OOM killer end the running server. */
bool pg_requirements_check_memory(struct hand *h, const char *folder, bool is_for_this_host, struct pg_run *r,
                                  struct problem *err);
/* Checks that the settings allow for the existing replication slots and prepared transactions.  Otherwise the
 * next start would fail. */
bool pg_requirements_check_data(struct hand *h, const char *folder, struct pg_run *r, struct problem *err);

#endif
