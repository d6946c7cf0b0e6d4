/* workers.h: threads that wait for the disk in place of the event loop.
 *
 * One thread owns a pool: it submits the jobs, and collects them when the pool's descriptor becomes readable.  Between
 * the two, whatever a job uses belongs to the worker.  The pool keeps a few threads ready, and has more only while
 * they are all busy. */
#ifndef PGMESH_MESH_IO_SYSTEM_WORKERS_H
#define PGMESH_MESH_IO_SYSTEM_WORKERS_H

#include <pthread.h>
#include <stddef.h>

typedef void job_function(void *arg);
struct job {
    struct job *next;
    job_function *run;
    void *arg;
    int mark;     /* The owner uses this to find out whose job it has collected. */
    bool is_busy; /* It was submitted, and job_finish() has not yet returned true. */
    bool is_collected;
};

struct workers;
/* The threads of an urgent pool have the caller's real-time priority.  Returns NULL, with errno, on failure. */
struct workers *workers_open(int ready, int most, bool is_urgent);
/* Waits for the threads, so no job may be running. */
void workers_close(struct workers **pool);
int workers_get_fd(const struct workers *pool);

/* The job must not be busy. */
void workers_submit(struct workers *pool, struct job *job, job_function *run, void *arg);
/* Returns a job that has ended, or NULL.  Call it until it returns NULL. */
struct job *workers_collect(struct workers *pool);
/* Returns true once for each job that was collected.  The job can then be submitted again. */
bool job_finish(struct job *job);

/* Starts a detached thread with a small stack. */
bool workers_start_thread(void *(*run)(void *), void *arg, bool is_urgent);
/* Starts a thread that the caller joins.  A stack size of 0 means the default.  Sets errno on failure. */
bool workers_start_joinable(pthread_t *thread, void *(*run)(void *), void *arg, size_t stack_bytes);
/* Starts a detached thread that blocks all signals, so that they reach the event loop. */
bool workers_start_without_signals(void *(*run)(void *), void *arg, size_t stack_bytes);

#endif
