/* pg_drift_watch.h: observes the settings that safety rests on (node/pg/state/pg_drift.h), and puts them back.
 *
 * Every probe reads them from the server, which is also how each reload is read back.  The two files that can override
 * what pgmesh wrote, postgresql.auto.conf and pgmesh.conf itself, are watched as well.  Nobody can tell afterwards whether
 * a line in them was ever applied, so one that is found counts as applied.  The core is told before anything is repaired. */
#ifndef PGMESH_NODE_PG_SETTINGS_PG_DRIFT_WATCH_H
#define PGMESH_NODE_PG_SETTINGS_PG_DRIFT_WATCH_H

#include "node/pg/state/pg_drift.h"

struct hand;
struct pg_result;

/* ---- for the probe */

/* What is expected now.  To be called before the question whose answer goes to pg_drift_observe(). */
struct pg_drift pg_drift_expected(struct hand *h);
/* Judges a result that has PG_DRIFT_COLUMNS. */
void pg_drift_observe(struct hand *h, const struct pg_drift *before, const struct pg_result *r);
/* Whether a default of synchronous_commit lets commits return before a standby has flushed them. */
void pg_drift_observe_commits(struct hand *h, bool weak);
/* postgresql.auto.conf was written. */
void pg_drift_observe_auto(struct hand *h);
/* No server answers, so nothing is in force. */
void pg_drift_forget(struct hand *h);

/* ---- for the worker */

/* While a server runs. */
void pg_drift_repair(struct hand *h);
/* Before a start, which removes the lines that the last server may have run with. */
void pg_drift_review(struct hand *h);

/* Flushes what was written while fsync or full_page_writes was off.  It may take minutes: not for the worker. */
void pg_drift_flush(struct hand *h);

#endif
