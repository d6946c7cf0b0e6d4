/* pg_drift_watch.h: observes the settings that safety rests on (node/pg/state/pg_drift.h), and puts them back.
 *
 * Every probe reads them from the server.  The worker also looks at the two files that can override what it wrote,
 * postgresql.auto.conf and pgmesh.conf itself, so that a change is undone even before a reload applies it. */
#ifndef PGMESH_NODE_PG_SETTINGS_PG_DRIFT_WATCH_H
#define PGMESH_NODE_PG_SETTINGS_PG_DRIFT_WATCH_H

#include "node/pg/state/pg_drift.h"
#include "policy/instant.h"

struct hand;
struct pg_result;

/* For the probe: what is expected now.  To be called before the question whose answer goes to pg_drift_observe(). */
struct pg_drift pg_drift_expected(struct hand *h);
/* For the probe: judges a result that has PG_DRIFT_COLUMNS. */
void pg_drift_observe(struct hand *h, const struct pg_drift *before, const struct pg_result *r);
/* For the worker, while a server runs. */
void pg_drift_repair(struct hand *h);

#endif
