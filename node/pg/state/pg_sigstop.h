/* pg_sigstop.h: was a PostgreSQL that does not answer halted by a signal (SIGSTOP)?  Then no answer can come, and waiting for one is time
 * lost.  Whatever else keeps it from answering shows in another state of some process: busy and starved ones run (R), one that
 * waits for its disk is D, for a lock or a client S, one in a debugger t.  So load is never taken for a halt.
 *
 * Only where PostgreSQL has a cgroup of its own: the guard's other way to fence halts the same processes. */
#ifndef PGMESH_NODE_PG_STATE_PG_SIGSTOP_H
#define PGMESH_NODE_PG_STATE_PG_SIGSTOP_H

#include "node/fence/fence.h"
#include "policy/instant.h"

/* So many looks in a row must agree, so far apart: a host that was paused wakes its processes one after another. */
enum { PG_HALT_LOOKS = 3, PG_HALT_EVERY_MS = 100 };

struct pg_halt {
    instant looked;
    int looks; /* in a row that found every process halted */
};

/* Is it time for another look?  Counts it as taken: several threads wait for answers. */
bool pg_sigstop_due(struct pg_halt *s, instant now);
/* What that look found; true once enough agree. */
bool pg_sigstop_note(struct pg_halt *s, bool halted);

/* Is every process inside halted, and at least one there?  Ends at the first that is not. */
bool pg_sigstop_look(const struct fence *f);

#endif
