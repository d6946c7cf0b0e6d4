/* drain.h: what the primary and the local ports must agree on during a switchover. */
#ifndef PGMESH_POLICY_DRAIN_H
#define PGMESH_POLICY_DRAIN_H

/* A session this young probably serves one request and then ends by itself.  Ending it between two transactions would
 * leave that request half done, so it is neither held back nor terminated. */
enum { DRAIN_YOUNG_MS = 500 };

#endif
