#include "node/routing/observer.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/random.h>
#include <unistd.h>

#include "mesh/io/util/clock.h"
#include "mesh/io/system/log.h"
#include "node/connect/port_test.h"
#include "node/routing/local_port.h"
#include "node/routing/pg_observer.h"
#include "node/routing/route_file.h"
#include "node/routing/route_pgbouncer.h"

enum {
    PRIMARY_EVERY_MS = 200, /* as often as a calm member tells the others */
    UNCONFIRMED_EVERY_MS = 100,
    OTHERS_EVERY_MS = 10000,
    ASK_MS = 500,    /* for each reply of a server */
    LOGIN_MS = 5000, /* for all round trips of a login.  Only the primary gets it, because it must be asked on time. */
    WRITE_MS = 3000,
    VOUCH_MS = 2000 /* the local port relies for so long on an answer of the primary */
};

struct observer {
    struct observer_setup setup;
    member_id self;
    struct route_pgbouncer *pooler; /* NULL: none is configured */
    struct local_port *port;        /* NULL: none is configured */
    pthread_t thread;
    bool running;
    int wake;
    _Atomic bool closing;
    pthread_mutex_t lock;
    struct routing route; /* this and the next four: under lock */
    uint64_t answered_term;
    instant answered;
    bool unwritten; /* no write has been committed in answered_term */
    enum pooler_state pooler_state;
    bool doubted; /* under lock: the primary did not answer our last question */
    long long vouched_until; /* under lock; as in struct local_port_route */
    struct connect_failures connect_failures; /* under lock */
    /* the thread's own */
    struct port_test tests[MEMBERS_MAX];
    struct port_test_series series[MEMBERS_MAX];
    void *conn[MEMBERS_MAX];
    struct route_file_state files;
    uint64_t confirmed; /* the term in which a write went through */
    uint32_t timeline;  /* the timeline of that write */
    instant writable;   /* when the primary of that term last answered */
    uint64_t tried;     /* the term in which writes are tried, since `trying` */
    instant trying;
};

/* From any thread. */
static void post(struct observer *o)
{
    struct pg_sample s = {.phase = PG_NONE, .upstream_age_ms = EVIDENCE_NEVER, .sql_age_ms = EVIDENCE_NEVER};
    pthread_mutex_lock(&o->lock);
    if (o->answered_term) {
        int64_t age = span_to_ms(instant_elapsed_most(clock_now(), o->answered));
        s.sql_term = o->answered_term;
        s.sql_unwritten = o->unwritten;
        s.sql_age_ms = age < 3600000 ? (uint32_t)age : EVIDENCE_NEVER;
    }
    s.connect_failures = o->connect_failures;
    s.pooler = local_port_pooler_state(o->port, o->pooler_state);
    struct port_report r = local_port_report(o->port);
    snprintf(s.old_version, sizeof s.old_version, "%.15s", r.version[0] != '\0' ? r.version : r.confirms ? "0.3" : "0.2");
    if (r.kind == 0 || strverscmp(s.old_version, PGMESH_VERSION) >= 0)
        s.old_version[0] = '\0';
    o->setup.post(o->setup.post_arg, &s);
    pthread_mutex_unlock(&o->lock);
}

static void on_port_changed(void *arg)
{
    post(arg);
}

/* The caller holds the lock, so that routes reach the port in order. */
static void update_port(const struct observer *o)
{
    struct local_port_route route = {
        .routing = o->route, .doubted = o->doubted, .vouched_until = o->vouched_until, .fresh_until = o->vouched_until};
    route_pgbouncer_delay_drain(o->pooler, &route.routing);
    local_port_set_route(o->port, &route);
}

static void on_pooler(void *arg, enum pooler_state state)
{
    struct observer *o = arg;
    pthread_mutex_lock(&o->lock);
    o->pooler_state = state;
    if (o->route.successor != MEMBER_NONE && !atomic_load(&o->closing))
        update_port(o);
    pthread_mutex_unlock(&o->lock);
    post(o);
}

static void vouch_for_primary(struct observer *o, uint64_t term, long long asked_ms)
{
    pthread_mutex_lock(&o->lock);
    if (term == o->route.term && o->vouched_until < asked_ms + VOUCH_MS * 3 / 4) {
        o->vouched_until = asked_ms + VOUCH_MS;
        update_port(o);
    }
    pthread_mutex_unlock(&o->lock);
}

static void set_doubted(struct observer *o, bool doubted)
{
    pthread_mutex_lock(&o->lock);
    if (o->doubted != doubted) {
        o->doubted = doubted;
        update_port(o);
    }
    pthread_mutex_unlock(&o->lock);
}

/* The first write of a term: only now does this host's applications' outage end.  What the primary of the former term
 * answered last began it. */
static void confirm(struct observer *o, const struct hand_member *m, uint64_t term)
{
    int64_t ms = o->confirmed && o->confirmed < term ? span_to_ms(instant_elapsed_least(clock_now(), o->writable)) : -1;
    o->confirmed = term;
    if (ms < 0)
        log_event(LOG_LEVEL_INFO, "write_confirmed", "%s accepts writes in term %llu", m->name,
                  (unsigned long long)term);
    else
        log_event(LOG_LEVEL_INFO, "write_confirmed",
                  "%s accepts writes in term %llu, %lld ms after the last successful probe", m->name,
                  (unsigned long long)term, (long long)ms);
    o->setup.confirmed(o->setup.post_arg, term, ms < 0 ? EVIDENCE_NEVER : (uint32_t)ms);
}

/* A term counts as answered once a write went through.  If none does, an answer alone is evidence too, after a while:
 * the mesh must know that this server is reached.
 *
 * After a restore, an upgrade or a new election, the same server can answer long before it accepts writes.  The route
 * still has the former term then, so only the timeline shows that the answer does not belong to that term. */
static bool counts(struct observer *o, const struct hand_member *m, enum pg_observer_answer a, uint64_t term,
                   uint32_t timeline)
{
    instant now = clock_now();
    if (o->confirmed == term && timeline != o->timeline)
        return false;
    if (a == PG_OBSERVER_WRITTEN) {
        o->timeline = timeline;
        confirm(o, m, term);
        return true;
    }
    if (o->tried != term) {
        o->tried = term;
        o->trying = now;
    }
    return a == PG_OBSERVER_PRIMARY &&
           (o->confirmed == term || instant_elapsed_least(now, o->trying).ns > span_ms(WRITE_MS).ns);
}

static void ask(struct observer *o, int i, const struct routing *route)
{
    const struct hand_member *m = &o->setup.members[i];
    bool primary = m->id == route->primary;
    instant asked = clock_now(); /* an answer proves life since the question at least */
    struct pg_observer_question q = {.config = o->setup.config,
                                     .self = o->self,
                                     .to = m,
                                     .write = primary && o->confirmed != route->term,
                                     .wait = {.end = instant_add(asked, span_ms(primary ? LOGIN_MS : ASK_MS)),
                                              .wake = o->wake,
                                              .step_ms = ASK_MS}};
    if (getrandom(&q.nonce, sizeof q.nonce, 0) != sizeof q.nonce)
        return;
    long long asked_ms = clock_ms();
    uint32_t timeline;
    enum pg_observer_answer a = pg_observer_ask(&o->conn[i], &q, &timeline);
    if (primary && (a == PG_OBSERVER_PRIMARY || a == PG_OBSERVER_WRITTEN))
        vouch_for_primary(o, route->term, asked_ms);
    if (primary)
        set_doubted(o, a == PG_OBSERVER_SILENT);
    if (!primary) { /* the session is kept: a login costs both ends far more than a question */
        if (a == PG_OBSERVER_PRIMARY && route->primary != MEMBER_NONE)
            log_event(LOG_LEVEL_WARNING, "second_primary", "%s reports that it is a primary, although "
                                                           "another server is the cluster's primary",
                      m->name);
    } else if (counts(o, m, a, route->term, timeline)) {
        pthread_mutex_lock(&o->lock);
        o->answered = asked;
        o->answered_term = route->term;
        o->unwritten = o->confirmed != route->term;
        pthread_mutex_unlock(&o->lock);
        if (o->confirmed == route->term)
            o->writable = asked;
    }
}

/* A session that is kept open survives a change of the firewall, so only a new connection shows whether applications
 * could use this standby.  The test never waits, because the primary must be asked on time. */
static void test_standby(struct observer *o, int i)
{
    const struct hand_member *m = &o->setup.members[i];
    struct port_test *test = &o->tests[i];

    if (!instant_due_any(clock_now(), o->series[i].due))
        return;
    if (!test->is_pending)
        port_test_begin(test, m, &m->app);
    if (!port_test_poll(test, 0))
        return;

    pthread_mutex_lock(&o->lock);
    port_test_record(&o->series[i], &o->connect_failures, m->id, test->result, test->began);
    pthread_mutex_unlock(&o->lock);
}

static void *run(void *arg)
{
    struct observer *o = arg;
    instant others = instant_never();
    int turn = 0;
    while (!atomic_load(&o->closing)) {
        pthread_mutex_lock(&o->lock);
        struct routing route = o->route;
        pthread_mutex_unlock(&o->lock);
        member_id primary = route.primary;
        bool all = instant_due_any(clock_now(), others);
        route_file_update(&o->files, o->setup.config, o->setup.members, o->setup.n_members, &route);
        for (int i = 0; i < o->setup.n_members; i++) {
            const struct hand_member *m = &o->setup.members[i];
            if (m->id == primary)
                ask(o, i, &route);
            if (m->id == primary || hand_member_is_removed(m))
                port_test_cancel(&o->tests[i]);
            else
                test_standby(o, i);
        }
        if (all && o->setup.n_members) { /* one of the others at a time: a dead host costs one timeout */
            turn = (turn + 1) % o->setup.n_members;
            if (hand_member_is_removed(&o->setup.members[turn]))
                pg_observer_hang_up(&o->conn[turn]);
            else if (o->setup.members[turn].id != primary)
                ask(o, turn, &route);
            others = instant_add(clock_now(), span_ms(OTHERS_EVERY_MS / o->setup.n_members));
        }
        post(o);
        struct pollfd p = {.fd = o->wake, .events = POLLIN};
        eventfd_t count;
        if (poll(&p, 1, o->confirmed == route.term ? PRIMARY_EVERY_MS : UNCONFIRMED_EVERY_MS) > 0)
            eventfd_read(o->wake, &count);
    }
    for (int i = 0; i < o->setup.n_members; i++) {
        pg_observer_hang_up(&o->conn[i]);
        port_test_cancel(&o->tests[i]);
    }
    return NULL;
}

struct observer *observer_open(const struct observer_setup *setup, struct problem *err)
{
    struct observer *o = calloc(1, sizeof *o);
    if (!o) {
        problem_fact(err, "out of memory");
        return NULL;
    }
    o->setup = *setup;
    o->self = setup->folder->cluster.self;
    o->route.term = route_file_term(setup->config); /* of nobody yet: only a term as high is believed */
    pthread_mutex_init(&o->lock, NULL);
    o->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    struct route_pgbouncer_setup pooler = {.config = setup->config,
                                           .n_members = &o->setup.n_members,
                                           .members = o->setup.members,
                                           .told = on_pooler,
                                           .arg = o};
    const struct local_port_setup port = {
        .folder = setup->folder, .cluster = setup->folder->cluster.id, .changed = on_port_changed, .arg = o};
    bool ok = local_port_open(&o->port, &port, err) && route_pgbouncer_open(&o->pooler, &pooler, err);
    if (ok) {
        o->running = o->wake >= 0 && pthread_create(&o->thread, NULL, run, o) == 0;
        ok = o->running || problem_fact(err, "could not start a thread: %s", strerror(errno));
    }
    if (!ok)
        observer_close(&o);
    return o;
}

void observer_members(struct observer *o, const struct hand_member *members, unsigned n)
{
    hand_member_add(o->setup.members, &o->setup.n_members, members, n);
    hand_member_update(o->setup.members, o->setup.n_members, members, n);
    local_port_update_members(o->port);
}

void observer_route(struct observer *o, const struct routing *route)
{
    pthread_mutex_lock(&o->lock);
    bool stale = route->term < o->route.term;
    if (!stale) {
        o->doubted = o->doubted && route->term == o->route.term;
        if (route->term > o->route.term) /* a route gets a new term when its primary is ready */
            o->vouched_until = clock_ms() + VOUCH_MS;
        o->route = *route;
        update_port(o);
    }
    pthread_mutex_unlock(&o->lock);
    if (!stale)
        route_pgbouncer_route(o->pooler, route);
    else
        log_event(LOG_LEVEL_WARNING, "route_stale",
                  "ignoring outdated information about the primary of term %llu, because term %llu is "
                  "already known",
                  (unsigned long long)route->term, (unsigned long long)o->route.term);
    eventfd_write(o->wake, 1);
}

void observer_close(struct observer **observer)
{
    struct observer *o = *observer;
    *observer = NULL;
    if (!o)
        return;
    atomic_store(&o->closing, true);
    eventfd_write(o->wake, 1);
    route_pgbouncer_close(&o->pooler);
    if (o->running)
        pthread_join(o->thread, NULL);
    local_port_close(&o->port);
    close(o->wake);
    pthread_mutex_destroy(&o->lock);
    free(o);
}
