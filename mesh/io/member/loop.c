/* loop.c: waiting, and the order of a turn. */
#include "mesh/io/member/loop.h"

#include "mesh/core/state/core_state.h"
#include "mesh/io/system/mutex.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/system/log.h"
#include "mesh/io/member/loop_state.h"
#include "mesh/io/system/process.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

enum { WAIT_MAX_MS = 1000, RETRY_MS = 10000, WINDOW_MS = 10000 };
/* At a stop: how long the members go on while the disk is busy, how long the last heartbeat may take to leave, and how long the disk
 * has after that. */
enum { STOP_SERVE_MS = 1000, LINGER_MS = 100, STOP_WAIT_MS = 500 };
enum { CHORES_READY = 1, CHORES_MOST = 16 };
/* What a descriptor in the set belongs to: of the loop itself, or two for each cluster. */
enum { KEY_HUB, KEY_WAKE, KEY_WRITERS, KEY_CHORES, KEY_STATIONS, EVENTS_PER_TURN = 512 };

/* ---- opening and closing --------------------------------------------------------------------------------------------- */

static void speak_for(const struct loop *l, const struct station *s)
{
    if (l->n > 1)
        log_as(s->folder->cluster.name, s->folder->config.member);
}

static bool watch(struct loop *l, int fd, uint32_t key)
{
    struct epoll_event e = {.events = EPOLLIN, .data.u32 = key};
    return fd >= 0 && epoll_ctl(l->epoll, EPOLL_CTL_ADD, fd, &e) == 0;
}

/* ZeroMQ closes its descriptor some time after the socket; the control socket's leaves the set by being closed. */
static void finish(struct loop *l, struct station *s)
{
    if (s->transport)
        epoll_ctl(l->epoll, EPOLL_CTL_DEL, transport_fd(s->transport), NULL);
    station_close_queries(s);
    station_stop(s);
}

/* These sockets are edge-triggered: questions that a turn leaves over wait for the next one, and cause none. */
static void watch_queries(struct loop *l, int i)
{
    int sockets[ADDRESSES_MAX];
    struct epoll_event e = {.events = EPOLLIN | EPOLLET, .data.u32 = (uint32_t)(KEY_STATIONS + 2 * i)};
    for (int k = station_open_queries(&l->stations[i], sockets) - 1; k >= 0; k--)
        epoll_ctl(l->epoll, EPOLL_CTL_ADD, sockets[k], &e);
}

static bool begin(struct loop *l, int i, struct problem *err)
{
    struct station *s = &l->stations[i];
    if (!station_start(s, err))
        return false;
    watch_queries(l, i);
    timer_heap_set(&l->agenda, i, instant_min(clock_now(), station_wake(s)));
    if (watch(l, transport_fd(s->transport), (uint32_t)(KEY_STATIONS + 2 * i)) &&
        watch(l, control_fd(s->control), (uint32_t)(KEY_STATIONS + 2 * i + 1)))
        return true;
    problem_fact(err, "could not watch the sockets of cluster \"%s\": %s", s->folder->cluster.name,
                 strerror(errno));
    finish(l, s);
    station_close_files(s);
    return false;
}

static void notify(struct loop *l, instant now)
{
    if (l->notify_ms != 0 && station_is_due(&l->notified, l->notify_ms, now))
        process_notify("WATCHDOG=1");
}

/* The other clusters are served meanwhile. */
static void retry_later(struct loop *l, int i, const struct problem *problem)
{
    log_problem(LOG_LEVEL_ERROR, "restart-failed", problem);
    timer_heap_set(&l->agenda, i, instant_add(clock_now(), span_ms(RETRY_MS)));
}

static bool open_stations(struct loop *l, const struct loop_options *o, struct problem *err)
{
    for (l->n = 0; l->n < o->n; l->n++) {
        struct station *s = &l->stations[l->n];
        s->loop = l;
        s->folder = o->folders[l->n];
        s->hand = o->hands[l->n];
        notify(l, clock_now()); /* hundreds take seconds, and systemd watches through a reload */
        log_as(s->folder->cluster.name, s->folder->config.member);
        if (begin(l, l->n, err))
            continue;
        if (o->n == 1)
            return false;
        retry_later(l, l->n, err);
    }
    l->left = l->n;
    return true;
}

struct loop *loop_open(const struct loop_options *o, struct problem *err)
{
    struct loop *l = calloc(1, sizeof *l);
    const char *watchdog = getenv("WATCHDOG_USEC");
    if (l == NULL || o->n < 1 || o->n > LOOP_CLUSTERS_MAX) {
        free(l);
        problem_fact(err, "a process must serve between 1 and %d clusters", LOOP_CLUSTERS_MAX);
        return NULL;
    }
    mutex_init_inheriting(&l->lock);
    l->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    l->writers = workers_open(1, o->n, true);
    l->chores = workers_open(CHORES_READY, CHORES_MOST, false);
    l->effects = malloc(sizeof *l->effects);
    l->stations = calloc((size_t)o->n, sizeof *l->stations);
    l->called = calloc((size_t)o->n, sizeof *l->called);
    l->hub = transport_hub_open(o->n, o->realtime, err);
    l->epoll = epoll_create1(EPOLL_CLOEXEC);
    l->hub_more = true;
    l->window = clock_now();
    l->notify_ms = watchdog ? atoll(watchdog) / 1000 / 3 : 0;
    if (!timer_heap_open(&l->agenda, o->n) || l->wake_fd < 0 || l->effects == NULL || l->stations == NULL ||
        l->called == NULL || l->writers == NULL || l->chores == NULL)
        problem_fact(err, "could not start: %s", strerror(errno));
    else if (l->hub && (!watch(l, transport_hub_fd(l->hub), KEY_HUB) || !watch(l, l->wake_fd, KEY_WAKE) ||
                        !watch(l, workers_get_fd(l->writers), KEY_WRITERS) ||
                        !watch(l, workers_get_fd(l->chores), KEY_CHORES)))
        problem_fact(err, "could not start: %s", strerror(errno));
    else if (l->hub && open_stations(l, o, err))
        return l;
    loop_close(&l);
    return NULL;
}

void loop_close(struct loop **at)
{
    struct loop *l = *at;
    if (l == NULL)
        return;
    bool is_idle = true;
    for (int i = 0; i < l->n; i++) {
        speak_for(l, &l->stations[i]);
        finish(l, &l->stations[i]);
        disk_tester_close(&l->stations[i].state_disk.tester);
        disk_tester_close(&l->stations[i].log_disk.tester);
        is_idle = station_close_files(&l->stations[i]) && is_idle;
    }
    transport_hub_close(&l->hub);
    *at = NULL;
    if (!is_idle)
        return; /* A worker hangs on the disk, and needs the memory and the lock until the process ends. */
    workers_close(&l->writers);
    workers_close(&l->chores);
    file_close(l->wake_fd);
    file_close(l->epoll);
    pthread_mutex_destroy(&l->lock);
    timer_heap_close(&l->agenda);
    free(l->called);
    free(l->stations);
    free(l->effects);
    free(l);
}

/* ---- from other threads ----------------------------------------------------------------------------------------------- */

void loop_wake(struct loop *l)
{
    int kept = errno;
    eventfd_write(l->wake_fd, 1); /* If it is full, the loop is awake already. */
    errno = kept;
}

void loop_post_sample(struct loop *l, int cluster, const struct pg_sample *sample)
{
    pthread_mutex_lock(&l->lock);
    l->stations[cluster].sample = *sample;
    l->stations[cluster].posted = true;
    pthread_mutex_unlock(&l->lock);
    loop_wake(l);
}

bool loop_depart(struct loop *l)
{
    atomic_store(&l->departing, true);
    loop_wake(l);
    return atomic_load(&l->may_depart);
}

void loop_note_refused_reload(struct loop *l)
{
    atomic_store(&l->reload_refused, true);
}

void loop_stop(struct loop *l)
{
    atomic_store(&l->stop, true);
    loop_wake(l);
}

void loop_stop_for_reload(struct loop *l)
{
    atomic_store(&l->reloads, true);
    loop_stop(l);
}

/* ---- a turn -------------------------------------------------------------------------------------------------------------- */

/* How long nothing is due; at most a second. */
static span until_due(const struct loop *l, instant now)
{
    instant first = timer_heap_first(&l->agenda);
    int64_t most = span_ms(WAIT_MAX_MS).ns,
            left = instant_is_never(first) ? most : -instant_elapsed_most(now, first).ns;
    return l->hub_more || left < 0 ? (span){0} : (span){left < most ? left : most};
}

/* This turn is for that one, too. */
static void call(struct loop *l, int i)
{
    if (!l->stations[i].called)
        l->called[l->n_called++] = i;
    l->stations[i].called = true;
}

static void call_for_jobs(struct loop *l, struct workers *pool)
{
    for (const struct job *job; (job = workers_collect(pool)) != NULL;)
        call(l, job->mark);
}

/* epoll_wait() counts in milliseconds, ppoll() does not.  Calls whose descriptors are ready, and all when something was posted. */
static void await(struct loop *l, span wait)
{
    struct pollfd all = {.fd = l->epoll, .events = POLLIN};
    struct epoll_event events[EVENTS_PER_TURN];
    struct timespec time = {wait.ns / 1000000000, wait.ns % 1000000000};
    uint64_t count;
    int n = ppoll(&all, 1, &time, NULL) > 0 ? epoll_wait(l->epoll, events, EVENTS_PER_TURN, 0) : 0;
    for (int i = 0; i < n; i++) {
        uint32_t key = events[i].data.u32;
        int station = (int)(key - KEY_STATIONS) / 2;
        if (key == KEY_HUB) {
            l->hub_more = true;
        } else if (key == KEY_WRITERS || key == KEY_CHORES) {
            call_for_jobs(l, key == KEY_WRITERS ? l->writers : l->chores);
        } else if (key == KEY_WAKE) {
            bool posted = read(l->wake_fd, &count, sizeof count) > 0;
            for (station = 0; posted && station < l->n; station++)
                if (l->stations[station].running) /* the agenda says when one that has failed is tried again */
                    call(l, station);
        } else {
            l->stations[station].asked = l->stations[station].asked || key % 2 != KEY_STATIONS % 2;
            call(l, station);
        }
    }
}

/* Own lateness, for status; no deadline is judged by it. */
static void measure(struct loop *l, instant wanted, instant now)
{
    int64_t late = span_to_us(instant_elapsed_least(now, wanted));
    if (instant_elapsed_least(now, l->window).ns > span_ms(WINDOW_MS).ns) {
        l->late_before_us = l->late_us;
        l->late_us = 0;
        l->window = now;
    }
    if (late > 0 && (uint64_t)late > l->late_us)
        l->late_us = (uint64_t)late;
}

static bool starts_again(const struct loop *l, const struct station *s)
{
    return l->n > 1 && s->end == LOOP_FAILED;
}

/* With several clusters, one that has failed starts anew a while after its files are closed. */
static void tend_closing(struct loop *l, int i)
{
    struct station *s = &l->stations[i];
    bool again = station_close_files(s) && starts_again(l, s);
    timer_heap_set(&l->agenda, i, again ? instant_add(clock_now(), span_ms(RETRY_MS)) : instant_never());
}

/* Closes what has halted. */
static void put_away(struct loop *l, int i)
{
    struct station *s = &l->stations[i];
    finish(l, s);
    tend_closing(l, i);
    if (starts_again(l, s))
        return;
    l->left--;
    l->end = s->end;
}

static void tend_departure(struct loop *l, struct station *s)
{
    if (s->core->departure.phase == DEPARTURE_NONE)
        station_take_event(s, &(struct event){.kind = EVENT_DEPARTURE, .now = clock_now()});
    atomic_store(&l->may_depart, s->core->departure.phase == DEPARTURE_READY);
}

/* Input first, and deadlines after that, of each cluster for itself.  One whose deadline has come is drained whatever its
 * descriptor says: ZeroMQ's announces changes only, and one that went unnoticed must cost a heartbeat, never a lease. */
static void serve(struct loop *l, int i)
{
    struct station *s = &l->stations[i];
    instant now = clock_now();
    bool control = s->asked || (!instant_is_never(s->control_wake) && instant_due_any(now, s->control_wake));
    s->called = s->asked = false;
    speak_for(l, s);
    if (s->is_closing) {
        tend_closing(l, i);
        return;
    }
    if (!s->running) {
        struct problem problem;
        if (!begin(l, i, &problem))
            retry_later(l, i, &problem);
        return;
    }
    station_resume(s);
    if (s->running)
        station_drain(s);
    if (s->running && atomic_load(&l->departing))
        tend_departure(l, s);
    if (s->running && atomic_load(&l->reload_refused) && !s->core->reload_refused)
        station_take_event(s, &(struct event){.kind = EVENT_RELOAD_REFUSED, .now = clock_now()});
    if (s->running)
        station_tick(s, clock_now());
    if (s->running && control)
        s->control_wake = control_serve(s->control, now);
    if (s->running)
        station_answer_queries(s, now);
    station_tend_files(s, clock_now());
    if (s->running)
        timer_heap_set(&l->agenda, i, s->more ? now : station_wake(s));
    else
        put_away(l, i);
}

static void run_turn(struct loop *l)
{
    instant before = clock_now();
    span wait = until_due(l, before);
    await(l, wait);
    instant now = clock_now();
    measure(l, instant_add(before, wait), now);
    if (l->hub_more)
        l->hub_more = transport_hub_serve(l->hub);
    for (int due; (due = timer_heap_take(&l->agenda, now)) >= 0;)
        call(l, due);
    for (int i = 0; i < l->n_called; i++)
        serve(l, l->called[i]);
    l->n_called = 0;
    notify(l, now);
}

/* ---- the end ------------------------------------------------------------------------------------------------------------- */

static bool is_busy(const struct loop *l)
{
    for (int i = 0; i < l->n; i++)
        if (station_is_busy(&l->stations[i]))
            return true;
    return false;
}

static void close_links(struct loop *l)
{
    for (struct station *s = l->stations; s < l->stations + l->n; s++) {
        speak_for(l, s);
        if (s->running && !atomic_load(&l->reloads))
            station_take_event(s, &(struct event){.kind = EVENT_FAREWELL, .now = clock_now()});
        if (s->transport)
            transport_linger(s->transport, LINGER_MS);
        s->running = false;
        effect_queue_clear(&s->waiting);
        transport_close(&s->transport);
    }
    transport_hub_close(&l->hub);
}

static void await_files(struct loop *l)
{
    struct pollfd pools[] = {{.fd = workers_get_fd(l->writers), .events = POLLIN},
                             {.fd = workers_get_fd(l->chores), .events = POLLIN}};
    instant until = instant_add(clock_now(), span_ms(STOP_WAIT_MS));
    for (;;) {
        while (workers_collect(l->writers) != NULL || workers_collect(l->chores) != NULL) {
        }
        for (struct station *s = l->stations; s < l->stations + l->n; s++) {
            speak_for(l, s);
            station_resume(s);
            station_tend_files(s, clock_now());
        }
        int64_t left_ms = -span_to_ms(instant_elapsed_most(clock_now(), until));
        if (!is_busy(l) || left_ms <= 0)
            return;
        poll(pools, 2, (int)left_ms);
    }
}

enum loop_end loop_run(struct loop *l)
{
    process_notify("READY=1");
    log_write_later();
    while (!atomic_load(&l->stop) && l->left > 0)
        run_turn(l);
    /* The lease is still renewed while the last writes finish, because a reload must not cost it. */
    instant until = instant_add(clock_now(), span_ms(STOP_SERVE_MS));
    loop_wake(l);
    while (l->left > 0 && is_busy(l) && !instant_due_any(clock_now(), until))
        run_turn(l);
    close_links(l);
    await_files(l);
    log_write_directly(STOP_WAIT_MS);
    return atomic_load(&l->stop) ? LOOP_STOPPED : l->end;
}
