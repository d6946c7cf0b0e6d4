/* pg_drain.h: ends the primary's client sessions cleanly before a planned switchover.
 *
 * A shutdown can terminate a session between a commit and its acknowledgment to the client. pgmesh's local ports and
 * PgBouncer keep new connections away, but a local port cannot see transaction boundaries inside TLS.  So before the
 * primary stops, we terminate each session at a moment when it waits for its client.  Such a session commits nothing
 * more, and has acknowledged all its commits.
 *
 * The shutdown still interrupts sessions that bypassed the local ports and began during the drain, those that
 * were executing a statement at every check, and the least active ones if there are too many to end in time. */
#ifndef PGMESH_NODE_PG_SERVER_PG_DRAIN_H
#define PGMESH_NODE_PG_SERVER_PG_DRAIN_H

struct hand;

/* Lets young sessions end by themselves.  Then terminates each session when it is between transactions, until two
 * seconds after the switchover's checkpoint.  Time spent waiting for poolers counts toward that limit.  Finally
 * terminates the remaining sessions between statements.  A new goal interrupts the wait. */
void pg_drain_transactions(struct hand *h);

/* Resumes the sessions that an earlier agent left suspended by dying during a drain.  Their clients would hang
 * otherwise. */
void pg_drain_resume_sessions(struct hand *h);

#endif
