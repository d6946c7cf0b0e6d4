/* link.c: see link.h. */
#include "node/hosts/client/link.h"

#include "mesh/io/crypto/keys.h"

enum { GOODBYE_MS = 200 }; /* A closed socket lingers this long to deliver the goodbye. */

static void connect_to(struct link *l, const uint8_t site_key[static KEY_SIZE])
{
    static unsigned number;
    char place[40], server[41];
    uint8_t public[KEY_SIZE];

    keys_curve_base(public, site_key);
    zmq_z85_encode(server, l->relay, KEY_SIZE);
    zcert_t *cert = zcert_new_from(public, site_key);
    zcert_apply(cert, l->socket);
    zcert_destroy(&cert);
    zsock_set_curve_serverkey(l->socket, server);

    zsock_set_ipv6(l->socket, 1);
    zsock_set_linger(l->socket, 0);
    zsock_set_sndhwm(l->socket, 8); /* what is old when it can be sent is worth nothing */
    zsock_set_rcvhwm(l->socket, 256);
    zsock_set_maxmsgsize(l->socket, HOSTS_MESSAGE_MAX + 64); /* what CURVE adds is counted */
    zsock_set_handshake_ivl(l->socket, 2000);
    zsock_set_reconnect_ivl(l->socket, -1); /* another relay is chosen */

    /* ZeroMQ reports a lost or rejected connection only through a monitor socket. */
    snprintf(place, sizeof place, "inproc://link-%u", ++number);
    zmq_socket_monitor(zsock_resolve(l->socket), place,
                       ZMQ_EVENT_DISCONNECTED | ZMQ_EVENT_CLOSED | ZMQ_EVENT_CONNECT_RETRIED |
                           ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL | ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL |
                           ZMQ_EVENT_HANDSHAKE_FAILED_AUTH);
    zsock_connect(l->events, "%s", place);

    if (!address_is_name(l->at.host))
        link_connect(l, l->at.host);
}

void link_connect(struct link *l, const char *ip)
{
    char text[ADDRESS_TEXT_SIZE];
    struct address at = {.port = l->at.port};
    snprintf(at.host, sizeof at.host, "%s", ip);
    snprintf(l->ip, sizeof l->ip, "%s", ip);
    zsock_connect(l->socket, "tcp://%s", address_print(text, &at));
}

struct link *link_open(const struct address *at, const uint8_t relay[static KEY_SIZE],
                       const uint8_t site_key[static KEY_SIZE], instant now)
{
    struct link *l = zmalloc(sizeof *l);
    l->at = *at;
    memcpy(l->relay, relay, KEY_SIZE);
    l->socket = zsock_new(ZMQ_DEALER);
    l->events = zsock_new(ZMQ_PAIR);
    session_start(&l->session, now);
    connect_to(l, site_key);
    return l;
}

/* Without this the relay reports the host as lost. */
static void say_goodbye(struct link *l)
{
    static const struct hosts_ping goodbye = {.leaving = 1};
    static uint8_t bytes[HOSTS_MESSAGE_MAX];
    if (instant_is_never(l->session.heard))
        return;
    zsock_set_linger(l->socket, GOODBYE_MS);
    link_send(l, bytes, wire_put_hosts_ping(bytes, &goodbye));
}

void link_close(struct link **link)
{
    struct link *l = *link;
    *link = NULL;
    if (!l)
        return;
    say_goodbye(l);
    zmq_socket_monitor(zsock_resolve(l->socket), NULL, 0);
    zsock_destroy(&l->events);
    zsock_destroy(&l->socket);
    free(l);
}

void link_send(struct link *l, const uint8_t *bytes, size_t n)
{
    zmq_send(zsock_resolve(l->socket), bytes, n,
             ZMQ_DONTWAIT); /* not connected yet: a PING brings the next one */
}

bool link_receive(struct link *l, zmq_msg_t *message)
{
    zmq_msg_init(message);
    if (zmq_msg_recv(message, zsock_resolve(l->socket), ZMQ_DONTWAIT) >= 0)
        return true;
    zmq_msg_close(message);
    return false;
}

enum link_fate link_fate(struct link *l)
{
    enum link_fate fate = LINK_HOLDS;
    void *socket = zsock_resolve(l->events);
    uint16_t event;
    while (zmq_recv(socket, &event, sizeof event, ZMQ_DONTWAIT) >= 0) {
        char endpoint[8];
        if (zsock_rcvmore(l->events))
            zmq_recv(socket, endpoint, sizeof endpoint, 0);
        if (event == ZMQ_EVENT_HANDSHAKE_FAILED_AUTH)
            fate = LINK_SHUT_OUT;
        else if (fate == LINK_HOLDS)
            fate = LINK_LOST;
    }
    return fate;
}
