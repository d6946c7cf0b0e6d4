/* standby.c: chooses the standby for a reader, and decides when readers leave one that no longer qualifies. */
#include "node/port/port.h"

#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>

enum {
    PROBE_MS = 1200,        /* long enough for one lost SYN to be repeated */
    LONG_WAIT_MS = 1000,    /* Statements are rarely canceled sooner than this. */
    FROZEN_MS = 10000,      /* A server that is merely overloaded starts a process within this time. */
    UNFIT_GRACE_MS = 10000, /* Standbys drop out briefly after every failover and every bulk load. */
    SILENCE_MS = 30000, /* An encrypted session that is quiet for this long counts as between transactions. */
    SEND_BUFFER_BYTES = 8192 /* PostgreSQL sends rows when it has this much, or when the statement ends. */
};

/* The encrypted connections that one client has to one server. */
struct affinity {
    uint32_t connections;
    bool waits;      /* for the answer to a statement */
    bool waits_long; /* and that justifies a detour */
};

static void count_affinity(const struct port *p, const struct connection_list *list,
                           const struct connection *client, struct affinity of[static SERVER_SLOTS])
{
    for (const struct connection *c = TAILQ_FIRST(list); c; c = TAILQ_NEXT(c, link)) {
        if (!c->server || !c->for_replicas || !c->encrypted ||
            memcmp(&c->origin, &client->origin, sizeof c->origin) != 0)
            continue;
        struct affinity *a = &of[c->server - p->servers];
        a->connections++;
        if (c->phase != PHASE_OPEN || c->idle)
            continue;

        /* If one detour could cause the next, a pool that is never idle would stay away for ever. */
        a->waits = true;
        if (p->now - c->since >= LONG_WAIT_MS && !c->is_detour)
            a->waits_long = true;
    }
}

static bool is_better(const struct port *p, const struct server *s, const struct server *best,
                      const struct affinity of[static SERVER_SLOTS])
{
    const struct affinity *a = &of[s - p->servers], *b = &of[best - p->servers];
    if (a->waits_long != b->waits_long)
        return a->waits_long;
    if (s->is.is_local != best->is.is_local)
        return s->is.is_local > best->is.is_local;
    if (a->waits != b->waits)
        return a->waits;
    if (a->connections != b->connections)
        return a->connections > b->connections;
    if (s->connections != best->connections)
        return s->connections < best->connections;
    return s->rank < best->rank;
}

/* An encrypted cancel request looks like any new session, and cannot be copied to several servers.  It reaches
 * the right one because all encrypted connections from one address go to the same standby.  When a nearer
 * standby appears, they go there, except while an earlier session waits long enough to be canceled. */
struct server *standby_choose(struct port *p, struct connection *c)
{
    struct affinity of[SERVER_SLOTS] = {0};
    if (c->encrypted) {
        count_affinity(p, &p->open, c, of);
        count_affinity(p, &p->starting, c, of);
    }

    struct server *best = NULL;
    uint8_t nearest = 0;
    for (struct server *s = p->servers; s < p->servers + SERVER_SLOTS; s++) {
        if (!s->listed || s == p->primary || !server_can_try(p, s, c))
            continue;
        if (!best || is_better(p, s, best, of))
            best = s;
        if (s->is.is_local > nearest)
            nearest = s->is.is_local;
    }

    c->is_detour = best && best->is.is_local < nearest;
    return best;
}

/* The kernel accepts connections for a frozen server too.  Only a running one closes a connection on which
 * nothing was sent, and it logs no error for that. */
void standby_advance_probe(struct port *p, struct server *s, uint32_t events)
{
    if (s->probe_connected_at != 0) {
        if (events & (EPOLLIN | EPOLLERR | EPOLLHUP))
            watch_close(&s->probe);
    } else if (events & EPOLLERR) {
        watch_close(&s->probe);
        connections_evict(p, s, true);
    } else if (events & EPOLLIN) {
        watch_close(&s->probe);
    } else {
        shutdown(s->probe.fd, SHUT_WR);
        s->probe_connected_at = p->now;
    }
}

/* Inside TLS the end of a transaction cannot be seen.  A short answer followed by a long silence has to stand
 * for it; a long answer may be the first rows of a statement that still runs. */
static bool is_between_transactions(const struct port *p, const struct connection *c)
{
    if (!c->idle || c->replication || c->upstream.unsent || c->upstream.readable)
        return false;
    return !c->encrypted || (p->now - c->active_at >= SILENCE_MS && c->upstream.streamed < SEND_BUFFER_BYTES);
}

static void end_readers(struct port *p, const struct server *s)
{
    bool frozen = s->probe.fd >= 0 && p->now - s->probe_connected_at >= FROZEN_MS;
    for (struct connection *c = TAILQ_FIRST(&p->open), *next; c; c = next) {
        next = TAILQ_NEXT(c, link);
        if (c->server != s)
            continue;
        if (is_between_transactions(p, c))
            connection_close(p, c);
        else if (frozen && p->now - c->answered_at >= FROZEN_MS)
            connection_reset(p, c);
        p->report.resets += c->phase == PHASE_CLOSED;
    }
}

static void start_probe(struct port *p, struct server *s)
{
    s->probe_connected_at = 0;
    s->probe.fd = server_connect(s);
    if (s->probe.fd >= 0 && !watch_add(p, &s->probe, EPOLLIN | EPOLLOUT | EPOLLET))
        watch_close(&s->probe);
}

/* The cluster says that this server is not fit to read from, but not whether it is lost, frozen or merely
 * behind.  Readers of a lost or frozen server would hang, so they are reset.  The others may finish. */
static void check_unlisted(struct port *p, struct server *s)
{
    s->probe_at = p->now + PROBE_MS;
    if (s->probe.fd >= 0 && s->probe_connected_at == 0) {
        watch_close(&s->probe);
        connections_evict(p, s, true);
        return;
    }
    if (p->now - s->unlisted_at >= UNFIT_GRACE_MS)
        end_readers(p, s);
    if (s->probe.fd < 0)
        start_probe(p, s);
}

/* The forwarder keeps this time itself, so that the limit also holds while the agent is down or has forgotten it.
 * Before the first news, the data can be of any age. */
bool standby_refuses_readers(const struct port *p)
{
    uint32_t limit_ms = p->setup.max_staleness_ms;

    return limit_ms != 0 && (p->fresh_until == 0 || p->now - p->fresh_until >= limit_ms);
}

static void report_staleness(struct port *p)
{
    if (p->now < p->fresh_until) {
        p->report.stale_since = 0;
        port_schedule(p, p->fresh_until);
    } else if (p->fresh_until != 0) {
        p->report.stale_since = p->fresh_until;
    }
}

void standby_run_timers(struct port *p)
{
    report_staleness(p);
    for (struct server *s = p->servers; s < p->servers + SERVER_SLOTS; s++) {
        if (s->listed || s->connections == 0)
            continue;
        if (p->now >= s->probe_at)
            check_unlisted(p, s);
        port_schedule(p, s->probe_at);
    }
}
