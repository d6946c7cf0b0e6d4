/* pg_stall_watch.h: detects a standby whose replay has stopped, and finds it another source of WAL
 * (pg_wal_sources.h).  If that does not help, it reports why, and repairs the standby as pg_stall.h decides. */
#ifndef PGMESH_NODE_PG_REPLICATION_PG_STALL_WATCH_H
#define PGMESH_NODE_PG_REPLICATION_PG_STALL_WATCH_H

struct hand;

/* Checks for stalled replay.  The worker thread calls this repeatedly on a replicating standby.  To request a new
 * clone, it reports the current goal as failed. */
void pg_stall_watch(struct hand *h);
/* Checks a standby that is still starting, and may lack the WAL that it needs to become consistent.  That happens when
 * the primary removes a segment while pg_rewind copies it.  Returns why the standby needs a clone, or NULL. */
const char *pg_stall_watch_start(struct hand *h);

#endif
