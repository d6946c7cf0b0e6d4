/* pg_parameters.h: the parameters that are set for the whole cluster, on this host.
 *
 *   asked   what the roster says
 *   taken   what PostgreSQL takes of it here: all, or what was in force before where it refuses.  On disk, in state_dir, so that
 *           no start rests on a value that was never tried
 *   proven  with what a server last started here, on disk as well.  A trial has none of the server's data, and other memory: a start
 *           that fails is repeated with these, so that no restart ends the service for a parameter
 *
 * A trial takes half a second or more, so another thread than the worker tries (pg_config_watch.c). */
#ifndef PGMESH_NODE_PG_SETTINGS_PG_PARAMETERS_H
#define PGMESH_NODE_PG_SETTINGS_PG_PARAMETERS_H

#include <stdatomic.h>

#include "mesh/io/cluster/roster_parameters.h"
#include "mesh/wire/pg.h"

struct hand;
struct pg_config_state;

/* At the hand's start: what was taken before. */
void pg_parameters_open(struct hand *h, const struct parameters *asked);
/* The loop's: they are others now. */
void pg_parameters_ask(struct hand *h, const struct parameters *asked);
/* Is there something to try? */
bool pg_parameters_due(struct hand *h);
/* Would a server that starts now have to be restarted at once for what comes of it? */
bool pg_parameters_undecided(const struct hand *h);
/* The worker's, before a start: with which of them, into s->cluster; and once that server answers. */
void pg_parameters_start(struct hand *h, struct pg_config_state *s);
void pg_parameters_started(struct hand *h);
/* Tries them, and has the worker write what is taken.  Not for the worker. */
void pg_parameters_try(struct hand *h);
/* The worker's: pgmesh.conf is written anew, and PostgreSQL told. */
void pg_parameters_write(struct hand *h);
/* `loaded_us`: when PostgreSQL last read its configuration.  Into the sample, which the caller has locked. */
void pg_parameters_tell(struct hand *h, int64_t loaded_us);

#endif
