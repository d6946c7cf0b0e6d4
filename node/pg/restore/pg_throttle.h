/* pg_throttle.h: limits how fast the programs that this process runs write to the disk.
 *
 * Neither backup tools nor WAL replay have such a limit, and a service can rarely use the kernel's I/O controller.  So a
 * thread stops the programs whenever they have written a little, waits until that is on the disk, and lets them continue
 * after a pause.  The pause grows with the time of that flush, which leaves a slow disk to the server that shares it. */
#ifndef PGMESH_NODE_PG_RESTORE_PG_THROTTLE_H
#define PGMESH_NODE_PG_RESTORE_PG_THROTTLE_H

#include <pthread.h>
#include <stdatomic.h>

#include "mesh/io/util/problem.h"

struct hand;

struct pg_throttle {
    const struct hand *h;
    const char *dir;           /* where the programs write */
    uint64_t rate;             /* in bytes per second */
    _Atomic bool counts_reads; /* The rate applies to what is read from the disk instead. */
    _Atomic bool is_over;
    int64_t slowest_us, resumed_s; /* the longest recent wait for the disk, and the end of the last pause */
    pthread_t thread;
};

/* The programs must be started by the main thread. */
bool pg_throttle_start(struct pg_throttle *t, struct problem *err);
/* Also kills the programs that are left. */
void pg_throttle_stop(struct pg_throttle *t);

#endif
