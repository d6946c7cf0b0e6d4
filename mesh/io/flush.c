/* flush.c: see flush.h. */
#include "mesh/io/flush.h"

#include <pthread.h>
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

struct flush *flush_begin(struct store *store, const uint8_t *bytes, size_t n, int tell_fd, int mark)
{
    pthread_attr_t attr;
    struct flush *f = malloc(sizeof *f);
    if (f == NULL)
        return NULL;
    *f = (struct flush){.store = store, .bytes = bytes, .n = n, .tell_fd = tell_fd, .mark = mark};
    pthread_attr_init(&attr);
    pthread_attr_setstacksize(&attr, STACK_SIZE);
    bool runs = pthread_create(&f->thread, &attr, save_store, f) == 0;
    pthread_attr_destroy(&attr);
    if (runs)
        return f;
    free(f);
    return NULL;
}

bool flush_is_over(const struct flush *f)
{
    return atomic_load(&f->over);
}

bool flush_end(struct flush **flush, struct problem *err)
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
