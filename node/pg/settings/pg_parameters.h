/* pg_parameters.h: applies the cluster-wide PostgreSQL parameters on this host.  It keeps three sets of them:
 *
 *   asked   The values that the cluster's configuration requests.
 *   taken   The values that passed a dry run here; a rejected parameter keeps its previous value.  They are saved
 *           in state_dir, so that the server never starts with an untested value.
 *   proven  The values of the last successful start, also saved.  A dry run lacks the server's data and uses less
 *           memory, so a real start can still fail.  It is then retried with these values.
 *
 * A dry run takes a few tenths of a second or more, so it runs in the thread of pg_config_watch.c and not in the worker. */
#ifndef PGMESH_NODE_PG_SETTINGS_PG_PARAMETERS_H
#define PGMESH_NODE_PG_SETTINGS_PG_PARAMETERS_H

#include <stdatomic.h>

#include "mesh/io/cluster/roster_parameters.h"
#include "mesh/wire/pg.h"

struct hand;
struct pg_config_state;

/* Loads the parameters that were accepted before, when the agent starts. */
void pg_parameters_open(struct hand *h, const struct parameters *asked);
/* A server that is found running may have older settings than node.conf, so they are tried and loaded before any is reported. */
void pg_parameters_resume(struct hand *h);
/* Stores the requested cluster-wide parameters, and schedules a dry run if needed.  The event loop calls this. */
void pg_parameters_ask(struct hand *h, const struct parameters *asked);
/* Tells whether new parameters, or rejected ones after a pause, are due for a dry run. */
bool pg_parameters_due(struct hand *h);
/* Tells whether a dry run of the parameters is pending or running.  A server that started now might have to
 * be restarted to apply the result. */
bool pg_parameters_undecided(const struct hand *h);
/* Tells whether parameters are requested, and this agent's first dry run of them has not ended. */
bool pg_parameters_are_untried(struct hand *h);
/* pg_parameters_start() chooses the parameters for a start and puts them into s->cluster.  Once that server
 * accepts connections, pg_parameters_started() saves them as `proven`.  Only the worker thread may call these. */
void pg_parameters_start(struct hand *h, struct pg_config_state *s);
void pg_parameters_started(struct hand *h);
/* Makes dry runs of the requested parameters, and has the worker thread write those that pass.  The worker thread must
 * not call this, because dry runs are slow. */
void pg_parameters_try(struct hand *h);
/* Rewrites pgmesh.conf with the accepted parameters, and reloads PostgreSQL.  Only the worker thread calls this.
 * A failure sets h->parameters.unwritten, and the caller must try again later. */
void pg_parameters_write(struct hand *h);
/* Records that the files have the accepted parameters, and that a reload was requested after `told_us`. */
void pg_parameters_note_reload(struct hand *h, int64_t told_us);
/* Records when PostgreSQL last loaded its configuration.  After each load, pg_in_force.h reports the states of the
 * parameters.  The caller must hold h->lock. */
void pg_parameters_tell(struct hand *h, int64_t loaded_us);
/* Records the names of the parameters that wait for a restart.  The caller holds the lock. */
void pg_parameters_note_pending(struct hand *h, const char *names);

#endif
