#include "node/routing/route_pgbouncer.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "mesh/io/system/workers.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/system/log.h"
#include "node/connect/port_test.h"
#include "node/routing/pg_pooler.h"

enum {
    GRACE_MS = 60,        /* for clients in flight to notice by themselves that their server is gone */
    GRACE_STEP_MS = 30,   /* between two looks */
    SETTLE_MS = 1000,     /* standbys reconnect one after the other */
    HOLD_EXTRA_MS = 2000, /* beyond the switchover's own limit: its undoing takes a moment */
    HOLD_MS = 10000,      /* for a pause that was found at the start */
    RETRY_MS = 200,       /* twice as long after each failure, */
    RETRY_DOUBLED = 3,    /* so many times */
    IDLE_MS = 1000,
    NEWCOMERS_MS = 20, /* between two looks for databases that turn up by * during a pause */
    STACK_BYTES = 512 * 1024
};

/* Our pause.
 *   FREE     none
 *   PAUSING  PAUSE is under way: some transaction may still run
 *   HELD     every server connection is released, or was killed */
enum pause { FREE, PAUSING, HELD };

struct route_pgbouncer {
    struct route_pgbouncer_setup setup;
    struct pooler_databases databases;
    struct pg_pooler pooler;
    pthread_t thread;
    bool running;
    int wake;
    pthread_mutex_t lock;
    struct routing latest; /* under lock */
    bool closing;          /* under lock */
    uint64_t pause_term, pause_ms; /* under lock: the last pause that ended with a new term */
    struct address local_port;  /* without a host; the port is 0 if PgBouncer has routes of its own */
    _Atomic bool is_unpaused;   /* It is in front of the local port, and a switchover has yet to pause it. */
    /* the thread's own */
    uint64_t term;          /* that the file says */
    bool loaded;            /* PgBouncer was told in this start */
    struct routing written; /* once loaded */
    enum pause pause;
    struct pooler_names held; /* the databases of our pause */
    bool given_up;            /* on the switchover under way: it took too long */
    instant paused_at;        /* by us */
    uint32_t hold_ms;
    instant changed;     /* since when the replicas are others than written; never: they are the same */
    int n_dropped;       /* servers that readers were sent to before, and may still be on */
    member_id dropped[MEMBERS_MAX];
    unsigned failures;   /* in a row */
    struct problem said; /* of the last one */
    bool warned;         /* that pgbouncer.ini is not whole */
    char text[POOLER_DATABASES_SIZE]; /* of the file */
};

static int members_now(const struct route_pgbouncer *p)
{
    return __atomic_load_n(p->setup.n_members, __ATOMIC_ACQUIRE);
}

/* ---- the file --------------------------------------------------------------------------------------------------------------- */

static bool write_file(struct route_pgbouncer *p, const struct routing *r, bool sync, struct problem *err)
{
    size_t n = pooler_databases_write(p->text, &p->databases, r, p->setup.members, members_now(p));
    if (n == 0)
        return problem_fact(
            err, "the primary has no address in the cluster file, or the routes are longer than %d kB",
            POOLER_DATABASES_SIZE / 1024);
    if (!(sync ? file_replace : file_replace_at_once)(p->setup.config->route_pgbouncer_file, p->text, n, 0644,
                                                      err))
        return false;
    p->term = r->term;
    return true;
}

/* ---- our pause ---------------------------------------------------------------------------------------------------------------- */

static bool marker(const struct route_pgbouncer *p, char path[static FILE_PATH_SIZE])
{
    return file_path(path, p->setup.config->state_dir, "pgbouncer.paused");
}

static int64_t held_ms(const struct route_pgbouncer *p)
{
    return span_to_ms(instant_elapsed_most(clock_now(), p->paused_at));
}

static void tell(struct route_pgbouncer *p, enum pooler_state s)
{
    p->is_unpaused = p->local_port.port != 0 && s == POOLER_OPEN && p->pause == FREE && !p->given_up;
    p->setup.told(p->setup.arg, s);
}

static bool complain(struct route_pgbouncer *p, const struct problem *why)
{
    bool other = strcmp(p->said.fact, why->fact) != 0 || strcmp(p->said.detail, why->detail) != 0;
    if (p->failures++ == 0 || other)
        log_problem(LOG_LEVEL_WARNING, "pooler_failed", why);
    p->said = *why;
    tell(p, POOLER_NONE); /* nobody needs to wait for a pooler that we do not reach */
    return false;
}

/* Their names, each with its NUL: PgBouncer may not show a paused database any more. */
static bool write_marker(const struct route_pgbouncer *p, struct problem *err)
{
    char path[FILE_PATH_SIZE];
    size_t used = 0;
    char *text = malloc((size_t)p->held.n * POOLER_NAME_SIZE + 1);
    for (int i = 0; text && i < p->held.n; i++)
        used = (size_t)(stpcpy(text + used, p->held.name[i]) + 1 - text);
    bool good = text && marker(p, path) &&
                file_replace_at_once(path, text, used, 0600, err); /* a host that crashes pauses nobody */
    free(text);
    return good;
}

static bool read_marker(struct route_pgbouncer *p)
{
    char path[FILE_PATH_SIZE];
    size_t n = 0;
    if (!marker(p, path) || access(path, F_OK) != 0)
        return false;
    char *text = file_read(path, FILE_PUBLIC, FILE_TEXT_MAX, &n, NULL);
    for (size_t at = 0; text && at < n; at += strlen(text + at) + 1)
        pooler_names_add(&p->held, text + at);
    free(text);
    for (int i = 0; n == 0 && i < p->databases.n; i++) /* the released version 1 left it empty */
        pooler_names_add(&p->held, p->databases.entries[i].name);
    return true;
}

static const struct address *address_of(const struct route_pgbouncer *p, member_id id)
{
    static const struct address none;
    const struct hand_member *m = hand_member_find(p->setup.members, members_now(p), id);
    return m ? &m->app : &none;
}

/* Every transaction that runs may end; those that begin wait in PgBouncer.  Cut short by every news of the route.  Done once
 * more while it holds, for databases that turn up by *. */
static bool hold(struct route_pgbouncer *p, const struct routing *r)
{
    struct problem why = {0};
    int had = p->held.n;
    const struct address *to = p->local_port.port != 0 ? &p->local_port : address_of(p, p->written.primary);
    if (!pg_pooler_find_open(&p->pooler, to, &p->held, &why))
        return complain(p, &why);
    if (p->held.n > had && !write_marker(p, &why)) {
        p->held.n = had;
        return complain(p, &why);
    }
    if (p->pause == HELD && p->held.n == had)
        return true;
    if (p->pause == FREE) {
        p->paused_at = clock_now();
        p->hold_ms = r->hold_ms + HOLD_EXTRA_MS;
        p->pause = PAUSING;
    }
    if (p->is_unpaused) {
        /* A PAUSE counts as soon as it has arrived, so the port need not wait for the running transactions too. */
        pg_pooler_pause(&p->pooler, &p->held, 0, clock_now(), NULL);
        tell(p, POOLER_OPEN);
    }
    switch (pg_pooler_pause(&p->pooler, &p->held, p->pause == HELD ? had : 0,
                            instant_add(p->paused_at, span_ms(p->hold_ms)), &why)) {
    case POOLER_PAUSED: break;
    case POOLER_PAUSING: return false;
    case POOLER_UNREACHED: return complain(p, &why);
    }
    p->failures = 0;
    if (p->pause == HELD)
        return true;
    p->pause = HELD;
    log_event(LOG_LEVEL_INFO, "pooler_paused",
              "paused PgBouncer %lld ms after the switchover was announced", (long long)held_ms(p));
    tell(p, POOLER_HELD);
    return true;
}

static bool release(struct route_pgbouncer *p, const char *reason)
{
    struct problem why = {0};
    char path[FILE_PATH_SIZE];
    if (!pg_pooler_resume(&p->pooler, &p->held, &why))
        return complain(p, &why);
    if (marker(p, path))
        unlink(path);
    log_event(LOG_LEVEL_INFO, "pooler_resumed", "resumed PgBouncer after %lld ms: %s", (long long)held_ms(p),
              reason);
    p->held.n = 0;
    p->pause = FREE;
    p->failures = 0;
    tell(p, POOLER_OPEN);
    return true;
}

/* ---- routes --------------------------------------------------------------------------------------------------------------------- */

static void kill_clients(struct route_pgbouncer *p, int left, const char *server)
{
    struct problem why = {0};
    write_marker(p, NULL);
    p->pause = HELD;
    p->paused_at = clock_now();
    p->hold_ms = HOLD_MS;
    if (pg_pooler_kill(&p->pooler, &p->held, &why))
        log_event(LOG_LEVEL_WARNING, "pooler_killed",
                  "%d clients were stuck on %s: disconnected all clients of the affected databases", left,
                  server);
    else
        complain(p, &why);
}

/* Whoever waits for an answer of a server that is not the primary waits in vain, perhaps for long.  PgBouncer 1.18 cannot
 * drop one client alone.  KILL pauses a database as well, so it is a pause of ours until RESUME has come through. */
static void free_hanging(struct route_pgbouncer *p, const struct routing *r)
{
    int left = 0;
    for (int ms = 0; ms < GRACE_MS; ms += GRACE_STEP_MS) {
        p->held.n = 0;
        left = pg_pooler_find_hanging(&p->pooler, address_of(p, r->primary), &p->held);
        if (left <= 0)
            return;
        poll(NULL, 0, GRACE_STEP_MS);
    }
    kill_clients(p, left, "the previous primary");
    release(p, "clients now connect to the new primary");
}

static bool lists(const struct routing *r, member_id id)
{
    for (int i = 0; i < r->n_replicas; i++)
        if (r->replicas[i] == id)
            return true;
    return false;
}

static void note_dropped(struct route_pgbouncer *p, const struct routing *to)
{
    for (int i = 0; i <= p->written.n_replicas; i++) {
        member_id id = i < p->written.n_replicas ? p->written.replicas[i] : p->written.primary;
        bool skip = id == MEMBER_NONE || id == to->primary || lists(to, id);
        for (int k = 0; k < p->n_dropped; k++)
            skip = skip || p->dropped[k] == id;
        if (!skip && p->n_dropped < MEMBERS_MAX)
            p->dropped[p->n_dropped++] = id;
    }
}

/* Readers of a standby that only lags may finish.  Those of a lost one would hang for many minutes. */
static void free_readers(struct route_pgbouncer *p, const struct routing *r)
{
    for (int i = p->n_dropped - 1; i >= 0 && p->pause == FREE; i--) {
        member_id id = p->dropped[i];
        int left = id == r->primary || lists(r, id) ? 0 : pg_pooler_find_readers(&p->pooler, address_of(p, id), &p->held);
        if (left == 0)
            p->dropped[i] = p->dropped[--p->n_dropped];
        if (left > 0 && port_test_is_unreachable(address_of(p, id), p->wake)) {
            kill_clients(p, left, "a lost standby");
            release(p, "clients now connect to another server");
        } else {
            p->held.n = 0;
        }
    }
}

/* After a change of primary the standbys reconnect: those that served readers go on until that has settled. */
static struct routing with_former(const struct route_pgbouncer *p, const struct routing *r)
{
    struct routing to = *r;
    for (int i = 0; i < p->written.n_replicas && to.n_replicas < DATABASES_MAX; i++) {
        member_id id = p->written.replicas[i];
        if (p->written.term != r->term && id != r->primary && !lists(&to, id))
            to.replicas[to.n_replicas++] = id;
    }
    return to;
}

/* A RELOAD that was refused is worth a warning when the routes are in force all the same. */
static bool reload(struct route_pgbouncer *p, struct problem *why)
{
    struct problem refused = {0};
    bool whole = pg_pooler_reload(&p->pooler, &refused);
    if (!pg_pooler_follows(&p->pooler, p->text, why)) {
        if (!whole)
            *why = refused;
        return false;
    }
    if (!whole && !p->warned) {
        problem_hint(
            &refused,
            "PgBouncer still routes to the correct servers. Fix pgbouncer.ini; PgBouncer's log shows the "
            "invalid line.");
        log_problem(LOG_LEVEL_WARNING, "pooler_failed", &refused);
    }
    p->warned = !whole;
    return true;
}

static bool lead(struct route_pgbouncer *p, const struct routing *r)
{
    struct problem why = {0};
    struct routing to = with_former(p, r);
    bool other = r->term != p->term || !p->loaded;
    p->loaded = false;
    if (!write_file(p, &to, false, &why) || !reload(p, &why))
        return complain(p, &why);
    p->loaded = true;
    note_dropped(p, &to);
    p->written = to;
    p->changed = instant_never();
    p->given_up = false;
    p->failures = 0;
    if (!other)
        return true;
    log_event(LOG_LEVEL_INFO, "pooler_routed", "PgBouncer's databases point to %s, term %" PRIu64,
              hand_member_find(p->setup.members, members_now(p), r->primary)->name, r->term);
    if (p->pause != FREE)
        return r->successor != MEMBER_NONE || release(p, "the new primary is ready");
    free_hanging(p, r);
    tell(p, POOLER_OPEN);
    return true;
}

/* Clients do not wait for the disk; that no lower term is ever led to, after a crash of the host as well, does. */
static bool reroute(struct route_pgbouncer *p, const struct routing *r)
{
    struct problem why = {0};
    bool good = lead(p, r);
    return good && (write_file(p, &p->written, true, &why) || complain(p, &why));
}

static bool same_replicas(const struct routing *a, const struct routing *b)
{
    return a->n_replicas == b->n_replicas &&
           memcmp(a->replicas, b->replicas, a->n_replicas * sizeof a->replicas[0]) == 0;
}

static bool settle_replicas(struct route_pgbouncer *p, const struct routing *r)
{
    instant now = clock_now();
    if (same_replicas(r, &p->written)) {
        p->changed = instant_never();
        return true;
    }
    if (instant_is_never(p->changed))
        p->changed = now;
    if (instant_elapsed_least(now, p->changed).ns < span_ms(SETTLE_MS).ns)
        return false;
    return reroute(p, r);
}

/* A mistake should be reported before a change of primary shows it. */
static bool check_setup(struct route_pgbouncer *p)
{
    struct problem why = {0};

    if (!pg_pooler_check_port(&p->pooler, &p->local_port, p->setup.config->local_port_replicas, &why))
        return complain(p, &why);

    p->failures = 0;
    if (!p->is_unpaused)
        tell(p, POOLER_OPEN);
    return true;
}

/* The local port follows the primary and resets the connections to a lost one, so only the pause is left to us. */
static bool step_before_port(struct route_pgbouncer *p, const struct routing *r)
{
    if (r->term > p->term || r->successor == MEMBER_NONE)
        p->given_up = false;
    if (r->term > p->term && p->term != 0 && p->pause != FREE && p->held.n > 0) {
        pthread_mutex_lock(&p->lock);
        p->pause_term = r->term;
        p->pause_ms = (uint64_t)held_ms(p);
        pthread_mutex_unlock(&p->lock);
    }
    p->term = r->term;

    if (r->successor != MEMBER_NONE)
        return p->given_up || (p->pause == HELD && !p->databases.all) || hold(p, r);
    if (p->pause != FREE)
        return release(p, "no switchover is in progress");

    /* A PgBouncer without clients is left alone, because it may be waiting for us to go so that it can exit. */
    bool is_good = (p->is_unpaused && p->pooler.console == NULL) || check_setup(p);
    pg_pooler_prepare(&p->pooler);
    return is_good;
}

/* One thing at a time; false: it is to be tried again soon.  The age of our pause comes first: all else may fail for as long
 * as a disk is full. */
static bool step(struct route_pgbouncer *p, const struct routing *r)
{
    bool known = r->primary != MEMBER_NONE && r->term >= p->term;
    if (p->pause != FREE && held_ms(p) > p->hold_ms) {
        p->given_up = true;
        release(p, known ? "the switchover is taking too long" : "timed out waiting for a primary");
    }
    if (!known)
        return p->pause == FREE;
    if (p->local_port.port != 0)
        return step_before_port(p, r);
    if ((r->term > p->term || !p->loaded) && !reroute(p, r))
        return false;
    if (p->pause != FREE && r->successor == MEMBER_NONE)
        return release(p, "no switchover is in progress");
    if (r->successor != MEMBER_NONE)
        return p->given_up || (p->pause == HELD && !p->databases.all) || hold(p, r);
    p->given_up = false;
    pg_pooler_prepare(&p->pooler);
    bool settled = settle_replicas(p, r);
    if (settled)
        free_readers(p, r);
    return settled;
}

/* ---- the thread ------------------------------------------------------------------------------------------------------------------- */

/* Until the next step, if no news come.  It is never late for the end of a pause. */
static int rest_ms(const struct route_pgbouncer *p, bool content)
{
    unsigned doubled = p->failures < RETRY_DOUBLED ? p->failures : RETRY_DOUBLED;
    int64_t ms = !content                               ? RETRY_MS << doubled
                 : p->pause == HELD && p->databases.all ? NEWCOMERS_MS
                                                        : IDLE_MS;
    int64_t left = p->pause != FREE ? p->hold_ms - held_ms(p) : ms;
    return (int)(left < 0 || left >= ms ? ms : left + 1);
}

static void *run(void *arg)
{
    struct route_pgbouncer *p = arg;
    for (;;) {
        pthread_mutex_lock(&p->lock);
        struct routing r = p->latest;
        bool closing = p->closing;
        pthread_mutex_unlock(&p->lock);
        if (closing)
            break;

        bool content = step(p, &r);
        struct pollfd f = {.fd = p->wake, .events = POLLIN};
        eventfd_t count;
        if (poll(&f, 1, rest_ms(p, content)) > 0)
            eventfd_read(p->wake, &count);
    }
    if (p->pause != FREE)
        release(p, "the agent is stopping");
    pg_pooler_hang_up(&p->pooler);
    return NULL;
}

static void recall(struct route_pgbouncer *p)
{
    char *text = file_read(p->setup.config->route_pgbouncer_file, FILE_TEXT, POOLER_DATABASES_SIZE, NULL, NULL);
    p->term = text ? pooler_databases_term(text) : 0;
    free(text);
    if (!read_marker(p))
        return;
    log_event(LOG_LEVEL_WARNING, "pooler_paused", "PgBouncer was left paused by a previous agent process, "
                                                  "and will be resumed automatically");
    p->pause = PAUSING;
    p->paused_at = clock_now();
    p->hold_ms = HOLD_MS;
}

bool route_pgbouncer_check(const struct config *c, struct problem *err)
{
    static struct pooler_databases databases;
    if (!c->route_pgbouncer[0])
        return true;
    if (!c->route_pgbouncer_databases[0]) {
        problem_fact(err, "route_pgbouncer requires route_pgbouncer_databases");
        return problem_hint(err, "Name the databases, or use *.");
    }
    if (!c->route_pgbouncer_file[0] && c->local_port == 0) {
        problem_fact(err, "route_pgbouncer requires local_port or route_pgbouncer_file");
        problem_detail(err, "Without a file of routes, PgBouncer must connect to a local port.");
        return problem_hint(err, "Set local_port as well.");
    }
    if (!c->route_pgbouncer_file[0] && strchr(c->route_pgbouncer_databases, '=') != NULL) {
        problem_fact(err, "settings in route_pgbouncer_databases have no effect without route_pgbouncer_file");
        return problem_hint(err, "Move them to the section [databases] of pgbouncer.ini.");
    }
    return pooler_databases_read(&databases, c->route_pgbouncer_databases, err);
}

bool route_pgbouncer_open(struct route_pgbouncer **pooler, const struct route_pgbouncer_setup *setup,
                          struct problem *err)
{
    *pooler = NULL;
    if (!setup->config->route_pgbouncer[0])
        return true;
    struct route_pgbouncer *p = calloc(1, sizeof *p);
    if (!p)
        return problem_fact(err, "out of memory");
    p->setup = *setup;
    if (!setup->config->route_pgbouncer_file[0])
        p->local_port.port = (uint16_t)setup->config->local_port;
    pthread_mutex_init(&p->lock, NULL);
    p->changed = instant_never();
    p->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    p->pooler = (struct pg_pooler){.conninfo = setup->config->route_pgbouncer,
                                   .pass_file = setup->config->pg_pass_file,
                                   .databases = &p->databases,
                                   .left = instant_never(),
                                   .wake = p->wake};
    bool ok = pooler_databases_read(&p->databases, setup->config->route_pgbouncer_databases, err);
    if (ok) {
        recall(p);
        p->running = p->wake >= 0 && workers_start_joinable(&p->thread, run, p, STACK_BYTES);
        ok = p->running || problem_fact(err, "could not start a thread: %s", strerror(errno));
    }
    if (!ok)
        route_pgbouncer_close(&p);
    *pooler = p;
    return ok;
}

void route_pgbouncer_route(struct route_pgbouncer *p, const struct routing *r)
{
    if (!p)
        return;
    pthread_mutex_lock(&p->lock);
    p->latest = *r;
    pthread_mutex_unlock(&p->lock);
    eventfd_write(p->wake, 1);
}

void route_pgbouncer_delay_drain(const struct route_pgbouncer *p, struct routing *for_port)
{
    if (p && p->is_unpaused)
        for_port->successor = MEMBER_NONE;
}

uint64_t route_pgbouncer_find_pause(struct route_pgbouncer *p, uint64_t term)
{
    if (!p)
        return 0;

    pthread_mutex_lock(&p->lock);
    uint64_t ms = p->pause_term == term ? p->pause_ms : 0;
    pthread_mutex_unlock(&p->lock);
    return ms;
}

void route_pgbouncer_close(struct route_pgbouncer **pooler)
{
    struct route_pgbouncer *p = *pooler;
    *pooler = NULL;
    if (!p)
        return;
    pthread_mutex_lock(&p->lock);
    p->closing = true;
    pthread_mutex_unlock(&p->lock);
    eventfd_write(p->wake, 1);
    if (p->running)
        pthread_join(p->thread, NULL);
    close(p->wake);
    pooler_names_free(&p->held);
    pthread_mutex_destroy(&p->lock);
    free(p);
}
