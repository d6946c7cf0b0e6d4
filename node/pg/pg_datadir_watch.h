/* pg_datadir_watch.h: monitors the data directory, which can be replaced or mounted at any time.
 *
 * A counter in the directory, the stamp (node/pg/datadir/pg_stamp.h), reveals that it was replaced by an older copy.
 * We report such a directory to the core, and neither start it nor use it in a failover until it has a new id.  When
 * a directory appears, we first deal with any interrupted directory swap or upgrade, and then examine it. */
#ifndef PGMESH_NODE_PG_PG_DATADIR_WATCH_H
#define PGMESH_NODE_PG_PG_DATADIR_WATCH_H

#include <pthread.h>

struct hand;

/* Starts the thread that writes the stamps while the server runs, so that the worker thread never waits for their
 * fsync.  It also looks for foreign servers (pg_server_watch.h).  The worker calls this when it starts, and joins that thread
 * when it exits. */
pthread_t pg_datadir_begin(struct hand *h);
/* Checks the data directory before each of the worker's steps.  Returns false if no step may be taken now. */
bool pg_datadir_check(struct hand *h);
/* Increments the data directory's counter (the stamp).  The worker calls this just before it starts PostgreSQL. */
void pg_datadir_stamp(struct hand *h);
/* Checks whether the data directory's volume is merely unmounted.  Call this before reporting the directory as
 * absent, because the core would otherwise discard its id and order a clone. */
void pg_datadir_check_volume(struct hand *h);

#endif
