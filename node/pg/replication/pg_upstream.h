/* pg_upstream.h: decides whether our standby may stream, and finds out why it does not.  PostgreSQL writes the reason
 * only to its own log, so the agent connects to the upstream as the WAL receiver would, and reports the error. */
#ifndef PGMESH_NODE_PG_REPLICATION_PG_UPSTREAM_H
#define PGMESH_NODE_PG_REPLICATION_PG_UPSTREAM_H

struct hand;
struct hand_member;

/* Returns the index of the address of `up` to try first.  That is the address from which our standby streams, unless
 * only the other one answers. */
unsigned pg_upstream_way(struct hand *h, const struct hand_member *up);
/* Tells whether the standby may receive WAL now.  It may only if its own WAL is a prefix of the primary's WAL
 * (node/pg/wal/pg_wal_compare.h).  The result stays valid while the standby streams.  At other times we repeat the
 * comparison, because the primary may restart with less WAL.  The local server need not be running. */
bool pg_upstream_may_stream(struct hand *h);
/* Monitors a standby's replication while the worker thread is idle.  Returns the number of milliseconds until the
 * next call is due, or 0 if the result of pg_upstream_may_stream() has changed and the server must be
 * reconfigured. */
int pg_upstream_tend(struct hand *h, int tick_ms);

#endif
