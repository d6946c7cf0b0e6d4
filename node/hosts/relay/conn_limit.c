/* conn_limit.c: see conn_limit.h.  ZeroMQ tells of each connection that begins and ends; none is missed, for it waits until it is heard.
 *
 * To unbind a socket would end all connections that came by it.  So ZeroMQ goes on listening, and the kernel drops what newcomers send. */
#include "node/hosts/relay/conn_limit.h"

#include "mesh/io/system/log.h"

#include <linux/filter.h>
#include <netinet/in.h>
#include <sys/socket.h>

/* The queue of events is long, because ZeroMQ stalls while it is full. */
enum { EVENTS_ROOM = 100000 };

/* Recent kernels let only privileged processes filter a TCP socket. Anybody may demand the highest time to live,
 * which no ordinary packet has. One of the two options fails, by the socket's address family. */
static void demand_highest_ttl(int listener, bool demand)
{
    const int least = demand ? 255 : 0;
    setsockopt(listener, IPPROTO_IP, IP_MINTTL, &least, sizeof least);
    setsockopt(listener, IPPROTO_IPV6, IPV6_MINHOPCOUNT, &least, sizeof least);
}

static void block_listener(struct conn_limit *c, bool full)
{
    static struct sock_filter nothing = {.code = BPF_RET | BPF_K, .k = 0};
    const struct sock_fprog filter = {.len = 1, .filter = &nothing};
    for (int i = 0; i < c->n; i++) {
        int option = full ? SO_ATTACH_FILTER : SO_DETACH_FILTER;
        if (setsockopt(c->listeners[i], SOL_SOCKET, option, &filter, sizeof filter) != 0)
            demand_highest_ttl(c->listeners[i], full);
    }
    c->full = full;
}

bool conn_limit_open(struct conn_limit *c, zsock_t *router, const struct address *listen, int n, int most,
                     struct problem *err)
{
    static const char place[] = "inproc://relay-connections";
    char text[ADDRESS_TEXT_SIZE];

    *c = (struct conn_limit){.router = router, .events = zsock_new(ZMQ_PAIR), .most = most};
    zsock_set_rcvhwm(c->events, EVENTS_ROOM);
    if (zmq_socket_monitor(zsock_resolve(router), place,
                           ZMQ_EVENT_LISTENING | ZMQ_EVENT_ACCEPTED | ZMQ_EVENT_DISCONNECTED) != 0 ||
        zsock_connect(c->events, "%s", place) != 0)
        return problem_fact(err, "could not watch the relay's socket: %s", zmq_strerror(zmq_errno()));

    for (int i = 0; i < n; i++)
        if (zsock_bind(router, "tcp://%s", address_print(text, &listen[i])) < 0)
            return problem_fact(err, "could not listen on %s: %s", text, zmq_strerror(zmq_errno()));
    return true;
}

void conn_limit_close(struct conn_limit *c)
{
    if (c->router)
        zmq_socket_monitor(zsock_resolve(c->router), NULL, 0);
    zsock_destroy(&c->events);
    free(c->connection_of);
}

bool conn_limit_knows(const struct conn_limit *c, int fd, uint64_t connection)
{
    return fd < 0 || (fd < c->n_fds && c->connection_of[fd] == connection);
}

void conn_limit_note(struct conn_limit *c, int fd, uint64_t connection)
{
    if (fd >= c->n_fds) {
        uint64_t *grown = realloc(c->connection_of, 2 * ((size_t)fd + 1) * sizeof *grown);
        if (!grown)
            return;
        c->connection_of = grown;
        while (c->n_fds < 2 * (fd + 1))
            grown[c->n_fds++] = 0;
    }
    c->connection_of[fd] = connection;
}

/* Two parts: the event's number and a value; the endpoint. */
static bool take_event(struct conn_limit *c, void (*closed)(void *arg, uint64_t connection), void *arg)
{
    uint8_t event[6] = {0};
    char endpoint[8];
    uint16_t number;
    uint32_t value;
    void *socket = zsock_resolve(c->events);

    if (zmq_recv(socket, event, sizeof event, ZMQ_DONTWAIT) < 0)
        return false;
    if (zsock_rcvmore(c->events))
        zmq_recv(socket, endpoint, sizeof endpoint, 0);
    memcpy(&number, event, sizeof number);
    memcpy(&value, event + sizeof number, sizeof value);

    if (number == ZMQ_EVENT_LISTENING && c->n < ADDRESSES_MAX)
        c->listeners[c->n++] = (int)value;
    c->size += number == ZMQ_EVENT_ACCEPTED;
    c->size -= number == ZMQ_EVENT_DISCONNECTED && c->size > 0;

    if (number == ZMQ_EVENT_DISCONNECTED && value < (uint32_t)c->n_fds && c->connection_of[value] != 0) {
        closed(arg, c->connection_of[value]);
        c->connection_of[value] = 0;
    }
    return true;
}

/* A full relay opens again only somewhat below its limit, so that it does not change with each connection. */
void conn_limit_serve(struct conn_limit *c, void (*closed)(void *arg, uint64_t connection), void *arg)
{
    while (take_event(c, closed, arg)) {
    }
    if (!c->full && c->size >= c->most) {
        block_listener(c, true);
        log_event(LOG_LEVEL_WARNING, "relay_full",
                  "the relay has reached its limit with %d open connections: not accepting new connections",
                  c->size);
    } else if (c->full && c->size < c->most - c->most / 32) {
        block_listener(c, false);
        log_event(LOG_LEVEL_INFO, "relay_open", "%d connections are open: accepting new connections again",
                  c->size);
    }
}
