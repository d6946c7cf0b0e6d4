/* pg_exit.h: finds out whether a primary exited because one of its processes crashed.
 *
 * PostgreSQL's log would say so, but its language and destination are the user's.  We therefore keep postmaster.pid open
 * while the primary runs.  A postmaster that is killed leaves the file behind, and one that is asked to stop writes that
 * into the file before it removes it.  Only the worker thread uses this module. */
#ifndef PGMESH_NODE_PG_SERVER_PG_EXIT_H
#define PGMESH_NODE_PG_SERVER_PG_EXIT_H

struct hand;

/* Call this repeatedly while a server runs. */
void pg_exit_watch(struct hand *h);
/* Call this when the postmaster has exited, before anything else is killed or removed. */
bool pg_exit_blames_child(const struct hand *h);
void pg_exit_forget(struct hand *h);

#endif
