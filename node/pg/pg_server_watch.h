/* pg_server_watch.h: notices what others do to the server on our data directory, and carries out the verdict of pg_sight.h.
 *
 * A foreign server is one that pgmesh has not started.  It is outside the guard's cgroup, and may appear while the worker is
 * busy for hours, so another thread deals with it. */
#ifndef PGMESH_NODE_PG_PG_SERVER_WATCH_H
#define PGMESH_NODE_PG_PG_SERVER_WATCH_H

struct hand;

/* Looks for a foreign server, and fences or stops it if necessary.  Returns true if there is one, in which case the next look
 * should follow soon.  One thread other than the worker calls this. */
bool pg_server_watch_foreign(struct hand *h);
/* Deals with our own server, and reports a foreign one.  The worker calls this before each step, and takes none if it returns
 * false. */
bool pg_server_watch_check(struct hand *h);

#endif
