/* startup.c: a connection from accept() until a server has answered it.
 *
 * Exactly one packet is read from the client: its startup packet, a request for encryption, or a TLS
 * ClientHello.  None of them can contain a statement, so the packet may be offered to one server after
 * another.  Whatever the client sent behind it stays unread until a server has answered. */
#include "node/port/port.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
    SILENT_MS = 60000,   /* PostgreSQL's default authentication_timeout */
    REFUSE_MS = 2000,    /* for a client to send the packet that an error can answer */
    DIAL_MS = 1500,      /* long enough for one lost SYN to be repeated */
    SLOW_DIAL_MS = 3000, /* A primary can keep its lease over a round trip that exceeds DIAL_MS. */
    TICK_MS = 20,        /* Short, because a client that waits for a server can lose this much time. */
    REJECTIONS_MAX = 3,  /* A repeated close tells a rejected packet from a server that has just died. */
    SLOW_TICK_MS = 500,  /* Enough for a client that has sent no packet yet, whose limits are seconds. */
    ACCEPTS_PER_TURN = 64,
    OVERFLOW_MAX = 64 /* connections beyond the limit that are being refused */
};

static void drop_packet(struct connection *c)
{
    free(c->packet);
    c->packet = NULL;
    c->packet_size = 0;
}

/* Tells the client to continue without encryption, and expects its next packet. */
static void decline_encryption(struct port *p, struct connection *c)
{
    drop_packet(c);
    c->phase = PHASE_READING;
    if (send(c->client.watch.fd, "N", 1, MSG_NOSIGNAL) != 1)
        connection_close(p, c);
    else if (c->client.readable)
        endpoint_rearm(p, &c->client);
}

/* Clients do not display an error that answers a request for encryption, so that is declined first. */
static void refuse_client(struct port *p, struct connection *c, enum refusal why)
{
    if (c->refusal == REFUSAL_NONE)
        c->since = p->now;
    c->refusal = why;
    connection_detach(c);
    if (c->kind == PACKET_ENCRYPTION_REQUEST)
        decline_encryption(p, c);
    else
        refusal_send(p, c);
}

static void fail_attempt(struct port *p, struct connection *c, int error)
{
    c->rejections = 0;
    route_note_failure(p, c->server, c->address, error);
    connection_detach(c);
    port_schedule(p, p->now + (c->for_replicas ? 0 : TICK_MS));
}

/* PostgreSQL answers every packet, except that it closes the connection on one that is too long, and on a TLS
 * handshake that it does not expect.  That says nothing about the server, so other clients must not wait for it.
 * A server that has just died looks the same, but refuses the next attempt. */
static void handle_close(struct port *p, struct connection *c, int error)
{
    if (c->kind != PACKET_OVERSIZED && c->kind != PACKET_TLS_HELLO) {
        fail_attempt(p, c, error);
    } else if (++c->rejections < REJECTIONS_MAX) {
        connection_detach(c);
        port_schedule(p, p->now + TICK_MS);
    } else {
        connection_close(p, c);
    }
}

static void open_connection(struct port *p, struct connection *c)
{
    c->replication = packet_asks_for_replication(c->packet, c->packet_size);
    drop_packet(c);
    if (c->server->error != 0)
        port_schedule(p, p->now); /* others are waiting for this server */
    c->server->error = 0;
    TAILQ_REMOVE(&p->starting, c, link);
    TAILQ_INSERT_TAIL(&p->open, c, link);
    c->phase = PHASE_OPEN;
    outage_note_connected(p, c);
    c->since = p->now;
    forward_bytes(p, c);
}

static void read_answer(struct port *p, struct connection *c)
{
    static const char cannot_connect_now[] = "\0C57P03";
    char answer[256];
    ssize_t n = recv(c->upstream.watch.fd, answer, sizeof answer, MSG_PEEK);
    if (n < 0 && errno == EAGAIN) {
        c->upstream.readable = false;
    } else if (n <= 0) {
        handle_close(p, c, n == 0 ? ECONNRESET : errno);
    } else if (answer[0] == 'E' && memmem(answer, (size_t)n, cannot_connect_now, sizeof cannot_connect_now)) {
        fail_attempt(p, c, SERVER_NOT_ACCEPTING);
    } else if (c->ping == PING_SENT) {
        ping_pass(p, c);
    } else if (answer[0] == 'N' && c->kind == PACKET_ENCRYPTION_REQUEST) {
        recv(c->upstream.watch.fd, answer, 1, 0);
        decline_encryption(p, c);
    } else if (confirm_admits(p, c)) {
        open_connection(p, c);
    }
}

static void send_packet(struct port *p, struct connection *c)
{
    size_t size;
    const void *packet = ping_choose_packet(c, &size);
    ssize_t n = send(c->upstream.watch.fd, packet, size, MSG_NOSIGNAL);
    if (n == (ssize_t)size) {
        c->phase = PHASE_SENT;
        confirm_begin(p, c);
    } else if (n >= 0 || errno != EAGAIN) {
        fail_attempt(p, c, n < 0 ? errno : ENOBUFS);
    }
}

static void dial_server(struct port *p, struct connection *c)
{
    struct server *s = route_choose(p, c);
    if (s && !connection_dial(p, c, s))
        route_note_failure(p, s, s->address, errno);
    port_schedule(p, p->now + TICK_MS);
}

/* Gives a server a copy of a cancel request, on a connection that has no client. */
static void copy_cancel(struct port *p, const struct connection *original, struct server *s)
{
    /* Every connection needs a client socket, so one whose peer is closed takes that place. */
    int pair[2];
    if (p->n_connections >= p->report.max_connections + OVERFLOW_MAX ||
        socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair) != 0)
        return;
    close(pair[1]);
    struct connection *c = connection_create(p, pair[0], true);
    if (!c) {
        close(pair[0]);
        return;
    }

    c->for_replicas = true;
    c->kind = PACKET_CANCEL;
    c->packet = malloc(original->packet_size);
    if (!c->packet || !connection_dial(p, c, s)) {
        connection_close(p, c);
        return;
    }
    c->packet_size = original->packet_size;
    memcpy(c->packet, original->packet, c->packet_size);
}

/* A cancel request never waits.  It does not say which server it is for, so on the port for replicas all
 * servers with sessions get it; the others ignore a key that they do not know. */
static void dial_cancel(struct port *p, struct connection *c)
{
    /* A server that is still being promoted has no session of ours, and better things to do. */
    struct server *last = c->for_replicas || p->promoting ? NULL : p->primary;
    for (struct server *s = p->servers; c->for_replicas && s < p->servers + SERVER_SLOTS; s++) {
        if (s->connections == 0)
            continue;
        if (last)
            copy_cancel(p, c, last);
        last = s;
    }
    if (!last || !connection_dial(p, c, last))
        connection_close(p, c);
}

/* The client learns that the request was processed when the server closes the connection. */
static void advance_cancel(struct port *p, struct connection *c)
{
    if (c->phase == PHASE_DIALING && c->upstream.writable)
        c->phase = send(c->upstream.watch.fd, c->packet, c->packet_size, MSG_NOSIGNAL) > 0 ? PHASE_SENT
                                                                                           : PHASE_WAITING;
    if (c->phase == PHASE_WAITING || c->upstream.readable)
        connection_close(p, c);
}

/* Returns true when the packet is complete. */
static bool read_packet(struct port *p, struct connection *c)
{
    for (;;) {
        size_t size = packet_expect_size(c->packet, c->packet_size);
        if (size == c->packet_size)
            return true;

        uint8_t *grown = size ? realloc(c->packet, size) : NULL;
        ssize_t n = 0;
        if (grown) {
            c->packet = grown;
            n = recv(c->client.watch.fd, grown + c->packet_size, size - c->packet_size, 0);
        }
        if (n <= 0) {
            c->client.readable = false;
            if (n == 0 || errno != EAGAIN)
                connection_close(p, c);
            return false;
        }
        c->packet_size += (uint16_t)n;
    }
}

static void route_packet(struct port *p, struct connection *c)
{
    c->phase = PHASE_WAITING;
    c->kind = packet_classify(c->packet, c->packet_size);
    c->encrypted = c->kind == PACKET_ENCRYPTION_REQUEST || c->kind == PACKET_TLS_HELLO;
    if (c->kind == PACKET_CANCEL) {
        connection_detach(c);
        dial_cancel(p, c);
    } else if (c->refusal != REFUSAL_NONE) {
        refuse_client(p, c, c->refusal);
    } else if (c->server) { /* it has declined encryption and expects this packet */
        c->phase = PHASE_DIALING;
        c->dialed_at = p->now;
        send_packet(p, c);
    } else {
        port_schedule(p, p->now);
    }
}

void startup_advance(struct port *p, struct connection *c)
{
    if (c->phase == PHASE_READING) {
        if (c->client.readable && read_packet(p, c))
            route_packet(p, c);
    } else if (c->kind == PACKET_CANCEL) {
        advance_cancel(p, c);
    } else if (c->phase == PHASE_DIALING && c->upstream.writable) {
        c->server->timeouts = 0;
        c->server->is_slow = p->now - c->dialed_at >= DIAL_MS / 2;
        send_packet(p, c);
    } else if (c->phase == PHASE_SENT && c->upstream.readable) {
        read_answer(p, c);
    }
}

void startup_accept(struct port *p, const struct listener *l)
{
    for (int i = 0; i < ACCEPTS_PER_TURN; i++) {
        union port_address peer = {.any.sa_family = AF_UNSPEC};
        socklen_t size = sizeof peer;
        int fd = accept4(l->watch.fd, &peer.any, &size, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (fd < 0 && errno == EAGAIN)
            return;
        if (fd < 0)
            break;

        bool is_unix = peer.any.sa_family == AF_UNIX, full = p->n_connections >= p->report.max_connections;
        struct connection *c = p->n_connections < p->report.max_connections + OVERFLOW_MAX
                                   ? connection_create(p, fd, is_unix)
                                   : NULL;
        if (!c) {
            p->report.refused_full++;
            close(fd);
            continue;
        }

        p->report.accepted++;
        c->for_replicas = l->for_replicas;
        if (!is_unix && !port_address_is_loopback(&peer))
            silence_watch_client(p, c, &peer);
        c->refusal = full ? REFUSAL_FULL : REFUSAL_NONE;
        port_schedule(p, p->now + SLOW_TICK_MS);
    }
    /* The listener is edge-triggered, so that a lack of descriptors cannot make the loop spin. */
    p->accept_at = p->now + 1;
    port_schedule(p, p->accept_at);
}

/* A client that has shut down its sending side may still expect an answer, or may have given up.  It is served if
 * a server takes it at once; otherwise the statements that it left behind would run at some later time. */
static bool has_given_up(const struct port *p, const struct connection *c)
{
    bool has_waited = c->phase == PHASE_WAITING && (c->dialed_at != 0 || p->now - c->since >= TICK_MS);
    return c->client.hung_up && (has_waited || p->now - c->since >= DIAL_MS);
}

/* A short limit finds another address or standby quickly.  But the primary has no substitute, and it can keep its
 * lease over a link on which no handshake meets that limit.  A cancel request has only one attempt. */
static bool dial_is_overdue(const struct port *p, const struct connection *c)
{
    if (c->phase != PHASE_DIALING)
        return false;
    bool is_patient = c->kind == PACKET_CANCEL || (c->server == p->primary && c->server->is_slow);
    return p->now - c->dialed_at >= (is_patient ? SLOW_DIAL_MS : DIAL_MS);
}

static void check_starting(struct port *p, struct connection *c)
{
    port_time waited = p->now - c->since;
    if (c->phase == PHASE_READING) {
        if (waited >= (c->refusal == REFUSAL_NONE ? SILENT_MS : REFUSE_MS))
            connection_close(p, c);
        return;
    }

    if (c->kind == PACKET_CANCEL) {
        if (c->phase == PHASE_WAITING || waited >= SILENT_MS || dial_is_overdue(p, c))
            connection_close(p, c);
        return;
    }

    outage_note_waiting(p, c);
    if (dial_is_overdue(p, c)) {
        c->server->timeouts += c->address == c->server->address; /* Concurrent attempts count once. */
        c->server->is_slow |= c->server->timeouts >= c->server->is.n_addresses;
        fail_attempt(p, c, ETIMEDOUT);
    }
    if (c->server && !c->server->listed)
        connection_detach(c);

    bool unconfirmed = c->phase == PHASE_SENT && !confirm_admits(p, c);
    /* A server that has accepted the connection may be as slow as it likes, while the cluster trusts it. */
    bool hopeless = !c->server || (c->phase == PHASE_DIALING && c->server->error != 0) ||
                    (p->doubted && c->server == p->primary);
    bool overdue = route_count_wait(p, c) >= p->setup.wait_ms;

    if (has_given_up(p, c))
        connection_close(p, c);
    else if (overdue && unconfirmed)
        refuse_client(p, c, REFUSAL_UNCONFIRMED);
    else if (overdue && hopeless)
        refuse_client(p, c, REFUSAL_UNAVAILABLE);
    else if (unconfirmed)
        confirm_repeat(p, c);
    else if (c->phase == PHASE_SENT && c->upstream.readable) /* the answer has waited for the confirmation */
        read_answer(p, c);
    else if (c->phase == PHASE_WAITING)
        dial_server(p, c);
}

void startup_run_timers(struct port *p)
{
    if (p->accept_at != 0 && p->now >= p->accept_at) {
        p->accept_at = 0;
        for (int i = 0; i < p->n_listeners; i++)
            startup_accept(p, &p->listeners[i]);
    }
    if (p->accept_at != 0)
        port_schedule(p, p->accept_at);

    p->report.waiting = 0;
    for (struct connection *c = TAILQ_FIRST(&p->starting), *next; c; c = next) {
        next = TAILQ_NEXT(c, link);
        check_starting(p, c);
        bool waits = c->phase != PHASE_READING && c->phase != PHASE_CLOSED;
        p->report.waiting += waits && p->now - c->since >= TICK_MS;
        port_schedule(p, p->now + (waits ? TICK_MS : SLOW_TICK_MS));
    }
}
