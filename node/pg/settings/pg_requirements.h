/* pg_requirements.h: what a cluster and this host ask of a server's settings, as PostgreSQL itself reads them. */
#ifndef PGMESH_NODE_PG_SETTINGS_PG_REQUIREMENTS_H
#define PGMESH_NODE_PG_SETTINGS_PG_REQUIREMENTS_H

#include <stdbool.h>

#include "mesh/io/util/problem.h"

struct hand;
struct pg_run;

/* The value of a parameter, the last line of r->output, from the pgmesh.conf in `folder`, where no server runs.  False: PostgreSQL
 * does not take that file, and the output says why. */
bool pg_requirements_ask(struct hand *h, const char *folder, const char *parameter, struct pg_run *r);

/* Standbys can follow, there are senders and slots for them, and its memory is to be had.  `r`: room to work in. */
bool pg_requirements_check(struct hand *h, const char *folder, struct pg_run *r, struct problem *err);

/* May a trial start?  It has next to no shared_buffers, but all else, beside a server that runs: where memory is short, the kernel might
 * end that one. */
bool pg_requirements_check_trial(struct hand *h, const char *folder, struct pg_run *r, struct problem *err);
/* What is in the data directory does not bar the next start: slots, prepared transactions. */
bool pg_requirements_check_data(struct hand *h, const char *folder, struct pg_run *r, struct problem *err);

#endif
