/* pg_drain.h: ends the primary's client sessions cleanly before a planned switchover.
 *
 * A shutdown can terminate a session between a commit and its acknowledgment to the client. pgmesh's local ports and
 * PgBouncer keep new connections away, but a local port cannot see transaction boundaries inside TLS.  So before the
 * primary stops, we terminate each session at a moment when it waits for its client.  Such a session commits nothing
 * more, and has acknowledged all its commits.
 *
 * The shutdown still interrupts sessions that bypassed the local ports and began during the drain, and those that
 * were executing a statement at every check. */
#ifndef PGMESH_NODE_PG_SERVER_PG_DRAIN_H
#define PGMESH_NODE_PG_SERVER_PG_DRAIN_H

#define PG_DRAIN_CLIENTS \
    " FROM pg_stat_activity WHERE backend_type = 'client backend' AND left(usename::text, 6) <> 'pgmesh'"

/* Returns a description of the two oldest transactions that have run for more than a second, and the number of other
 * such transactions, or NULL if there is none.  The text is printable ASCII and fits in TEXT_SIZE. */
#define PG_DRAIN_LONG_SQL \
    "SELECT string_agg('pid ' || pid || ' (' || regexp_replace(left(usename::text, 12), '[^ -~]', '?', 'g')" \
    " || ', ' || floor(extract(epoch FROM now() - xact_start)) || ' s)', ', ' ORDER BY xact_start)" \
    " || coalesce(' and ' || nullif(max(n) - count(*), 0) || ' more', '')" \
    " FROM (SELECT pid, usename, xact_start, count(*) OVER () AS n" PG_DRAIN_CLIENTS \
    " AND xact_start < now() - interval '1 s' ORDER BY xact_start LIMIT 2) oldest"

struct hand;

/* Terminates each session when it is between transactions, until two seconds after the switchover's checkpoint.  Time
 * spent waiting for poolers counts toward that limit.  Then terminates the remaining sessions between statements.  A
 * new goal interrupts the wait. */
void pg_drain_transactions(struct hand *h);

/* Resumes the sessions that an earlier agent left suspended by dying during a drain.  Their clients would hang
 * otherwise. */
void pg_drain_resume_sessions(struct hand *h);

#endif
