/* pg_sigstop.h: detects that an unresponsive PostgreSQL has been suspended by SIGSTOP.
 *
 * A suspended server cannot answer, so waiting for the timeout would only delay the failover.  With any other
 * cause, some process is in a state other than T: R if busy or starved, D if waiting for the disk, S for a
 * lock or a client, and t in a debugger.  So load is never mistaken for a suspension.  This works only if
 * PostgreSQL has its own cgroup, because otherwise the guard itself fences with SIGSTOP. */
#ifndef PGMESH_NODE_PG_STATE_PG_SIGSTOP_H
#define PGMESH_NODE_PG_STATE_PG_SIGSTOP_H

#include "node/fence/fence.h"
#include "policy/instant.h"

/* PostgreSQL counts as suspended only after this many checks in a row, this far apart, because a host that was paused
 * resumes its processes one by one. */
enum { PG_HALT_LOOKS = 3, PG_HALT_EVERY_MS = 100 };

struct pg_halt {
    instant looked;
    int looks; /* consecutive checks that found every process suspended */
};

/* Tells whether it is time to check again for a suspended PostgreSQL.  If so, it records the time, so that only one of
 * the threads that wait for the server makes the check. */
bool pg_sigstop_due(struct pg_halt *s, instant now);
/* Records the result of a check.  Returns true once enough consecutive ones have found PostgreSQL
 * suspended. */
bool pg_sigstop_note(struct pg_halt *s, bool halted);

/* Tells whether PostgreSQL's cgroup has at least one process, and all its processes are suspended. */
bool pg_sigstop_look(const struct fence *f);

#endif
