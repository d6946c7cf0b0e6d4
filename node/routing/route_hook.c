#include "node/routing/route_hook.h"

#include <errno.h>
#include <jansson.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/io/system/log.h"
#include "mesh/io/system/workers.h"
#include "node/routing/hook_program.h"

enum { OUTPUT_SIZE = 4096, QUEUE_MAX = 32, STACK_BYTES = 256 * 1024 };

struct queued {
    enum route_hook_event event;
    char *json; /* one line, with its newline; from jansson's malloc */
};

struct route_hook {
    const struct folder *folder;
    void (*quiet)(void *arg);
    void *arg;
    struct file_writer *writer; /* NULL: events wait for no files */
    struct run_user user;
    char output[OUTPUT_SIZE]; /* the thread's own */
    pthread_t thread;
    pthread_cond_t news;
    pthread_mutex_t lock;
    bool closing; /* all below: under lock */
    bool running; /* queue[0] runs */
    int n;
    struct queued queue[QUEUE_MAX];
    int gates; /* gating events in the queue */
    unsigned dropped;
    struct routing last; /* as last told */
    struct hook_names names;
};

static const char *const event_names[] = {
    [HOOK_START] = "start",           [HOOK_PROMOTE] = "promote",
    [HOOK_DEMOTE] = "demote",         [HOOK_PRIMARY] = "primary",
    [HOOK_CONFIRMED] = "confirmed",   [HOOK_SWITCHOVER] = "switchover",
    [HOOK_PAUSED] = "paused",         [HOOK_SWITCHOVER_UNDONE] = "switchover_undone",
    [HOOK_RESUMED] = "resumed"};

static bool gating(enum route_hook_event e)
{
    return e == HOOK_START || e == HOOK_DEMOTE;
}

bool route_hook_check(const struct config *c, struct problem *err)
{
    struct run_user u = {0};
    return !c->hook[0] || (hook_program_user(c, &u, err) && hook_program_fit("hook", c->hook, &u, err));
}

/* ---- the thread ----------------------------------------------------------------------------------------------------------- */

static void run_one(struct route_hook *h, const struct queued *q)
{
    struct problem why = {0};
    const char *name = event_names[q->event], *args[] = {name, NULL};
    struct run r = {.program = h->folder->config.hook,
                    .args = args,
                    .input = q->json,
                    .timeout_ms = h->folder->config.hook_timeout_ms,
                    .output = {.at = h->output, .size = sizeof h->output}};
    if (!hook_program_fit("hook", r.program, &h->user, &why)) {
        log_problem(LOG_LEVEL_WARNING, "hook_failed", &why);
        return;
    }
    if (hook_program_run(&r, &h->user))
        log_event(LOG_LEVEL_INFO, "hook", "%s: done after %lld ms", name, (long long)r.took_ms);
    else if (r.timed_out)
        log_event(LOG_LEVEL_WARNING, "hook_failed", "%s: killed after %lld ms, because the hook exceeded "
                                                    "hook_timeout", name, (long long)r.took_ms);
    else
        log_event(LOG_LEVEL_WARNING, "hook_failed", "%s: the hook failed with exit status %d after %lld ms", name, r.status,
                  (long long)r.took_ms);
    hook_program_tell(&r.output);
}

/* Under the lock. */
static void remove_at(struct route_hook *h, int at)
{
    memmove(&h->queue[at], &h->queue[at + 1], (size_t)(--h->n - at) * sizeof h->queue[0]);
}

static void *run(void *arg)
{
    struct route_hook *h = arg;
    pthread_mutex_lock(&h->lock);
    const struct hook_names first = h->names;
    log_as(first.cluster, first.member);
    for (;;) {
        while (!h->n && !h->closing)
            pthread_cond_wait(&h->news, &h->lock);
        if (!h->n)
            break;
        struct queued q = h->queue[0];
        h->running = true;
        pthread_mutex_unlock(&h->lock);
        if (h->writer)
            file_writer_await(h->writer);
        run_one(h, &q);
        free(q.json);
        pthread_mutex_lock(&h->lock);
        h->running = false;
        remove_at(h, 0);
        h->gates -= gating(q.event);
        if (!gating(q.event) || h->gates || !h->quiet)
            continue;
        pthread_mutex_unlock(&h->lock);
        h->quiet(h->arg);
        pthread_mutex_lock(&h->lock);
    }
    pthread_mutex_unlock(&h->lock);
    return NULL;
}

struct route_hook *route_hook_open(const struct folder *f, void (*quiet)(void *arg), void *arg,
                                   struct problem *err)
{
    struct route_hook *h = calloc(1, sizeof *h);
    if (!h) {
        problem_fact(err, "out of memory");
        return NULL;
    }
    h->folder = f;
    h->quiet = quiet;
    h->arg = arg;
    pthread_mutex_init(&h->lock, NULL);
    pthread_cond_init(&h->news, NULL);
    if (!f->config.hook[0])
        return h;
    route_hook_members(h);
    bool ok = hook_program_user(&f->config, &h->user, err) &&
              (workers_start_joinable(&h->thread, run, h, STACK_BYTES) ||
               problem_fact(err, "could not start a thread: %s", strerror(errno)));
    if (!ok) {
        free(h);
        return NULL;
    }
    return h;
}

void route_hook_run_after(struct route_hook *h, struct file_writer *writer)
{
    h->writer = writer;
}

void route_hook_close(struct route_hook **hook)
{
    struct route_hook *h = *hook;
    *hook = NULL;
    if (!h)
        return;
    pthread_mutex_lock(&h->lock);
    h->closing = true;
    pthread_cond_signal(&h->news);
    pthread_mutex_unlock(&h->lock);
    if (h->folder->config.hook[0])
        pthread_join(h->thread, NULL);
    pthread_cond_destroy(&h->news);
    pthread_mutex_destroy(&h->lock);
    free(h);
}

void route_hook_members(struct route_hook *h)
{
    if (!h->folder->config.hook[0])
        return;
    pthread_mutex_lock(&h->lock);
    hook_program_copy_names(&h->names, h->folder);
    pthread_mutex_unlock(&h->lock);
}

bool route_hook_gated(struct route_hook *h)
{
    pthread_mutex_lock(&h->lock);
    bool gated = h->gates > 0;
    pthread_mutex_unlock(&h->lock);
    return gated;
}

bool route_hook_busy(struct route_hook *h)
{
    pthread_mutex_lock(&h->lock);
    bool busy = h->n > 0;
    pthread_mutex_unlock(&h->lock);
    return busy;
}

/* ---- events --------------------------------------------------------------------------------------------------------------- */

/* Under the lock: an event that is not run. */
static void drop(struct route_hook *h, enum route_hook_event e, const char *why)
{
    log_event(LOG_LEVEL_WARNING, "hook_failed", "%s: hook skipped (%u so far): %s", event_names[e],
              ++h->dropped, why);
}

/* Under the lock: PostgreSQL waits for this one, so it goes before all that only tell.  A promotion that was not told of
 * yet is over: told of later it would undo what the gate is for. */
static int gate_place(struct route_hook *h)
{
    int at = h->running;
    while (at < h->n && gating(h->queue[at].event))
        at++;
    for (int i = at; i < h->n; i++) {
        bool over = h->queue[i].event == HOOK_PROMOTE;
        if (!over && (h->n < QUEUE_MAX || i < h->n - 1))
            continue;
        drop(h, h->queue[i].event,
             over ? "the event became obsolete while it was queued"
                  : "PostgreSQL is waiting for another hook");
        free(h->queue[i].json);
        remove_at(h, i--);
    }
    return at;
}

/* Under the lock; takes the reference. */
static void enqueue(struct route_hook *h, enum route_hook_event e, json_t *json)
{
    char *line = hook_program_line(json);
    int at = gating(e) ? gate_place(h) : h->n;
    if (!line || h->n == QUEUE_MAX || h->closing) {
        free(line);
        drop(h, e, h->closing ? "the agent is stopping" : "too many events are queued");
        return;
    }
    memmove(&h->queue[at + 1], &h->queue[at], (size_t)(h->n++ - at) * sizeof h->queue[0]);
    h->queue[at] = (struct queued){.event = e, .json = line};
    h->gates += gating(e);
    pthread_cond_signal(&h->news);
}

void route_hook_self(struct route_hook *h, enum route_hook_event e, uint64_t term)
{
    if (!h->folder->config.hook[0])
        return;
    pthread_mutex_lock(&h->lock);
    enqueue(h, e, hook_program_event(&h->names, event_names[e], term));
    pthread_mutex_unlock(&h->lock);
}

/* Under the lock. */
static void say(struct route_hook *h, enum route_hook_event e, const struct routing *now, const char *key,
                json_t *value)
{
    json_t *json = hook_program_event(&h->names, event_names[e], now->term);
    json_object_set_new(json, "primary", hook_program_member(&h->names, now->primary));
    if (key)
        json_object_set_new(json, key, value);
    enqueue(h, e, json);
}

void route_hook_confirmed(struct route_hook *h, uint64_t term, uint32_t outage_ms)
{
    if (!h->folder->config.hook[0])
        return;
    pthread_mutex_lock(&h->lock);
    if (h->last.term == term)
        say(h, HOOK_CONFIRMED, &h->last, "outage_ms",
            outage_ms == EVIDENCE_NEVER ? json_null() : json_integer(outage_ms));
    pthread_mutex_unlock(&h->lock);
}

void route_hook_route(struct route_hook *h, const struct routing *now)
{
    if (!h->folder->config.hook[0])
        return;
    route_hook_members(h);
    pthread_mutex_lock(&h->lock);
    struct routing last = h->last;
    h->last = *now;
    if (now->term != last.term)
        say(h, HOOK_PRIMARY, now, "former", hook_program_member(&h->names, last.primary));
    else if (now->successor != last.successor)
        say(h, now->successor ? HOOK_SWITCHOVER : HOOK_SWITCHOVER_UNDONE, now, "successor",
            hook_program_member(&h->names, now->successor ? now->successor : last.successor));
    if (now->paused != last.paused)
        say(h, now->paused ? HOOK_PAUSED : HOOK_RESUMED, now, NULL, NULL);
    pthread_mutex_unlock(&h->lock);
}
