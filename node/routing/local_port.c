/* local_port.c: see local_port.h. */
#include "node/routing/local_port.h"

#include "mesh/io/config/config_port.h"
#include "mesh/io/system/log.h"
#include "mesh/io/system/workers.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/join/host_query.h"
#include "mesh/io/util/file_tree.h"
#include "node/routing/local_port_report.h"
#include "node/routing/local_port_servers.h"
#include "node/routing/local_port_sockets.h"

#include <errno.h>
#include <jansson.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

enum {
    HOLD_EXTRA_MS = 2000, /* beyond the switchover's own limit, since undoing it takes a moment */
    FIRST_RETRY_MS = 25,  /* doubled after each failure */
    RETRY_MS = 1000,
    JITTER_MS = 20,    /* The end of the agent's word is computed from two clocks, and varies this much. */
    METRICS_MS = 1000, /* Changes within this time share one write of the metrics file. */
    STACK_BYTES = 512 * 1024
};

struct local_port {
    struct local_port_setup setup;
    char cluster[NAME_SIZE], member[NAME_SIZE];
    pthread_t thread;
    int wake;

    pthread_mutex_t lock; /* protects this group, and is never held across anything that blocks */
    bool closing;
    int link;     /* to the forwarder; -1: none */
    bool greeted; /* it has its setup, and may be sent routes */
    bool route_unsent, must_resolve, listening;
    bool vouching; /* the route's vouched_until had not passed when it was last looked at */
    struct local_port_route route;
    struct port_servers servers;
    struct port_report report;
    struct problem problem; /* why the port does not work */

    /* These belong to the thread. */
    struct port_listeners listeners;
    struct file_writer *metrics;
    long long retry_at, resolve_at, metrics_at; /* 0: nothing to do */
    int retry_ms;
    bool adopted; /* the forwarder was running before this agent */
};

static const struct config *config_of(const struct local_port *p)
{
    return &p->setup.folder->config;
}

bool local_port_check(const struct config *c, struct problem *err)
{
    struct port_listeners listeners;
    return (c->local_port == 0 && c->local_port_replicas == 0) ||
           (config_check_ports(c, err) && port_listeners_parse(&listeners, c, err) &&
            port_forwarder_check(c, err));
}

/* ---- routes; the caller holds the lock ---------------------------------------------------------------- */

/* A primary that the roster does not list yet is sent without an address, so that the old one is left. */
static void send_route(struct local_port *p)
{
    const struct routing *r = &p->route.routing;
    if (!p->greeted || r->primary == MEMBER_NONE)
        return;

    struct port_route out = {.kind = PORT_ROUTE,
                             .term = r->term,
                             .hold_ms = r->successor != MEMBER_NONE ? r->hold_ms + HOLD_EXTRA_MS : 0,
                             .delay_ms = p->route.delay_ms,
                             .promoting = p->route.promoting,
                             .doubted = p->route.doubted,
                             .keep_replicas = p->route.keep_replicas,
                             .upgrading = r->upgrading,
                             .fresh_until = p->route.fresh_until,
                             .n_servers = 1};

    const struct known_server *known = port_servers_find(&p->servers, r->primary);
    out.servers[0] = known ? known->server : (struct port_server){.id = r->primary, .name = "?"};
    out.servers[0].is_primary = true;
    out.confirmation = (struct port_confirmation){.vouched_until = p->route.vouched_until, .required = 1};
    host_query_put_role(out.confirmation.question, &p->setup.cluster, r->primary);
    if (known)
        out.confirmation.member = known->member;

    /* A forwarder of version 0.2 cannot ask.  An address without a family stops its new sessions and keeps the others. */
    if (p->report.kind != 0 && !p->report.confirms && !p->vouching && !p->route.cannot_ask) {
        memset(out.servers[0].addresses, 0, sizeof out.servers[0].addresses);
        out.servers[0].n_addresses = 1;
    }

    for (int i = 0; i < r->n_replicas; i++) {
        known = port_servers_find(&p->servers, r->replicas[i]);
        if (known && r->replicas[i] != r->primary)
            out.servers[out.n_servers++] = known->server;
    }

    p->route_unsent = !port_send(p->link, &out, sizeof out, NULL);
    if (p->route_unsent)
        eventfd_write(p->wake, 1);
}

/* Returns true if that has changed. */
static bool update_vouching(struct local_port *p)
{
    bool was = p->vouching;
    p->vouching = clock_ms() < p->route.vouched_until;
    return p->vouching != was;
}

void local_port_set_route(struct local_port *p, const struct local_port_route *route)
{
    if (!p)
        return;
    pthread_mutex_lock(&p->lock);
    if (route->routing.term >= p->route.routing.term) {
        bool sooner = route->vouched_until < p->route.vouched_until - JITTER_MS;
        p->route = *route;
        if (update_vouching(p) || sooner)
            eventfd_write(p->wake, 1);
        send_route(p);
    }
    pthread_mutex_unlock(&p->lock);
}

/* ---- addresses ---------------------------------------------------------------------------------------- */

void local_port_update_members(struct local_port *p)
{
    if (!p)
        return;

    pthread_mutex_lock(&p->lock);
    if (port_servers_update(&p->servers, p->setup.folder))
        p->must_resolve = true;
    send_route(p);
    pthread_mutex_unlock(&p->lock);
    eventfd_write(p->wake, 1);
}

static void resolve_names(struct local_port *p)
{
    pthread_mutex_lock(&p->lock);
    p->must_resolve = false;
    if (port_servers_resolve(&p->servers, &p->resolve_at))
        send_route(p);
    pthread_mutex_unlock(&p->lock);
}

/* ---- the forwarder ------------------------------------------------------------------------------------ */

/* The first failures are often only a predecessor that has not let go of its sockets yet. */
static void retry_later(struct local_port *p, const struct problem *why)
{
    p->retry_at = clock_ms() + p->retry_ms;
    p->retry_ms = p->retry_ms * 2 < RETRY_MS ? p->retry_ms * 2 : RETRY_MS;
    if (p->retry_ms <= 8 * FIRST_RETRY_MS || strcmp(why->fact, p->problem.fact) == 0)
        return;
    log_problem(LOG_LEVEL_ERROR, "port_failed", why);
    pthread_mutex_lock(&p->lock);
    p->problem = *why;
    pthread_mutex_unlock(&p->lock);
}

static void send_setup(struct local_port *p)
{
    const struct config *c = config_of(p);
    struct problem why = {0};
    struct port_fds fds = {0};
    struct port_setup setup = {.kind = PORT_SETUP,
                               .wait_ms = c->local_port_wait_ms,
                               .max_staleness_ms = c->local_port_max_staleness_ms,
                               .max_connections = c->local_port_max_connections};

    /* The listeners that could be bound are handed over even if others have to be tried again. */
    bool bound = port_listeners_bind(&p->listeners, &why);
    memcpy(setup.cluster_id, p->setup.cluster.b, sizeof setup.cluster_id);
    snprintf(setup.cluster, sizeof setup.cluster, "%s", p->cluster);
    for (int i = 0; i < p->listeners.n; i++) {
        if (p->listeners.of[i].fd < 0)
            continue;
        setup.for_replicas[fds.n] = p->listeners.of[i].for_replicas;
        fds.fd[fds.n++] = p->listeners.of[i].fd;
    }

    bool sent = port_send(p->link, &setup, sizeof setup, &fds);
    if (!sent)
        problem_fact(&why, "could not send the configuration to pgmesh-port: %s", strerror(errno));

    pthread_mutex_lock(&p->lock);
    p->greeted = true;
    p->listening = bound && sent;
    if (p->listening)
        p->problem = (struct problem){0};
    send_route(p);
    pthread_mutex_unlock(&p->lock);

    p->retry_at = 0;
    if (bound && sent)
        log_event(LOG_LEVEL_INFO, "port_listening", "the local port listens on %s; %s", c->local_port_listen,
                  p->adopted ? "pgmesh-port was already running" : "started pgmesh-port");
    else
        retry_later(p, &why);
}

static void attach_forwarder(struct local_port *p)
{
    struct problem why = {0};
    int link = port_forwarder_connect(config_of(p));
    p->adopted = link >= 0;
    if (link < 0)
        link = port_forwarder_start(config_of(p), &why);
    p->retry_at = 0;
    if (link < 0)
        retry_later(p, &why);
    pthread_mutex_lock(&p->lock);
    p->link = link;
    pthread_mutex_unlock(&p->lock);
}

static void lose_forwarder(struct local_port *p)
{
    struct problem why = {0};
    if (p->greeted)
        log_event(LOG_LEVEL_WARNING, "port_failed",
                  "pgmesh-port exited, and its %u connections were closed; starting a new one",
                  p->report.connections);

    pthread_mutex_lock(&p->lock);
    close(p->link);
    p->link = -1;
    p->greeted = p->listening = p->route_unsent = false;
    p->report = (struct port_report){0};
    pthread_mutex_unlock(&p->lock);

    problem_fact(&why, "pgmesh-port exits immediately after it is started");
    problem_hint(&why, "Under systemd, see \"journalctl -u 'pgmesh-port*'\".");
    retry_later(p, &why);
    p->setup.changed(p->setup.arg);
}

static void take_report(struct local_port *p, const struct port_report *r)
{
    if (r->max_connections == 0) /* sent before it had its setup */
        return;
    struct port_report was = p->report;
    pthread_mutex_lock(&p->lock);
    p->report = *r;
    if (was.kind == 0 && !r->confirms)
        send_route(p);
    pthread_mutex_unlock(&p->lock);
    if (p->listening)
        p->retry_ms = FIRST_RETRY_MS;
    if (was.kind == 0 || r->drained != was.drained || r->outage_term != was.outage_term ||
        r->outage_ms != was.outage_ms)
        p->setup.changed(p->setup.arg);
    if (p->metrics_at == 0)
        p->metrics_at = clock_ms() + METRICS_MS;
    port_report_log(&was, r, config_of(p));
}

static void read_forwarder(struct local_port *p)
{
    union port_message message;
    struct port_fds fds;
    enum port_received got;
    while ((got = port_receive(p->link, &message, &fds)) == PORT_RECEIVED) {
        if (message.kind == PORT_HELLO) {
            port_listeners_adopt(&p->listeners, &fds);
            send_setup(p);
        } else if (message.kind == PORT_REPORT) {
            take_report(p, &message.report);
        }
        port_close_fds(&fds);
    }
    if (got == PORT_CLOSED)
        lose_forwarder(p);
}

/* ---- reports ------------------------------------------------------------------------------------------ */

struct port_report local_port_report(struct local_port *p)
{
    if (!p)
        return (struct port_report){0};
    pthread_mutex_lock(&p->lock);
    struct port_report report = p->report;
    pthread_mutex_unlock(&p->lock);
    return report;
}

enum pooler_state local_port_pooler_state(struct local_port *p, enum pooler_state pgbouncer)
{
    struct port_report r = local_port_report(p);
    if (r.kind == 0 || config_of(p)->local_port == 0)
        return pgbouncer;
    return r.drained && pgbouncer != POOLER_OPEN ? POOLER_HELD : POOLER_OPEN;
}

static json_t *number_or_null(bool known, uint64_t value)
{
    return known ? json_integer((json_int_t)value) : json_null();
}

json_t *local_port_status(struct local_port *p)
{
    if (!p)
        return json_null();

    const struct config *c = config_of(p);
    pthread_mutex_lock(&p->lock);
    const struct port_report *r = &p->report;
    json_t *out = json_pack(
        "{s:o, s:o, s:s, s:b, s:s?, s:s?, s:o, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:b, s:o, s:o}", "port",
        number_or_null(c->local_port, c->local_port), "replicas_port",
        number_or_null(c->local_port_replicas, c->local_port_replicas), "listen", c->local_port_listen,
        "listening", (int)p->listening, "error", p->problem.fact[0] ? p->problem.fact : NULL, "hint",
        p->problem.hint[0] ? p->problem.hint : NULL, "pid", number_or_null(r->pid, r->pid), "connections",
        (json_int_t)r->connections, "max_connections", (json_int_t)r->max_connections, "waiting",
        (json_int_t)r->waiting, "accepted", (json_int_t)r->accepted, "resets", (json_int_t)r->resets,
        "refused_unavailable", (json_int_t)r->refused_unavailable, "refused_full",
        (json_int_t)r->refused_full, "drained", (int)r->drained, "outage_term",
        number_or_null(r->outage_term, r->outage_term), "outage_ms",
        number_or_null(r->outage_term, r->outage_ms));
    json_object_set_new(out, "freshness_unknown_ms",
                        number_or_null(r->knows_staleness, port_report_count_staleness(r)));
    json_object_set_new(
        out, "max_staleness_ms",
        number_or_null(r->knows_staleness && c->local_port_max_staleness_ms, c->local_port_max_staleness_ms));
    pthread_mutex_unlock(&p->lock);
    return out;
}

/* ---- the thread --------------------------------------------------------------------------------------- */

static bool is_due(long long at)
{
    return at != 0 && clock_ms() >= at;
}

static int time_to_next_task(const struct local_port *p, long long vouched_until)
{
    const long long times[] = {p->retry_at, p->resolve_at, p->metrics_at, vouched_until};
    long long now = clock_ms(), least = -1;
    for (size_t i = 0; i < sizeof times / sizeof *times; i++) {
        long long left = times[i] > now ? times[i] - now : 0;
        if (times[i] != 0 && (least < 0 || left < least))
            least = left;
    }
    return (int)least;
}

static void *run_thread(void *arg)
{
    struct local_port *p = arg;
    bool has_news = false;
    log_as(p->cluster, p->member);
    attach_forwarder(p);

    for (;;) {
        pthread_mutex_lock(&p->lock);
        if (update_vouching(p) || p->route_unsent)
            send_route(p);
        long long vouched_until = p->vouching ? p->route.vouched_until : 0;
        bool closing = p->closing, resolve = p->must_resolve, unsent = p->route_unsent;
        pthread_mutex_unlock(&p->lock);
        if (closing)
            return NULL;

        if (has_news != (vouched_until != 0) && p->metrics_at == 0)
            p->metrics_at = clock_ms() + METRICS_MS;
        has_news = vouched_until != 0;

        /* Each failed send signals `wake`, so that is ignored until the route is sent, or the loop would
         * spin. */
        struct pollfd fds[] = {{.fd = p->link, .events = POLLIN},
                               {.fd = unsent ? -1 : p->wake, .events = POLLIN}};
        eventfd_t count;
        int wait_ms = 0;
        if (!resolve)
            wait_ms = unsent ? FIRST_RETRY_MS : time_to_next_task(p, vouched_until);
        poll(fds, 2, wait_ms);
        eventfd_read(p->wake, &count);

        if (fds[0].revents)
            read_forwarder(p);
        if (is_due(p->retry_at))
            (p->link < 0 ? attach_forwarder : send_setup)(p);
        if (resolve || is_due(p->resolve_at))
            resolve_names(p);
        if (is_due(p->metrics_at)) {
            /* The staleness grows without a report. */
            p->metrics_at = p->report.stale_since != 0 ? clock_ms() + METRICS_MS : 0;
            port_report_write_metrics(p->metrics, p->cluster, &p->report, has_news);
        }
    }
}

static void stop_leftover_forwarder(const struct config *c)
{
    static const uint32_t quit = PORT_QUIT;
    char metrics[FILE_PATH_SIZE];
    int link = port_forwarder_connect(c);
    if (link < 0)
        return;
    if (port_send(link, &quit, sizeof quit, NULL))
        log_event(LOG_LEVEL_INFO, "port_closed", "closed the local port, because it is no longer configured");
    close(link);
    if (file_path(metrics, c->state_dir, "port.prom"))
        unlink(metrics);
}

static void free_port(struct local_port *p)
{
    port_servers_close(&p->servers);
    port_listeners_close(&p->listeners);
    file_writer_close(&p->metrics);
    file_close(p->link);
    file_close(p->wake);
    pthread_mutex_destroy(&p->lock);
    free(p);
}

bool local_port_open(struct local_port **port, const struct local_port_setup *setup, struct problem *err)
{
    const struct config *c = &setup->folder->config;
    *port = NULL;
    if (c->local_port == 0 && c->local_port_replicas == 0) {
        stop_leftover_forwarder(c);
        return true;
    }

    if (strchr(c->local_port_listen, '/') != NULL) {
        const struct problem warning = {.fact = CONFIG_PORT_SOCKET_WARNING, .hint = CONFIG_PORT_SOCKET_HINT};
        log_problem(LOG_LEVEL_WARNING, "port_unencrypted", &warning);
    }

    struct local_port *p = calloc(1, sizeof *p);
    if (p)
        p->metrics = port_report_open_metrics(setup->folder);
    if (!p || !p->metrics) {
        free(p);
        return problem_fact(err, "out of memory");
    }

    p->setup = *setup;
    p->link = -1;
    p->retry_ms = FIRST_RETRY_MS;
    p->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    snprintf(p->cluster, sizeof p->cluster, "%s", setup->folder->cluster.name);
    snprintf(p->member, sizeof p->member, "%s", c->member);
    pthread_mutex_init(&p->lock, NULL);
    local_port_update_members(p);

    if (port_listeners_parse(&p->listeners, c, err)) {
        *port = p; /* before the thread starts: its callback asks the owner for the port */
        if (p->wake >= 0 && workers_start_joinable(&p->thread, run_thread, p, STACK_BYTES))
            return true;
        problem_fact(err, "could not start a thread: %s", strerror(p->wake < 0 ? EMFILE : errno));
    }

    *port = NULL;
    free_port(p);
    return false;
}

/* After the cluster was removed from this host, or replaced by a restored one, no agent would find the forwarder again. */
static uint32_t choose_last_word(const struct local_port *p)
{
    char path[FILE_PATH_SIZE];
    if (!file_path(path, config_of(p)->state_dir, "port.sock") || access(path, F_OK) == 0 || errno != ENOENT)
        return PORT_GOODBYE;
    log_event(LOG_LEVEL_INFO, "port_closed",
              "closed the local port, because its state directory was removed");
    return PORT_QUIT;
}

void local_port_close(struct local_port **port)
{
    struct local_port *p = *port;
    if (!p)
        return;
    pthread_mutex_lock(&p->lock);
    p->closing = true;
    pthread_mutex_unlock(&p->lock);
    eventfd_write(p->wake, 1);
    pthread_join(p->thread, NULL);
    *port = NULL;
    if (p->link >= 0) {
        uint32_t word = choose_last_word(p);
        port_send(p->link, &word, sizeof word, NULL);
    }
    free_port(p);
}
