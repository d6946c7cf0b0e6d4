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

/* Checks that the settings allow standbys, with enough senders and slots, and that the host has the memory.
 * `r` is scratch space. */
bool pg_requirements_check(struct hand *h, const char *folder, struct pg_run *r, struct problem *err);

/* Checks that the host has enough free memory for a dry run.  The dry run's server has minimal shared_buffers
 * but allocates all other shared memory, which could make the kernel's OOM killer end the running server. */
bool pg_requirements_check_trial(struct hand *h, const char *folder, struct pg_run *r, struct problem *err);
/* Checks that the settings allow for the existing replication slots and prepared transactions.  Otherwise the
 * next start would fail. */
bool pg_requirements_check_data(struct hand *h, const char *folder, struct pg_run *r, struct problem *err);

#endif
