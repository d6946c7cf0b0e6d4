/* pg_stop.h: a clean stop, and what it waits for when it does not come to its end.
 *
 * PostgreSQL's fast stop waits for every session to end, for every receiver of WAL to confirm all of it, and for the archive,
 * however long that takes.  Clients wait for the successor alone:
 *
 *   before the last checkpoint   receivers that are not to take over have SENDER_MS, then they are disconnected
 *   after it                     once pg_control says "shut down" and the successor has confirmed that checkpoint, the rest has
 *                                REST_MS, then it is killed.  No acknowledged commit can be missing: none was possible since the
 *                                sessions ended, and the checkpoint is the last of all WAL.
 *
 * A process that somebody stopped (SIGSTOP, a debugger that was left) never ends by itself: it is told to go on, where a
 * cgroup tells that it is PostgreSQL's and the guard's freeze does not work by signals.  What is waited for is told in the
 * sample's detail and, once for each stop, in the log. */
#ifndef PGMESH_NODE_PG_SERVER_PG_STOP_H
#define PGMESH_NODE_PG_SERVER_PG_STOP_H

#include <sys/types.h>

#include "node/pg/plan/pg_step.h"

struct hand;

/* One turn of it: the checkpoint and the order first, then it waits.  Interrupted by a goal that cannot wait. */
enum pg_outcome pg_stop_cleanly(struct hand *h);
/* Makes a fast shutdown of one that somebody else has requested.  pg_stop_cleanly() then goes on with it. */
void pg_stop_take_over(struct hand *h);
/* Tells whether the server has worked on a checkpoint, or replayed or sent WAL, since the call that set *bytes. */
bool pg_stop_sees_work(struct hand *h, uint64_t *bytes);
/* Stops the server `pid`, which pgmesh has not started, in the same way.  Returns true when it is gone. */
bool pg_stop_foreign(struct hand *h, pid_t pid);
/* Before a stop that is planned, while everybody still writes: until the running archive_command ends, or has taken so long that the stop
 * will not wait for it.  How many milliseconds that took. */
int64_t pg_stop_await_archive(struct hand *h);
/* Returns how far the goal's successor has confirmed WAL: UINT64_MAX if it lacks none, and 0 if it has no walsender. */
lsn_t pg_stop_find_confirmed(struct hand *h);
/* Kills what a process of PostgreSQL's has started and waits for: a command of the shell.  How many. */
int pg_stop_commands(struct hand *h, pid_t parent);

#endif
