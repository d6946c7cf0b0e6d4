/* pg_by_hand.h: a standby that somebody else has promoted, with pg_promote(), pg_ctl promote or a trigger file.
 *
 * It is killed at once.  Its timeline is in no record, and the cluster may later use the same number for another one, so the
 * directory is noted in the state directory and follows nobody until it has been rewound or copied.  The core gives it a new
 * identity, so that its seal counts in no sync set. */
#ifndef PGMESH_NODE_PG_REPLICATION_PG_BY_HAND_H
#define PGMESH_NODE_PG_REPLICATION_PG_BY_HAND_H

#include <stdbool.h>
#include <sys/types.h>

struct hand;

/* For the probe: `postmaster` answered that it is not in recovery. */
void pg_by_hand_observe(struct hand *h, pid_t postmaster);
/* For the worker, when a server has first answered as a primary: was it promoted while no agent watched? */
void pg_by_hand_review(struct hand *h);
/* For the worker, before each step: fences what was found, and forgets a directory that has been replaced. */
void pg_by_hand_fence(struct hand *h);

#endif
