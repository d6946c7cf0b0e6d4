/* mutex.h: a mutex that the real-time event loop shares with ordinary threads. */
#ifndef PGMESH_MESH_IO_SYSTEM_MUTEX_H
#define PGMESH_MESH_IO_SYSTEM_MUTEX_H

#include <pthread.h>

/* The holder inherits the priority of a thread that waits.  Otherwise a probe that is preempted on a busy host
 * would keep the loop from renewing the lease. */
static inline void mutex_init_inheriting(pthread_mutex_t *mutex)
{
    pthread_mutexattr_t attributes;
    pthread_mutexattr_init(&attributes);
    pthread_mutexattr_setprotocol(&attributes, PTHREAD_PRIO_INHERIT);
    if (pthread_mutex_init(mutex, &attributes) != 0) /* The kernel may lack the support. */
        pthread_mutex_init(mutex, NULL);
    pthread_mutexattr_destroy(&attributes);
}

#endif
