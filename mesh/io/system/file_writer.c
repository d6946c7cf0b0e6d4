/* file_writer.c: see file_writer.h. */
#include "mesh/io/system/file_writer.h"

#include "mesh/io/system/log.h"
#include "mesh/io/system/workers.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { RETRY_S = 1, STACK_BYTES = 256 * 1024, LOG_NAME_SIZE = 64 };

struct snapshot {
    unsigned long long number;
    size_t size;
    max_align_t bytes[];
};

struct file_writer {
    file_writer_function *write;
    void *arg;
    char cluster[LOG_NAME_SIZE], member[LOG_NAME_SIZE];

    pthread_mutex_t lock; /* It protects the rest, and is never held during a write. */
    pthread_cond_t changed;
    struct snapshot *waiting;
    unsigned long long submitted, tried; /* These are numbers of snapshots. */
    bool has_thread, is_closing;
};

/* The caller holds the lock.  A snapshot that could not be written waits again, unless there is a later one. */
static void write_snapshot(struct file_writer *w)
{
    struct snapshot *s = w->waiting;
    w->waiting = NULL;

    pthread_mutex_unlock(&w->lock);
    bool is_written = w->write(w->arg, s->bytes, s->size);
    pthread_mutex_lock(&w->lock);

    w->tried = s->number;
    if (is_written || w->waiting != NULL)
        free(s);
    else
        w->waiting = s;
    pthread_cond_broadcast(&w->changed);
}

/* The caller holds the lock.  Returns false if the thread is no longer needed. */
static bool await_work(struct file_writer *w)
{
    struct timespec retry_at;
    clock_gettime(CLOCK_MONOTONIC, &retry_at);
    retry_at.tv_sec += RETRY_S;

    while (w->tried == w->submitted) {
        if (w->waiting == NULL || w->is_closing)
            return false;
        if (pthread_cond_clockwait(&w->changed, &w->lock, CLOCK_MONOTONIC, &retry_at) != 0)
            break;
    }
    return true;
}

static void *run_thread(void *arg)
{
    struct file_writer *w = arg;
    log_as(w->cluster, w->member);

    pthread_mutex_lock(&w->lock);
    while (await_work(w))
        write_snapshot(w);
    w->has_thread = false;
    pthread_cond_broadcast(&w->changed);
    pthread_mutex_unlock(&w->lock);
    return NULL;
}

struct file_writer *file_writer_open(file_writer_function *write, void *arg, const char *cluster,
                                     const char *member)
{
    struct file_writer *w = calloc(1, sizeof *w);
    if (w == NULL)
        return NULL;

    w->write = write;
    w->arg = arg;
    snprintf(w->cluster, sizeof w->cluster, "%s", cluster);
    snprintf(w->member, sizeof w->member, "%s", member);
    pthread_mutex_init(&w->lock, NULL);
    pthread_cond_init(&w->changed, NULL);
    return w;
}

void file_writer_close(struct file_writer **writer)
{
    struct file_writer *w = *writer;
    *writer = NULL;
    if (w == NULL)
        return;

    pthread_mutex_lock(&w->lock);
    w->is_closing = true;
    pthread_cond_broadcast(&w->changed);
    while (w->has_thread)
        pthread_cond_wait(&w->changed, &w->lock);
    pthread_mutex_unlock(&w->lock);

    pthread_cond_destroy(&w->changed);
    pthread_mutex_destroy(&w->lock);
    free(w->waiting);
    free(w);
}

void file_writer_submit(struct file_writer *w, const void *snapshot, size_t size)
{
    /* A restart fetches the state again, whereas a file that silently stays old could mislead for ever. */
    struct snapshot *s = malloc(sizeof *s + size);
    assert(s != NULL);
    s->size = size;
    memcpy(s->bytes, snapshot, size);

    pthread_mutex_lock(&w->lock);
    s->number = ++w->submitted;
    free(w->waiting);
    w->waiting = s;
    pthread_cond_broadcast(&w->changed);

    /* Without a thread, it is better to wait for the disk than not to write. */
    if (!w->has_thread)
        w->has_thread = workers_start_without_signals(run_thread, w, STACK_BYTES);
    if (!w->has_thread)
        write_snapshot(w);
    pthread_mutex_unlock(&w->lock);
}

bool file_writer_is_busy(struct file_writer *w)
{
    pthread_mutex_lock(&w->lock);
    bool is_busy = w->tried < w->submitted;
    pthread_mutex_unlock(&w->lock);
    return is_busy;
}

void file_writer_await(struct file_writer *w)
{
    pthread_mutex_lock(&w->lock);
    unsigned long long latest = w->submitted;
    while (w->tried < latest)
        pthread_cond_wait(&w->changed, &w->lock);
    pthread_mutex_unlock(&w->lock);
}
