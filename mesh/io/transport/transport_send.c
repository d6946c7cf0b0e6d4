/* transport_send.c: which way a frame goes to its peer, and which links are made anew. */
#include "mesh/io/transport/transport_state.h"

enum {
    BACK_SILENCES = 2, /* a connection by which nothing came for so long is no way back */
    PLAIN_SILENCES = 5, /* after a new connection of the peer, frames go without marks for so long */
    BIND_AGAIN_MS = 5, /* when a port that was given back is asked for again */
    YOUNG_MS = 700,
};

/* A link that nobody polls has its echoes taken in when they are wanted, not when they come; and always before one is
 * missed.  A frame among them was sent because the peer has no connection to us any more: from now on the link is watched,
 * and the next one is not lost. */
static bool works(struct transport *t, struct link *l, instant now)
{
    if (!link_watched(l, &t->identity, now) && link_wants_echo(l, &t->identity, now))
        transport_hear(t, l, now);
    return link_is_up(l, &t->identity, now);
}

/* By the connection by which it sends to us: ours may lack a handshake or a lost SYN yet. */
static bool send_back(struct transport *t, const struct peer *p, const uint8_t *bytes, size_t n, instant now)
{
    const struct route *newest = &p->routes[0];
    for (const struct route *r = p->routes; r < p->routes + ROUTES; r++)
        if (r->heard.boot_ns > newest->heard.boot_ns)
            newest = r;
    if (instant_is_never(newest->heard) ||
        instant_elapsed_least(now, newest->heard).ns > BACK_SILENCES * t->identity.silence.ns)
        return false;
    t->unsure = true;
    return zmq_send(t->router, newest->id, newest->n, ZMQ_DONTWAIT | ZMQ_SNDMORE) >= 0 &&
           zmq_send(t->router, bytes, n, ZMQ_DONTWAIT) >= 0;
}

/* For the next frame to that peer.  One that is silent or has just connected may be an older program by now, and gets none.  Its word that
 * it hears us stands for an echo only where we have a single way to it. */
static uint8_t take_mark(const struct transport *t, struct peer *p, instant now)
{
    bool heard = p->came && instant_elapsed_least(now, p->connected).ns > PLAIN_SILENCES * t->identity.silence.ns;
    bool quiet = p->hears_us && p->known.n == 1 && !p->links[0].old && !t->renewal.active;
    p->came = p->hears_us = false;
    return !heard ? MARK_NONE : quiet ? MARK_HEARD | MARK_QUIET : MARK_HEARD;
}

static bool send_on(struct transport *t, struct link *l, const uint8_t *bytes, size_t n, uint8_t mark,
                    instant now)
{
    bool sent = link_send(l, &t->identity, bytes, n, mark, now);
    if (sent)
        t->counters.sent++;
    else
        t->counters.send_failed++;
    t->unsure = t->unsure || link_watched(l, &t->identity, now);
    return sent;
}

void transport_send(struct transport *t, member_id to, const uint8_t *bytes, size_t n, instant now)
{
    struct peer *p = transport_peer_of(t, to);
    struct link *first = NULL;
    if (p == NULL)
        return;
    uint8_t mark = take_mark(t, p, now);
    for (int i = 0; i < p->known.n; i++) {
        struct link *l = &p->links[i];
        if (l->socket == NULL && instant_is_never(l->opened))
            transport_open_link(t, p, l, i, now);
        if (first == NULL && works(t, l, now))
            first = l;
    }
    for (int i = 0; i < p->known.n; i++) {
        struct link *l = &p->links[i];
        bool wanted = first == NULL || l == first || link_wants_copy(l, &t->identity, now);
        if (wanted && !send_on(t, l, bytes, n, mark, now) && l == first)
            first = NULL; /* the rest of the links gets it as well */
    }
    for (int i = 0; t->has_names && i < p->known.n; i++) {
        struct link *trial = transport_trial_open(t, p, i, now);
        if (trial)
            send_on(t, trial, bytes, n, MARK_NONE, now);
    }
    if (t->renewal.active && t->renewal.peer == to)
        send_on(t, &t->renewal.link, bytes, n, MARK_NONE, now);
    if (first == NULL && send_back(t, p, bytes, n, now))
        t->counters.sent_back++;
}

void transport_linger(struct transport *t, int ms)
{
    for (int i = 0; i < t->n_peers; i++)
        for (int j = 0; j < ADDRESSES_MAX; j++)
            if (t->peers[i].links[j].socket != NULL)
                zmq_setsockopt(t->peers[i].links[j].socket, ZMQ_LINGER, &ms, sizeof ms);
    if (t->router != NULL)
        zmq_setsockopt(t->router, ZMQ_LINGER, &ms, sizeof ms);
}

/* A link that is being made: its connection gets the shorter retransmission timeout before the handshake, not after it. */
static bool young(const struct link *l, instant now)
{
    return instant_is_never(l->echoed) && instant_elapsed_most(now, l->opened).ns < span_ms(YOUNG_MS).ns;
}

static instant tend_links(struct transport *t, instant now)
{
    if (t->unbound > 0) {
        transport_bind_again(t);
        if (t->unbound > 0)
            return instant_add(now, span_ms(BIND_AGAIN_MS));
    }
    if (!instant_is_never(t->tended) &&
        instant_elapsed_most(now, t->tended).ns < t->identity.silence.ns * 3 / 8)
        return instant_add(t->tended, (span){t->identity.silence.ns * 3 / 4});
    t->tended = now;
    transport_renewal_drive(t, now);
    for (int i = 0; i < t->n_peers; i++) {
        struct peer *p = &t->peers[i];
        for (int j = 0; j < p->known.n; j++) {
            struct link *l = &p->links[j];
            if (instant_is_never(l->opened))
                continue;
            bool up = works(t, l, now);
            if (young(l, now))
                link_want_rto();
            if (up || (!link_is_stale(l, &t->identity, now) && !transport_other_key(p, l, &t->identity, now)))
                continue;
            transport_open_link(t, p, l, j, now);
            t->counters.rebuilt++;
        }
    }
    return instant_add(now, (span){t->identity.silence.ns * 3 / 4});
}

instant transport_tend(struct transport *t, instant now)
{
    instant next = tend_links(t, now);
    link_lower_rto(now);
    return next;
}
