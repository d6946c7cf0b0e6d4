/* pg_stall_watch.h: notices a standby that cannot go on, says why, and repairs it as pg_stall.h decides. */
#ifndef PGMESH_NODE_PG_REPLICATION_PG_STALL_WATCH_H
#define PGMESH_NODE_PG_REPLICATION_PG_STALL_WATCH_H

struct hand;

/* For the worker, again and again while a standby follows.  A copy is asked for by failing the goal each time that it is given. */
void pg_stall_watch(struct hand *h);

#endif
