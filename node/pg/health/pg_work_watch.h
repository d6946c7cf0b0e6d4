/* pg_work_watch.h: reports the health and the work of the disks, by which the core tells a slow server from a dead one.
 *
 * Child processes test the disks (disk_tester.h).  A thread that never touches them posts the samples, so that these
 * keep arriving while every other thread waits for a stalled disk.  A standby is tested twice a second, a primary that is
 * late or starting more often, and any other server every few seconds. */
#ifndef PGMESH_NODE_PG_HEALTH_PG_WORK_WATCH_H
#define PGMESH_NODE_PG_HEALTH_PG_WORK_WATCH_H

struct hand;
struct pg_work_watch;

/* Starts the thread.  Returns NULL if that fails. */
struct pg_work_watch *pg_work_watch_start(struct hand *h);
/* Waits for the thread, which ends once h->closing is set, and frees the watch.  `watch` may be NULL. */
void pg_work_watch_join(struct pg_work_watch *watch);

#endif
