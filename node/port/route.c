/* route.c: applies the agent's routes, and chooses the server for each new connection. */
#include "node/port/port.h"

#include <errno.h>
#include <string.h>
#include <sys/random.h>

enum {
    UPGRADE_WAIT_MS = 600000,    /* the longest that a connection waits for a major upgrade or a restore */
    RETRY_MS = 20,               /* between two attempts on a server that refuses connections */
    RETRY_UNREACHABLE_MS = 5000, /* for a standby that did not answer at all */
    HOPELESS_MS = 5000           /* a transaction this old is unlikely to end during a drain */
};

static void start_drain(struct port *p, uint32_t hold_ms)
{
    p->hold_until = p->now + hold_ms;
    for (struct connection *c = TAILQ_FIRST(&p->starting); c; c = TAILQ_NEXT(c, link))
        if (!c->for_replicas)
            connection_detach(c);
    for (struct connection *c = TAILQ_FIRST(&p->open); c; c = TAILQ_NEXT(c, link)) {
        c->draining = !c->for_replicas && !c->idle && !c->replication && p->now - c->since < HOPELESS_MS;
        p->n_draining += c->draining;
    }
}

static void end_drain(struct port *p)
{
    if (p->hold_until == 0)
        return;
    p->hold_until = 0;
    for (struct connection *c = TAILQ_FIRST(&p->open); c; c = TAILQ_NEXT(c, link)) {
        connection_end_drain(p, c);
        if (c->client.readable)
            endpoint_rearm(p, &c->client);
    }
    port_schedule(p, p->now);
}

static struct server *find_slot(struct port *p, uint32_t id)
{
    struct server *unused = NULL;
    for (struct server *s = p->servers; s < p->servers + SERVER_SLOTS; s++) {
        if (s->is.id == id)
            return s;
        if (!unused && !s->listed && s->connections == 0 && s != p->primary)
            unused = s;
    }
    if (unused) {
        watch_close(&unused->probe);
        *unused = (struct server){.probe = {WATCH_PROBE, -1}};
        if (getrandom(&unused->rank, sizeof unused->rank, GRND_NONBLOCK) < 0)
            unused->rank = id;
    }
    return unused;
}

/* Returns the primary, or NULL if the route names none. */
static struct server *update_servers(struct port *p, const struct port_route *route)
{
    struct server *primary = NULL;
    bool named[SERVER_SLOTS] = {false};

    for (int i = 0; i < route->n_servers && i < PORT_SERVERS_MAX; i++) {
        const struct port_server *is = &route->servers[i];
        struct server *s = is->id != 0 && is->n_addresses <= PORT_ADDRESSES_MAX ? find_slot(p, is->id) : NULL;
        if (!s)
            continue;
        if (memcmp(&s->is.addresses[0].v6, &is->addresses[0].v6, sizeof is->addresses[0].v6) != 0)
            s->address = 0;                       /* the first address is the best one */
        if (is->n_addresses > 0 || s->is.id == 0) /* a restarted agent may not have resolved its name yet */
            s->is = *is;
        s->is.name[PORT_NAME_SIZE - 1] = '\0';
        s->listed = named[s - p->servers] = true;
        watch_close(&s->probe);
        primary = is->is_primary ? s : primary;
    }

    /* A server that is no longer named gets no new sessions. standby.c decides when its readers leave. */
    for (struct server *s = p->servers; s < p->servers + SERVER_SLOTS; s++) {
        if (!s->listed || named[s - p->servers] || (route->keep_replicas && s != p->primary))
            continue;
        s->listed = false;
        s->unlisted_at = s->probe_at = p->now;
    }
    return primary;
}

void route_set_upgrading(struct port *p, bool upgrading)
{
    if (p->upgrading && !upgrading)
        p->upgraded_at = p->now;
    p->upgrading = upgrading;
}

port_time route_count_wait(const struct port *p, const struct connection *c)
{
    port_time waited = p->now - c->since, since_upgrade = p->upgrading ? 0 : p->now - p->upgraded_at;
    return waited < UPGRADE_WAIT_MS && since_upgrade < waited ? since_upgrade : waited;
}

void route_apply(struct port *p, const struct port_route *route)
{
    /* A restarted agent may know less than its predecessor did. */
    if (route->term < p->report.term)
        return;

    bool same_term = route->term == p->report.term, was_ready = p->primary && !p->promoting;
    struct server *primary = update_servers(p, route);
    bool changed = primary != p->primary;
    if (changed && p->primary) {
        outage_note_change(p);
        connections_evict(p, p->primary, false);
    }

    /* A primary that has been ready does not go back to being promoted. */
    p->promoting = route->promoting && (changed || p->promoting);
    if (primary && !p->promoting && (changed || !was_ready)) {
        outage_note_ready(p);
        p->delay_until = p->primary ? p->now + route->delay_ms : 0;
        if (primary->error != 0) /* failures from before it was ready say nothing about its addresses */
            primary->address = 0;
        primary->error = 0;
        primary->may_be_dying = false;
    }

    p->primary = primary;
    confirm_set(p, &route->confirmation, changed || !same_term);
    p->report.term = route->term;
    p->doubted = route->doubted;
    if (route->fresh_until > p->fresh_until)
        p->fresh_until = route->fresh_until;
    route_set_upgrading(p, route->upgrading != 0);

    if (route->hold_ms == 0 || !same_term)
        end_drain(p);
    if (route->hold_ms != 0 && (!p->switching || !same_term))
        start_drain(p, route->hold_ms);
    p->switching = route->hold_ms != 0;
    port_schedule(p, p->now);
}

/* The agent follows another cluster now, whose terms and member ids are unrelated. */
void route_forget(struct port *p)
{
    for (struct server *s = p->servers; s < p->servers + SERVER_SLOTS; s++) {
        connections_evict(p, s, false);
        connections_evict(p, s, true);
        watch_close(&s->probe);
        *s = (struct server){.probe = {WATCH_PROBE, -1}};
    }
    end_drain(p);
    p->primary = NULL;
    p->promoting = p->switching = p->upgrading = false;
    p->fresh_until = 0;
    p->report.stale_since = p->now;
    p->outage = (struct outage){0};
    p->report.term = p->report.outage_term = 0;
}

static struct server *choose_primary(struct port *p, const struct connection *c)
{
    struct server *s = p->primary;
    if (!s || p->promoting || p->upgrading || p->hold_until != 0 || p->now < p->delay_until ||
        !server_can_try(p, s, c))
        return NULL;
    /* A server in crash recovery completes the TLS handshake and then rejects the client, too late for
     * another attempt.  So wait for the cluster's word, but not to the end: that word may never arrive. */
    if (s->error != 0 && p->doubted && p->now - c->since < p->setup.wait_ms / 2)
        return NULL;
    return s;
}

struct server *route_choose(struct port *p, struct connection *c)
{
    /* The last known primary is no substitute, because it may have been replaced. */
    if (c->for_replicas && standby_refuses_readers(p))
        return NULL;

    struct server *s = c->for_replicas ? standby_choose(p, c) : NULL;
    if (!s)
        s = choose_primary(p, c);
    if (s && s->error != 0) /* one client at a time finds out whether it is back */
        s->retry_at = p->now + RETRY_MS;
    return s;
}

/* The next address may be a stale name that swallows packets, so an address is left only for a failure of its own, and
 * not if PostgreSQL has answered there. */
void route_note_failure(struct port *p, struct server *s, unsigned address, int error)
{
    if (address == s->address && error != SERVER_NOT_ACCEPTING)
        s->address++;
    s->error = error;
    bool unreachable = error == ETIMEDOUT || error == EHOSTUNREACH;
    s->retry_at = p->now + (unreachable && s != p->primary ? RETRY_UNREACHABLE_MS : RETRY_MS);
}

static void end_pauses(struct port *p)
{
    for (struct connection *c = TAILQ_FIRST(&p->open); c; c = TAILQ_NEXT(c, link)) {
        if (c->paused_until > p->now) {
            port_schedule(p, c->paused_until);
        } else if (c->paused_until != 0) {
            c->paused_until = 0;
            endpoint_rearm(p, &c->client);
        }
    }
}

void route_run_timers(struct port *p)
{
    if (p->hold_until != 0 && p->now >= p->hold_until) /* the agent may have died during the switchover */
        end_drain(p);
    if (p->hold_until != 0) {
        port_schedule(p, p->hold_until);
        end_pauses(p);
    }
}
