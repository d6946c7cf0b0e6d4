/* connection.c: the sockets and the memory of a connection, from accept() to close(). */
#include "node/port/port.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

static const uint32_t ENDPOINT_EVENTS = EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET;

bool watch_add(struct port *p, struct watch *w, uint32_t events)
{
    struct epoll_event e = {.events = events, .data.ptr = w};
    return epoll_ctl(p->epoll, EPOLL_CTL_ADD, w->fd, &e) == 0;
}

void watch_close(struct watch *w)
{
    if (w->fd >= 0)
        close(w->fd);
    w->fd = -1;
}

/* Makes epoll report the socket again if it is still ready. */
void endpoint_rearm(struct port *p, struct endpoint *e)
{
    struct epoll_event event = {.events = ENDPOINT_EVENTS, .data.ptr = e};
    if (e->batching)
        event.events &= ~(uint32_t)EPOLLIN;
    epoll_ctl(p->epoll, EPOLL_CTL_MOD, e->watch.fd, &event);
}

void watch_set_keepalives(const struct watch *w, int idle_s, int interval_s, int count)
{
    setsockopt(w->fd, IPPROTO_TCP, TCP_KEEPINTVL, &interval_s, sizeof interval_s);
    setsockopt(w->fd, IPPROTO_TCP, TCP_KEEPCNT, &count, sizeof count);
    setsockopt(w->fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, sizeof idle_s);
}

static void configure_tcp(const struct watch *w)
{
    int on = 1;

    setsockopt(w->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    watch_set_keepalives(w, IDLE_PROBE_S, IDLE_PROBE_S, PROBES_MAX);
    setsockopt(w->fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
}

struct connection *connection_create(struct port *p, int fd, bool is_unix)
{
    struct connection *c = calloc(1, sizeof *c);
    if (!c)
        return NULL;
    c->client = (struct endpoint){.watch = {WATCH_CLIENT, fd}, .writable = true, .is_unix = is_unix};
    c->upstream.watch = (struct watch){WATCH_SERVER, -1};
    c->since = p->now;
    if (!watch_add(p, &c->client.watch, ENDPOINT_EVENTS)) {
        free(c);
        return NULL;
    }
    if (!is_unix)
        configure_tcp(&c->client.watch);
    TAILQ_INSERT_TAIL(&p->starting, c, link);
    p->n_connections++;
    return c;
}

bool server_can_try(const struct port *p, const struct server *s, const struct connection *c)
{
    /* pg_hba.conf often trusts the loopback interface, which a client from elsewhere must not profit from. */
    if (c->is_remote && s->is.n_addresses > 0 &&
        port_address_is_loopback(&s->is.addresses[s->address % s->is.n_addresses]))
        return false;
    return s->error == 0 || p->now >= s->retry_at;
}

int server_connect(const struct server *s)
{
    if (s->is.n_addresses == 0) {
        errno = EDESTADDRREQ;
        return -1;
    }
    const union port_address *to = &s->is.addresses[s->address % s->is.n_addresses];
    int fd = socket(to->any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0 || connect(fd, &to->any, sizeof *to) == 0 || errno == EINPROGRESS)
        return fd;
    int error = errno;
    close(fd);
    errno = error;
    return -1;
}

bool connection_dial(struct port *p, struct connection *c, struct server *s)
{
    c->upstream = (struct endpoint){.watch = {WATCH_SERVER, server_connect(s)}};
    if (c->upstream.watch.fd < 0)
        return false;
    if (!watch_add(p, &c->upstream.watch, ENDPOINT_EVENTS)) {
        watch_close(&c->upstream.watch);
        return false;
    }
    configure_tcp(&c->upstream.watch);
    c->server = s;
    s->connections++;
    c->phase = PHASE_DIALING;
    c->dialed_at = p->now;
    c->address = s->address;
    return true;
}

/* A connection that no server has answered goes back to waiting. */
void connection_detach(struct connection *c)
{
    watch_close(&c->upstream.watch);
    if (c->server)
        c->server->connections--;
    c->server = NULL;
    if (c->phase == PHASE_DIALING || c->phase == PHASE_SENT)
        c->phase = PHASE_WAITING;
}

void connection_end_drain(struct port *p, struct connection *c)
{
    p->n_draining -= c->draining;
    c->draining = false;
}

/* The memory stays until the end of the turn, since events that were already fetched may point to it. */
void connection_close(struct port *p, struct connection *c)
{
    struct connection_list *list = c->phase == PHASE_OPEN ? &p->open : &p->starting;
    TAILQ_REMOVE(list, c, link);
    TAILQ_INSERT_TAIL(&p->closed, c, link);
    connection_end_drain(p, c);
    connection_detach(c);
    watch_close(&c->client.watch);
    c->phase = PHASE_CLOSED;
    p->n_connections--;
}

void connection_reset(struct port *p, struct connection *c)
{
    static const struct linger at_once = {.l_onoff = 1, .l_linger = 0};
    setsockopt(c->client.watch.fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
    setsockopt(c->upstream.watch.fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
    connection_close(p, c);
}

void connections_evict(struct port *p, const struct server *s, bool for_replicas)
{
    for (struct connection *c = TAILQ_FIRST(&p->open), *next; c; c = next) {
        next = TAILQ_NEXT(c, link);
        if (c->server == s && c->for_replicas == for_replicas) {
            connection_reset(p, c);
            p->report.resets++;
        }
    }
    for (struct connection *c = TAILQ_FIRST(&p->starting); c; c = TAILQ_NEXT(c, link))
        if (c->server == s && c->for_replicas == for_replicas)
            connection_detach(c);
    port_schedule(p, p->now);
}

void connections_free_closed(struct port *p)
{
    for (struct connection *c = TAILQ_FIRST(&p->closed), *next; c; c = next) {
        next = TAILQ_NEXT(c, link);
        free(c->client.unsent);
        free(c->upstream.unsent);
        free(c->packet);
        free(c);
    }
    TAILQ_INIT(&p->closed);
}
