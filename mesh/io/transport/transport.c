/* transport.c: sockets, links, and who may connect. */
#include "mesh/io/transport/transport.h"

#include "mesh/io/util/file_tree.h"
#include "mesh/wire/frame.h"
#include "mesh/io/transport/transport_state.h"

#include <errno.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <zmq.h>

enum {
    ZAP_PER_TURN = 64, /* handshakes answered before the loop looks at something else */
    DOMAIN_SIZE = 16,
    USER_SIZE = 24,
    RATE_DEFAULT = 2000,
    BURST_DEFAULT = 500,
    SOCKETS_MAX = 65535, /* ZeroMQ's own limit, which keeps 12 bytes for each that there may be */
    SOCKETS_PER_CLUSTER =
        2 +
        2 * MEMBERS_MAX *
            ADDRESSES_MAX, /* one of its own, and for each peer's address that something is sent to one, or two */
};

/* ---- the hub: context and ZAP (RFC 27) ---------------------------------------------------------------------------- */

/* libzmq aborts when the scheduler refuses what it was told to ask for, so ask first. */
static bool may_be_realtime(void)
{
    struct sched_param now, wanted = {.sched_priority = 1};
    int policy = sched_getscheduler(0);
    if (policy < 0 || sched_getparam(0, &now) != 0)
        return false;
    if (sched_setscheduler(0, SCHED_RR | SCHED_RESET_ON_FORK, &wanted) != 0)
        return false;
    sched_setscheduler(0, policy, &now);
    return true;
}

struct transport_hub *transport_hub_open(int clusters, bool realtime, struct problem *err)
{
    struct transport_hub *hub = calloc(1, sizeof *hub);
    int zero = 0, sockets = clusters * SOCKETS_PER_CLUSTER;
    if (hub == NULL || (hub->context = zmq_ctx_new()) == NULL) {
        free(hub);
        problem_fact(err, "could not start ZeroMQ: %s", zmq_strerror(errno));
        return NULL;
    }
    zmq_ctx_set(hub->context, ZMQ_IO_THREADS, 1);
    zmq_ctx_set(hub->context, ZMQ_MAX_SOCKETS, sockets < SOCKETS_MAX ? sockets : SOCKETS_MAX);
    zmq_ctx_set(hub->context, ZMQ_BLOCKY, 0);
    if (realtime && may_be_realtime()) {
        zmq_ctx_set(hub->context, ZMQ_THREAD_SCHED_POLICY, SCHED_RR);
        zmq_ctx_set(hub->context, ZMQ_THREAD_PRIORITY, 1);
    }
    /* Before any other bind: while nobody answers ZAP requests, libzmq lets every key in. */
    hub->zap = zmq_socket(hub->context, ZMQ_REP);
    if (hub->zap == NULL || zmq_setsockopt(hub->zap, ZMQ_LINGER, &zero, sizeof zero) != 0 ||
        zmq_bind(hub->zap, "inproc://zeromq.zap.01") != 0) {
        problem_fact(err, "could not set up authentication for the mesh: %s", zmq_strerror(errno));
        transport_hub_close(&hub);
        return NULL;
    }
    return hub;
}

void transport_hub_close(struct transport_hub **at)
{
    struct transport_hub *hub = *at;
    if (hub == NULL)
        return;
    for (int i = 0; i < HUB_CLUSTERS_MAX; i++)
        if (hub->clusters[i])
            transport_close(&(struct transport *){hub->clusters[i]});
    if (hub->zap)
        zmq_close(hub->zap);
    zmq_ctx_term(hub->context);
    free(hub);
    *at = NULL;
}

int transport_hub_fd(const struct transport_hub *hub)
{
    return link_fd(hub->zap);
}

/* The parts of a ZAP request that matter; the others are read and forgotten. */
struct zap_request {
    char id[32];
    size_t id_len;
    char domain[DOMAIN_SIZE];
    bool curve;
    uint8_t key[KEY_SIZE];
    bool has_key;
};

enum { ZAP_VERSION, ZAP_ID, ZAP_DOMAIN, ZAP_ADDRESS, ZAP_IDENTITY, ZAP_MECHANISM, ZAP_CREDENTIALS };

static void zap_part(struct zap_request *r, int part, const void *bytes, size_t n)
{
    if (part == ZAP_ID && n <= sizeof r->id) {
        memcpy(r->id, bytes, n);
        r->id_len = n;
    } else if (part == ZAP_DOMAIN && n < sizeof r->domain) {
        memcpy(r->domain, bytes, n);
    } else if (part == ZAP_MECHANISM) {
        r->curve = n == 5 && memcmp(bytes, "CURVE", 5) == 0;
    } else if (part == ZAP_CREDENTIALS && n == KEY_SIZE) {
        memcpy(r->key, bytes, n);
        r->has_key = true;
    }
}

static bool zap_receive(struct transport_hub *hub, struct zap_request *r)
{
    zmq_msg_t msg;
    int more = 1;
    *r = (struct zap_request){0};
    zmq_msg_init(&msg);
    for (int part = 0; more && zmq_msg_recv(&msg, hub->zap, ZMQ_DONTWAIT) >= 0; part++) {
        zap_part(r, part, zmq_msg_data(&msg), zmq_msg_size(&msg));
        more = zmq_msg_more(&msg);
    }
    zmq_msg_close(&msg);
    return !more;
}

static void zap_reply(struct transport_hub *hub, const struct zap_request *r, const char *status,
                      const char *text, const char *user)
{
    zmq_send(hub->zap, "1.0", 3, ZMQ_SNDMORE);
    zmq_send(hub->zap, r->id, r->id_len, ZMQ_SNDMORE);
    zmq_send(hub->zap, status, strlen(status), ZMQ_SNDMORE);
    zmq_send(hub->zap, text, strlen(text), ZMQ_SNDMORE);
    zmq_send(hub->zap, user, strlen(user), ZMQ_SNDMORE);
    zmq_send(hub->zap, "", 0, 0);
}

static struct transport *of_domain(const struct transport_hub *hub, const char *domain)
{
    char *end;
    long number = strtol(domain, &end, 10);
    bool good = domain[0] && *end == '\0' && number >= 0 && number < HUB_CLUSTERS_MAX;
    return good ? hub->clusters[number] : NULL;
}

static const struct peer *of_curve(const struct transport *t, const uint8_t key[static KEY_SIZE])
{
    for (int i = 0; i < t->n_peers; i++)
        for (int k = 0; k < t->peers[i].n_curve; k++)
            if (memcmp(t->peers[i].curve[k], key, KEY_SIZE) == 0)
                return &t->peers[i];
    return NULL;
}

/* What a connection is known by from its handshake on: the member and the key that it showed. */
static void user_of(char user[static USER_SIZE], member_id id, const uint8_t key[static KEY_SIZE])
{
    char *at = user + snprintf(user, USER_SIZE, "%u ", (unsigned)id);
    hex_put(at, key, 8);
}

bool transport_hub_serve(struct transport_hub *hub)
{
    struct zap_request r;
    char user[USER_SIZE];
    for (int i = 0; i < ZAP_PER_TURN; i++) {
        if (!zap_receive(hub, &r))
            return false;
        struct transport *t = of_domain(hub, r.domain);
        const struct peer *peer = t && r.curve && r.has_key ? of_curve(t, r.key) : NULL;
        if (peer) {
            user_of(user, peer->known.id, r.key);
            zap_reply(hub, &r, "200", "OK", user);
            continue;
        }
        if (t)
            t->counters.refused_key++;
        zap_reply(hub, &r, "400", "unknown key", "");
    }
    return true;
}

/* ---- opening and closing ------------------------------------------------------------------------------------------- */

static bool router_options(const struct transport *t, struct problem *err)
{
    char domain[DOMAIN_SIZE];
    int n = snprintf(domain, sizeof domain, "%d", t->number), one = 1, backlog = 512;
    bool good = link_options(t->router, &t->identity) &&
                zmq_setsockopt(t->router, ZMQ_CURVE_SERVER, &one, sizeof one) == 0 &&
                zmq_setsockopt(t->router, ZMQ_ZAP_DOMAIN, domain, (size_t)n) == 0 &&
                zmq_setsockopt(t->router, ZMQ_ROUTER_MANDATORY, &one, sizeof one) == 0 &&
                zmq_setsockopt(t->router, ZMQ_BACKLOG, &backlog, sizeof backlog) == 0;
#ifdef ZMQ_ZAP_ENFORCE_DOMAIN
    /* A second lock: a libzmq without this option still asks our handler, since the domain is not empty. */
    zmq_setsockopt(t->router, ZMQ_ZAP_ENFORCE_DOMAIN, &one, sizeof one);
#endif
    return good || problem_fact(err, "could not set up the mesh socket: %s", zmq_strerror(errno));
}

/* ZeroMQ's socket on [::] takes IPv4 as well, so one on 0.0.0.0 beside it would find the port in use. */
static bool is_served_by_another(const struct transport_options *o, const struct address *a)
{
    return a->port != 0 && strcmp(a->host, "0.0.0.0") == 0 &&
           address_has_dual_stack(o->listen, o->n_listen, a->port);
}

static bool router_bind(struct transport *t, const struct transport_options *o, struct problem *err)
{
    char text[ADDRESS_TEXT_SIZE], endpoint[ENDPOINT_SIZE];
    for (int i = 0; i < o->n_listen; i++)
        if (!is_served_by_another(o, &o->listen[i]))
            t->listen[t->n_listen++] = o->listen[i];
    for (int i = 0; i < t->n_listen; i++) {
        snprintf(endpoint, sizeof endpoint, "tcp://%s", address_print(text, &t->listen[i]));
        if (t->listen[i].port == 0)
            strcpy(strrchr(endpoint, ':'), ":*");
        link_family(t->router, &t->listen[i]);
        if (zmq_bind(t->router, endpoint) != 0) {
            problem_fact(err, "could not listen on %s: %s", text, zmq_strerror(errno));
            return problem_hint(
                err, "If another program uses the port, stop that program. If the address does not belong "
                    "to this host, as with NAT, set \"listen\" in node.conf to a local address.");
        }
        size_t n = ENDPOINT_SIZE;
        zmq_getsockopt(t->router, ZMQ_LAST_ENDPOINT, t->bound[i], &n);
    }
    return true;
}

static bool poll_begin(struct transport *t, struct problem *err)
{
    struct epoll_event e = {.events = EPOLLIN};
    if (t->identity.poll < 0 || epoll_ctl(t->identity.poll, EPOLL_CTL_ADD, link_fd(t->router), &e) != 0)
        return problem_fact(err, "could not poll the mesh socket: %s", strerror(errno));
    link_want_rto(); /* what the router accepts later inherits it */
    return true;
}

bool transport_add(struct transport *t, const struct transport_peer *peer, struct problem *err)
{
    if (t->n_peers == MEMBERS_MAX)
        return problem_fact(err, "too many members");
    t->peers[t->n_peers] = (struct peer){.tokens = t->burst};
    if (!transport_set_keys(&t->peers[t->n_peers], peer, err))
        return false;
    t->n_peers++;
    return true;
}

void transport_drop(struct transport *t, member_id id)
{
    struct peer *p = transport_peer_of(t, id);
    if (p == NULL)
        return;
    for (int i = 0; i < ADDRESSES_MAX; i++)
        link_close(&p->links[i], &t->identity);
    transport_names_forget(t, p);
    if (t->renewal.active && t->renewal.peer == id) {
        link_close(&t->renewal.link, &t->identity);
        t->renewal.active = false;
    }
    *p = t->peers[--t->n_peers];
}

struct transport *transport_open(struct transport_hub *hub, const struct transport_options *o,
                                 struct problem *err)
{
    struct transport *t = calloc(1, sizeof *t);
    int number = 0;
    while (number < HUB_CLUSTERS_MAX && hub->clusters[number])
        number++;
    if (t == NULL || number == HUB_CLUSTERS_MAX) {
        free(t);
        problem_fact(err, "too many clusters in one process");
        return NULL;
    }
    zmq_msg_init(&t->packet);
    t->hub = hub;
    t->number = number;
    t->rate = o->frames_per_s ? o->frames_per_s : RATE_DEFAULT;
    t->burst = o->burst ? o->burst : BURST_DEFAULT;
    t->identity.silence = o->silence;
    t->identity.poll = epoll_create1(EPOLL_CLOEXEC);
    bool good = keys_curve_secret(t->identity.secret, &o->key->secret) &&
                keys_curve_public(t->identity.public, o->key->public);
    if (!good)
        problem_fact(err, "the member's key is invalid");
    for (int i = 0; good && i < o->n_peers; i++)
        good = transport_add(t, &o->peers[i], err);
    hub->clusters[number] = t;
    t->router = good ? zmq_socket(hub->context, ZMQ_ROUTER) : NULL;
    if (t->router == NULL || !router_options(t, err) || !router_bind(t, o, err) || !poll_begin(t, err))
        transport_close(&t);
    return t;
}

void transport_close(struct transport **at)
{
    struct transport *t = *at;
    if (t == NULL)
        return;
    while (t->n_peers > 0)
        transport_drop(t, t->peers[0].known.id);
    zmq_msg_close(&t->packet);
    if (t->router)
        zmq_close(t->router);
    t->hub->clusters[t->number] = NULL;
    file_close(t->identity.poll);
    keys_wipe(&t->identity, sizeof t->identity);
    free(t);
    *at = NULL;
}

int transport_fd(const struct transport *t)
{
    return t->identity.poll;
}

bool transport_unsure(const struct transport *t)
{
    return t->unsure;
}

uint16_t transport_port(const struct transport *t, int i)
{
    const char *colon = strrchr(t->bound[i], ':');
    return colon ? (uint16_t)atoi(colon + 1) : 0;
}

/* ---- receiving ------------------------------------------------------------------------------------------------------ */

/* Who sent it, as the handshake proved; NULL for a connection without a proof, or of a key that has been replaced since. */
static struct peer *sender(struct transport *t, zmq_msg_t *msg)
{
    char wanted[USER_SIZE];
    const char *user = zmq_msg_gets(msg, "User-Id");
    struct peer *p = user ? transport_peer_of(t, (member_id)strtoul(user, NULL, 10)) : NULL;
    for (int k = 0; p && k < p->n_curve; k++) {
        user_of(wanted, p->known.id, p->curve[k]);
        if (strcmp(user, wanted) == 0)
            return p;
    }
    return NULL;
}

static bool take_token(const struct transport *t, struct peer *p, instant now)
{
    if (!instant_is_never(p->filled)) {
        p->tokens += (double)instant_elapsed_most(now, p->filled).ns * 1e-9 * t->rate;
        if (p->tokens > t->burst)
            p->tokens = t->burst;
    }
    p->filled = now;
    if (p->tokens < 1)
        return false;
    p->tokens -= 1;
    return true;
}

/* The first frame of a connection is echoed, and the first one after the rest that is not `quiet`. */
static bool wants_echo(const struct transport *t, struct peer *p, zmq_msg_t *id, bool quiet, instant now)
{
    struct route *oldest = &p->routes[0];
    size_t n = zmq_msg_size(id);
    if (n > sizeof oldest->id)
        return true;
    for (struct route *r = p->routes; r < p->routes + ROUTES; r++) {
        if (r->n == n && memcmp(r->id, zmq_msg_data(id), n) == 0) {
            r->heard = now;
            if (quiet || instant_elapsed_least(now, r->echoed).ns < echo_rest(&t->identity).ns)
                return false;
            r->echoed = now;
            return true;
        }
        if (r->heard.boot_ns < oldest->heard.boot_ns)
            oldest = r;
    }
    memcpy(oldest->id, zmq_msg_data(id), n);
    oldest->n = (uint8_t)n;
    oldest->echoed = oldest->heard = p->connected = now;
    return true;
}

static void echo(struct transport *t, struct peer *p, zmq_msg_t *route, uint8_t mark, instant now)
{
    static const uint8_t byte = ECHO_READS_MARKS;
    zmq_msg_t id;
    p->came = true;
    p->hears_us = p->hears_us || mark & MARK_HEARD;
    if (!wants_echo(t, p, route, mark & MARK_QUIET, now))
        return;
    zmq_msg_init(&id);
    zmq_msg_copy(&id, route);
    if (zmq_msg_send(&id, t->router, ZMQ_DONTWAIT | ZMQ_SNDMORE) < 0) {
        zmq_msg_close(&id);
        return;
    }
    if (zmq_send(t->router, &byte, 1, ZMQ_DONTWAIT) == 1)
        t->counters.echoes++;
}

/* What stands in t->packet, of that peer. */
static enum transport_got taken(struct transport *t, struct peer *p, instant now, struct packet *out)
{
    size_t n = zmq_msg_size(&t->packet);
    if (!take_token(t, p, now))
        t->counters.refused_rate++;
    else if (n == 0 || n > FRAME_MAX)
        t->counters.refused_size++;
    else {
        t->counters.received++;
        *out = (struct packet){.from = p->known.id, .bytes = zmq_msg_data(&t->packet), .len = n};
        return TRANSPORT_PACKET;
    }
    return TRANSPORT_REFUSED;
}

/* The rest of a message after its route: the frame into t->packet, and its mark.  false: it has another shape. */
static bool receive_parts(struct transport *t, const zmq_msg_t *route, uint8_t *mark)
{
    zmq_msg_t part;
    int parts = 0;
    bool good = zmq_msg_more(route) && zmq_msg_recv(&t->packet, t->router, ZMQ_DONTWAIT) >= 0;
    *mark = MARK_NONE;
    zmq_msg_init(&part);
    for (bool more = good && zmq_msg_more(&t->packet); more && zmq_msg_recv(&part, t->router, ZMQ_DONTWAIT) >= 0;
         more = zmq_msg_more(&part)) {
        good = ++parts == 1 && zmq_msg_size(&part) == 1;
        if (good)
            *mark = *(const uint8_t *)zmq_msg_data(&part);
    }
    zmq_msg_close(&part);
    return good;
}

/* One message: [route, frame] or [route, frame, mark]. */
static enum transport_got from_router(struct transport *t, instant now, struct packet *out)
{
    enum transport_got got = TRANSPORT_REFUSED;
    zmq_msg_t route;
    zmq_msg_init(&route);
    if (zmq_msg_recv(&route, t->router, ZMQ_DONTWAIT) < 0) {
        zmq_msg_close(&route);
        return TRANSPORT_NOTHING;
    }
    uint8_t mark;
    bool whole = receive_parts(t, &route, &mark);
    struct peer *p = sender(t, &t->packet);
    if (p == NULL)
        t->counters.refused_sender++;
    else if (!whole)
        t->counters.refused_size++;
    else
        got = taken(t, p, now, out);
    if (got == TRANSPORT_PACKET)
        echo(t, p, &route, mark, now);
    zmq_msg_close(&route);
    return got;
}

/* A frame by one of our own connections, from a peer that has none to us. */
static enum transport_got from_links(struct transport *t, instant now, struct packet *out)
{
    for (int i = 0; i < t->n_peers; i++)
        for (int j = 0; j < t->peers[i].known.n; j++) {
            struct link *l = &t->peers[i].links[j];
            if (!link_watched(l, &t->identity, now) || !link_listen(l, &t->identity, &t->packet, now))
                continue;
            if (!l->old)
                return taken(t, &t->peers[i], now, out);
            t->counters.refused_sender++;
            return TRANSPORT_REFUSED;
        }
    if (t->renewal.active)
        transport_hear(t, &t->renewal.link, now);
    transport_trials_hear(t, now);
    return TRANSPORT_NOTHING;
}

enum transport_got transport_receive(struct transport *t, instant now, struct packet *out)
{
    zmq_msg_close(&t->packet);
    zmq_msg_init(&t->packet);
    enum transport_got got = from_router(t, now, out);
    if (got == TRANSPORT_NOTHING)
        got = from_links(t, now, out);
    if (got == TRANSPORT_NOTHING)
        t->unsure = false;
    return got;
}

void transport_count(const struct transport *t, struct transport_counters *c)
{
    *c = t->counters;
}

int transport_link_up(const struct transport *t, member_id peer)
{
    for (int i = 0; i < t->n_peers; i++)
        for (int j = 0; t->peers[i].known.id == peer && j < t->peers[i].known.n; j++)
            if (t->peers[i].links[j].up)
                return j;
    return -1;
}
