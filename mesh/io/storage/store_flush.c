/* store_flush.c: see store_flush.h. */
#define _GNU_SOURCE
#include "mesh/io/storage/store_flush.h"

#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <unistd.h>

enum { STACK_SIZE = 256 * 1024 }; /* there may be one for each cluster */

struct flush {
    pthread_t thread;
    struct store *store;
    const uint8_t *bytes;
    size_t n;
    int tell_fd, mark;
    atomic_bool over;
    bool saved;
    struct problem problem;
};

static void *save_store(void *arg)
{
    struct flush *f = arg;
    f->saved = store_save(f->store, f->bytes, f->n, &f->problem);
    atomic_store(&f->over, true);
    /* The smallest pipe has room for 1,024 marks, and its reader outlives us. */
    if (write(f->tell_fd, &f->mark, sizeof f->mark) != sizeof f->mark)
        abort();
    return NULL;
}

/* The caller waits for this thread in the end, so it must not rank lower; and SCHED_RESET_ON_FORK hands no priority down. */
static void lend_priority(pthread_attr_t *attr)
{
    struct sched_param ours;
    int policy = sched_getscheduler(0) & ~SCHED_RESET_ON_FORK;
    if (policy != SCHED_RR || sched_getparam(0, &ours) != 0)
        return;
    pthread_attr_setinheritsched(attr, PTHREAD_EXPLICIT_SCHED);
    pthread_attr_setschedpolicy(attr, policy);
    pthread_attr_setschedparam(attr, &ours);
}

struct flush *store_flush_begin(struct store *store, const uint8_t *bytes, size_t n, int tell_fd, int mark)
{
    pthread_attr_t attr;
    struct flush *f = malloc(sizeof *f);
    if (f == NULL)
        return NULL;
    *f = (struct flush){.store = store, .bytes = bytes, .n = n, .tell_fd = tell_fd, .mark = mark};
    pthread_attr_init(&attr);
    pthread_attr_setstacksize(&attr, STACK_SIZE);
    lend_priority(&attr);
    bool runs = pthread_create(&f->thread, &attr, save_store, f) == 0;
    pthread_attr_destroy(&attr);
    if (runs)
        return f;
    free(f);
    return NULL;
}

bool store_flush_is_over(const struct flush *f)
{
    return atomic_load(&f->over);
}

bool store_flush_end(struct flush **flush, struct problem *err)
{
    struct flush *f = *flush;
    pthread_join(f->thread, NULL);
    bool saved = f->saved;
    if (!saved)
        *err = f->problem;
    free(f);
    *flush = NULL;
    return saved;
}
