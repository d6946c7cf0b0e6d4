/* hand_lock.h: assertions of whether the calling thread holds the lock of struct hand.
 *
 * They read the owner that glibc records in a mutex, so they hold however the lock was taken.  That is a thread ID, so a
 * forked child does not count as holding what its parent held.  Where no owner is recorded, both assertions pass. */
#ifndef PGMESH_NODE_PG_STATE_HAND_LOCK_H
#define PGMESH_NODE_PG_STATE_HAND_LOCK_H

#include <assert.h>
#include <pthread.h>
#include <sys/syscall.h>
#include <unistd.h>

#define HAND_ASSERT_LOCKED(h)   assert(hand_lock_is_mine(&(h)->lock) || !hand_lock_records_owner())
#define HAND_ASSERT_UNLOCKED(h) assert(!hand_lock_is_mine(&(h)->lock))

static inline bool hand_lock_is_mine(const pthread_mutex_t *lock)
{
#ifdef __GLIBC__
    /* Other threads may change the owner meanwhile, but never to or from our own ID. */
    int owner = __atomic_load_n(&lock->__data.__owner, __ATOMIC_RELAXED);

    return owner != 0 && owner == syscall(SYS_gettid);
#else
    (void)lock;
    return false;
#endif
}

/* Even glibc records no owner if it has been told to elide locks. */
static inline bool hand_lock_records_owner(void)
{
    pthread_mutex_t trial = PTHREAD_MUTEX_INITIALIZER;

    pthread_mutex_lock(&trial);
    bool is_recorded = hand_lock_is_mine(&trial);
    pthread_mutex_unlock(&trial);

    pthread_mutex_destroy(&trial);
    return is_recorded;
}

#endif
