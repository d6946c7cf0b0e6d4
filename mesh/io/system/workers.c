/* workers.c: see workers.h. */
#include "mesh/io/system/workers.h"

#include <errno.h>
#include <poll.h>
#include <sched.h>
#include <semaphore.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <time.h>

#include "mesh/io/system/mutex.h"
#include "mesh/io/util/file_tree.h"

/* An election needs several writes in a row, so a spare thread stays for a moment. */
enum { STACK_BYTES = 1024 * 1024, SPARE_S = 3 };

struct workers {
    pthread_mutex_t lock;
    sem_t submitted; /* Unlike a condition variable, it never makes the owner wait for a worker. */
    int fd, ready, most;
    int n_threads, n_jobs; /* The jobs are those that wait or run. */
    bool is_urgent, is_closing;
    struct job *waiting, **waiting_end, *ended;
};

/* Returns NULL if this thread is no longer needed.  It must then leave the pool alone. */
static struct job *await_job(struct workers *w)
{
    for (;;) {
        struct timespec until;
        pthread_mutex_lock(&w->lock);
        bool is_spare = w->n_threads > w->ready;
        pthread_mutex_unlock(&w->lock);

        clock_gettime(CLOCK_MONOTONIC, &until);
        until.tv_sec += SPARE_S;
        int result =
            is_spare ? sem_clockwait(&w->submitted, CLOCK_MONOTONIC, &until) : sem_wait(&w->submitted);

        pthread_mutex_lock(&w->lock);
        struct job *job = result == 0 ? w->waiting : NULL;
        if (job != NULL) {
            w->waiting = job->next;
            if (w->waiting == NULL)
                w->waiting_end = &w->waiting;
        }

        bool leaves = job == NULL && (w->is_closing || (w->n_threads > w->ready && w->n_threads > w->n_jobs));
        w->n_threads -= leaves;
        if (leaves && w->is_closing)
            eventfd_write(w->fd, 1);
        pthread_mutex_unlock(&w->lock);
        if (job != NULL || leaves)
            return job;
    }
}

static void *run_jobs(void *arg)
{
    struct workers *w = arg;
    for (struct job *job = await_job(w); job != NULL; job = await_job(w)) {
        job->run(job->arg);
        pthread_mutex_lock(&w->lock);
        job->next = w->ended;
        w->ended = job;
        w->n_jobs--;
        pthread_mutex_unlock(&w->lock);
        eventfd_write(w->fd, 1);
    }
    return NULL;
}

/* SCHED_RESET_ON_FORK keeps a new thread from inheriting the priority. */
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

bool workers_start_thread(void *(*run)(void *), void *arg, bool is_urgent)
{
    pthread_attr_t attr;
    pthread_t thread;
    pthread_attr_init(&attr);
    pthread_attr_setstacksize(&attr, STACK_BYTES);
    pthread_attr_setdetachstate(&attr, PTHREAD_CREATE_DETACHED);
    if (is_urgent)
        lend_priority(&attr);
    int error = pthread_create(&thread, &attr, run, arg);
    pthread_attr_destroy(&attr);
    errno = error;
    return error == 0;
}

bool workers_start_joinable(pthread_t *thread, void *(*run)(void *), void *arg, size_t stack_bytes)
{
    pthread_attr_t attr;
    pthread_attr_init(&attr);
    if (stack_bytes > 0)
        pthread_attr_setstacksize(&attr, stack_bytes);
    int error = pthread_create(thread, &attr, run, arg);
    pthread_attr_destroy(&attr);
    errno = error;
    return error == 0;
}

bool workers_start_without_signals(void *(*run)(void *), void *arg, size_t stack_bytes)
{
    pthread_t thread;
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    bool has_started = workers_start_joinable(&thread, run, arg, stack_bytes);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (has_started)
        pthread_detach(thread);
    return has_started;
}

static bool add_thread(struct workers *w)
{
    pthread_mutex_lock(&w->lock);
    bool has_started = workers_start_thread(run_jobs, w, w->is_urgent);
    w->n_threads += has_started;
    pthread_mutex_unlock(&w->lock);
    return has_started;
}

struct workers *workers_open(int ready, int most, bool is_urgent)
{
    struct workers *w = malloc(sizeof *w);
    if (w == NULL)
        return NULL;
    *w = (struct workers){.ready = ready, .most = most, .is_urgent = is_urgent, .waiting_end = &w->waiting};
    mutex_init_inheriting(&w->lock);
    sem_init(&w->submitted, 0, 0);
    w->fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    bool good = w->fd >= 0;
    for (int i = 0; good && i < ready; i++)
        good = add_thread(w);
    int error = errno;
    if (!good)
        workers_close(&w);
    errno = error;
    return w;
}

void workers_close(struct workers **pool)
{
    struct workers *w = *pool;
    eventfd_t count = 0;
    if (w == NULL)
        return;

    /* Each thread is woken once, and reports through the descriptor that it leaves. */
    pthread_mutex_lock(&w->lock);
    w->is_closing = true;
    for (int i = 0; i < w->n_threads; i++)
        sem_post(&w->submitted);
    while (w->n_threads > 0) {
        pthread_mutex_unlock(&w->lock);
        poll(&(struct pollfd){.fd = w->fd, .events = POLLIN}, 1, -1);
        eventfd_read(w->fd, &count);
        pthread_mutex_lock(&w->lock);
    }
    pthread_mutex_unlock(&w->lock);

    file_close(w->fd);
    sem_destroy(&w->submitted);
    pthread_mutex_destroy(&w->lock);
    free(w);
    *pool = NULL;
}

int workers_get_fd(const struct workers *pool)
{
    return pool->fd;
}

void workers_submit(struct workers *pool, struct job *job, job_function *run, void *arg)
{
    *job = (struct job){.run = run, .arg = arg, .mark = job->mark, .is_busy = true};
    pthread_mutex_lock(&pool->lock);
    *pool->waiting_end = job;
    pool->waiting_end = &job->next;
    pool->n_jobs++;
    bool lacks_thread = pool->n_jobs > pool->n_threads && pool->n_threads < pool->most;
    pthread_mutex_unlock(&pool->lock);
    sem_post(&pool->submitted);
    if (lacks_thread)
        add_thread(pool); /* If that fails, the job waits for one of the other threads. */
}

struct job *workers_collect(struct workers *pool)
{
    eventfd_t count = 0;
    eventfd_read(pool->fd, &count);
    pthread_mutex_lock(&pool->lock);
    struct job *job = pool->ended;
    if (job != NULL) {
        pool->ended = job->next;
        job->is_collected = true;
    }
    pthread_mutex_unlock(&pool->lock);
    return job;
}

bool job_finish(struct job *job)
{
    if (!job->is_collected)
        return false;
    job->is_busy = job->is_collected = false;
    return true;
}
