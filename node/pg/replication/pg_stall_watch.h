/* pg_stall_watch.h: detects a standby whose replay has stopped, reports why, and repairs it as pg_stall.h
 * decides. */
#ifndef PGMESH_NODE_PG_REPLICATION_PG_STALL_WATCH_H
#define PGMESH_NODE_PG_REPLICATION_PG_STALL_WATCH_H

struct hand;

/* Checks for stalled replay.  The worker thread calls this repeatedly on a replicating standby.  To request a new
 * clone, it reports the current goal as failed. */
void pg_stall_watch(struct hand *h);

#endif
