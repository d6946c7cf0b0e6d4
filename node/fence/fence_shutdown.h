/* fence_shutdown.h: shuts a frozen PostgreSQL down cleanly, without letting it answer anybody.
 *
 * A clean shutdown needs every process to run again, and a server without a lease must not acknowledge a commit.  A pending
 * SIGTERM does not prevent that, because PostgreSQL finishes a commit before it handles the signal.  So all its sockets
 * are shut down while it is still frozen.
 *
 * That takes pidfd_getfd(2), which needs Linux 5.6 and the right to trace the processes.  Yama grants that right only to
 * an ancestor, so the caller must be the guard. */
#ifndef PGMESH_NODE_FENCE_FENCE_SHUTDOWN_H
#define PGMESH_NODE_FENCE_FENCE_SHUTDOWN_H

#include "node/fence/fence.h"

/* Disconnects the frozen server, requests a fast shutdown, and thaws it.  Returns NULL, or else the step that failed, with
 * errno set or 0.  The caller must then kill the server. */
const char *fence_shutdown_begin(const struct fence *f);
/* Has a child process ask the postmaster for a fast shutdown.  Returns a pidfd that becomes readable when there is no
 * postmaster any more, or -1.  The caller reaps the children of both functions. */
int fence_shutdown_request(const struct fence *f);

#endif
