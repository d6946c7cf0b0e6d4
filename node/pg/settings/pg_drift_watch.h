/* pg_drift_watch.h: detects and undoes outside changes ("drift") to the settings that safety depends on
 * (node/pg/state/pg_drift.h).
 *
 * Every status query (the "probe") reads the settings from the server, which also verifies each reload.  We also watch
 * the two files that can override pgmesh's values, postgresql.auto.conf and pgmesh.conf itself.  We cannot tell later
 * whether the server ever applied a line in them, so we assume that it did, and report the drift to the consensus core
 * before repairing anything. */
#ifndef PGMESH_NODE_PG_SETTINGS_PG_DRIFT_WATCH_H
#define PGMESH_NODE_PG_SETTINGS_PG_DRIFT_WATCH_H

#include "node/pg/state/pg_drift.h"

struct hand;
struct pg_result;

/* ---- called by the probe, which queries the server periodically */

/* Returns the values that are expected now.  Call this before the query whose result goes to
 * pg_drift_observe(). */
struct pg_drift pg_drift_expected(struct hand *h);
/* Compares a result that has PG_DRIFT_COLUMNS with the expected values, and reports any drift. */
void pg_drift_observe(struct hand *h, const struct pg_drift *before, const struct pg_result *r);
/* Records two risks of losing commits.  `weak` means that a default of synchronous_commit lets commits return before a
 * standby has flushed them.  `early_subscription` means that a subscription may confirm rows that no standby has. */
void pg_drift_observe_commits(struct hand *h, bool weak, bool early_subscription);
/* Reports any overrides in postgresql.auto.conf.  Call this when that file has changed. */
void pg_drift_observe_auto(struct hand *h);
/* Forgets the observed drift when no server answers, since no setting is then in force. */
void pg_drift_forget(struct hand *h);

/* ---- called by the worker thread */

/* Removes overrides from the files of a running server, and reloads it. */
void pg_drift_repair(struct hand *h);
/* Reports overrides in postgresql.auto.conf that the stopped server may have run with.  Call this before
 * starting the server, because the start removes the overrides. */
void pg_drift_review(struct hand *h);

/* Flushes what was written while fsync or full_page_writes was off.  This can take minutes, so the worker thread must
 * not call it. */
void pg_drift_flush(struct hand *h);

#endif
