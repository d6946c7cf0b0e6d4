/* pg_by_hand.h: handles a standby that was promoted outside pgmesh, with pg_promote(), pg_ctl promote or a trigger
 * file.
 *
 * We kill the server at once.  The cluster does not know its new timeline, and may later use the same number for
 * another one.  The directory's record therefore keeps the server from replicating from any primary until it has
 * been rewound or cloned.  The core also gives its data directory a new id, so that no failover counts it as a
 * synchronous standby. */
#ifndef PGMESH_NODE_PG_FAILOVER_PG_BY_HAND_H
#define PGMESH_NODE_PG_FAILOVER_PG_BY_HAND_H

#include <sys/types.h>

struct hand;

/* Detects a promotion outside pgmesh, and wakes the worker thread to handle it.  The status probe calls this when the
 * server with process id `postmaster` has answered that it is not in recovery. */
void pg_by_hand_observe(struct hand *h, pid_t postmaster);
/* Detects a promotion that happened while no agent ran.  The worker calls this when a server first answers as
 * a primary. */
void pg_by_hand_review(struct hand *h);
/* Detects that a server which pgmesh did not start was promoted.  The worker calls this when that server has ended. */
void pg_by_hand_review_stopped(struct hand *h);
/* Kills a server that was found promoted, and trusts its directory again once it is elected.  The worker
 * thread calls this before each step. */
void pg_by_hand_fence(struct hand *h);

#endif
