/* outage.c: measures how long the applications of this host had no primary.
 *
 * An outage starts with the first request or connection attempt that the old primary refused or left
 * unanswered, and ends when the new primary answers a connection.  If no application wanted anything in
 * between, nothing is reported. */
#include "node/port/port.h"

enum {
    SLOW_QUERY_MS = 5000, /* a request older than this was probably a long query, not a victim of the fault */
    RECONNECT_MS = 1000,  /* a client that takes longer to come back was not waiting for the primary */
    ELSEWHERE_MS = 400,   /* clients that are not back by then may be using another host's port */
    STUCK_MS = 500,       /* a connection that has waited this long shows that the primary is out of reach */
    DEPARTED_MS = 5000,   /* clients that leave a ready primary alone for this long have gone elsewhere */
    LOGIN_MS = 2000,      /* a server that refuses a connection does so within this time */
    RETRY_MS = 30000      /* such a connection within this time of the last one belongs to the same outage */
};

void outage_note_change(struct port *p)
{
    struct outage *o = &p->outage;
    if (o->measuring && !o->reported &&
        (p->promoting || o->dialed_at != 0)) /* the last successor never answered */
        return;
    o->measuring = true;
    o->reported = false;
    o->began_at = o->dialed_at;
    bool recent = o->asked_at != 0 && p->now - o->asked_at <= SLOW_QUERY_MS;
    if (recent && (o->began_at == 0 || o->asked_at < o->began_at))
        o->began_at = o->asked_at;
}

void outage_note_ready(struct port *p)
{
    struct outage *o = &p->outage;
    o->ready_at = p->now;
    if (o->began_at == 0)
        o->began_at = o->dialed_at;
    o->asked_at = o->dialed_at = 0; /* connections that still wait set it again */
    o->measuring = o->measuring && o->began_at != 0;
    port_schedule(p, p->now + ELSEWHERE_MS);
}

static void report_until(struct port *p, port_time end)
{
    p->report.outage_term = p->report.term;
    p->report.outage_ms = (uint64_t)(end - p->outage.began_at);
    p->outage.reported = true;
}

/* Without this, the failed attempts of clients that never came back would count for the next change of primary. */
static void forget_departed(struct port *p)
{
    struct outage *o = &p->outage;
    if (o->dialed_at == 0)
        return;
    if (p->primary == NULL || p->promoting || p->doubted)
        o->wanted_at = p->now;
    else if (p->now - o->wanted_at < DEPARTED_MS)
        port_schedule(p, o->wanted_at + DEPARTED_MS);
    else
        o->dialed_at = 0;
}

/* Behind a load balancer, the clients may reconnect through a port that saw only the end of the outage.  This port must
 * then report the beginning while the relay still collects reports (RELAY_OUTAGE_MS). */
void outage_run_timers(struct port *p)
{
    const struct outage *o = &p->outage;
    forget_departed(p);
    if (!o->measuring || p->primary == NULL || p->promoting || o->dialed_at != 0)
        return;
    if (p->now - o->ready_at < ELSEWHERE_MS)
        port_schedule(p, o->ready_at + ELSEWHERE_MS);
    else if (!o->reported)
        report_until(p, o->ready_at);
}

/* The new primary may be ready and still out of this host's reach.  For its applications it is then not ready. */
void outage_note_waiting(struct port *p, const struct connection *c)
{
    struct outage *o = &p->outage;
    if (c->for_replicas)
        return;
    o->wanted_at = p->now;
    if (o->dialed_at == 0)
        o->dialed_at = c->since;
    if (o->measuring && p->now - c->since >= STUCK_MS && c->since - o->ready_at <= RETRY_MS)
        o->ready_at = p->now;
}

/* A server that is shutting down completes the TLS handshake and then sends an error, which looks like any other
 * answer.  So while the cluster doubts the primary, only a connection that has outlived its login counts. */
void outage_note_answer(struct port *p, const struct connection *c)
{
    bool may_be_refusal = p->doubted && c->encrypted && p->now - c->dialed_at < LOGIN_MS;
    if (!c->for_replicas && p->hold_until == 0 && !may_be_refusal)
        p->outage.asked_at = p->outage.dialed_at = 0;
}

void outage_note_connected(struct port *p, const struct connection *c)
{
    struct outage *o = &p->outage;
    if (!o->measuring || c->for_replicas)
        return;
    /* The same server may have begun another term since the report, and this outage is not that term's. */
    if (!o->reported || p->report.outage_term == p->report.term)
        report_until(p, c->since - o->ready_at > RECONNECT_MS ? o->ready_at : p->now);
    *o = (struct outage){0};
}
