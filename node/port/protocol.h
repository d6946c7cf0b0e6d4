/* protocol.h: the messages between an agent and its forwarder, pgmesh-port.
 *
 * They travel over a SOCK_SEQPACKET socket, STATE/port.sock, one struct per packet.  A forwarder outlives
 * upgrades of its agent, so the layout is frozen: fields may only be appended to a message, a reader treats
 * missing fields as zero, and both sides ignore kinds that they do not know. */
#ifndef PGMESH_NODE_PORT_PROTOCOL_H
#define PGMESH_NODE_PORT_PROTOCOL_H

#include <netinet/in.h>
#include <stddef.h>
#include <stdint.h>

enum {
    PORT_LISTENERS_MAX = 16,
    PORT_SERVERS_MAX = 32,
    PORT_ADDRESSES_MAX = 4, /* of one server whose name resolves to several */
    PORT_NAME_SIZE = 64,
    PORT_CLUSTER_ID_SIZE = 16,
    PORT_QUESTION_SIZE = 24
};

enum port_kind {
    PORT_START = 1,  /* to a new forwarder's standard input, with the listening control socket attached */
    PORT_HELLO,      /* to the agent: struct port_setup, with the listeners that the forwarder has */
    PORT_SETUP,      /* to the forwarder: struct port_setup, with the listeners that it should have */
    PORT_ROUTE,      /* to the forwarder: struct port_route */
    PORT_REPORT,     /* to the agent: struct port_report */
    PORT_GOODBYE,    /* to the forwarder: the agent was stopped; exit when unused, unless it comes back */
    PORT_QUIT,       /* to the forwarder: no port is configured any more */
    PORT_SOCKET_FILE /* to the forwarder: a descriptor of the file STATE/port.sock, to notice its removal */
};

struct port_setup {
    uint32_t kind;
    uint32_t wait_ms, max_connections;
    uint8_t for_replicas[PORT_LISTENERS_MAX]; /* one flag for each attached listener */
    uint8_t cluster_id[PORT_CLUSTER_ID_SIZE];
    char cluster[PORT_NAME_SIZE];
    uint32_t max_staleness_ms; /* 0: no limit */
};

union port_address {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

struct port_server {
    uint32_t id;
    uint8_t is_primary, is_local; /* is_local: 2 in this host's site, 1 in its region */
    uint8_t n_addresses, unused;
    char name[PORT_NAME_SIZE];
    union port_address addresses[PORT_ADDRESSES_MAX];
};

/* How the forwarder makes sure that the route's primary still is the primary (confirm.c).  It sends `question` and
 * eight bytes of its own to the member in one datagram.  The answer is those eight bytes, and 1 for yes or 0 for no. */
struct port_confirmation {
    int64_t vouched_until;     /* milliseconds of CLOCK_MONOTONIC; until then the agent's word is enough */
    union port_address member; /* without a family: this port, at the address of the server */
    uint8_t question[PORT_QUESTION_SIZE];
    uint32_t required; /* 0: the agent is too old to fill this in */
};

struct port_route {
    uint32_t kind;
    uint32_t hold_ms; /* not 0: a planned switchover is under way; drain for at most this long */
    uint64_t term;
    uint32_t delay_ms;     /* when the primary changes, new connections wait this long (hosts_delay) */
    uint8_t promoting;     /* the primary was elected and does not accept writes yet */
    uint8_t doubted;       /* the cluster does not currently see the primary accepting writes */
    uint8_t keep_replicas; /* the agent has no news of the standbys yet */
    uint8_t n_servers;     /* the primary, and the standbys that are fit to read from */
    struct port_server servers[PORT_SERVERS_MAX];
    struct port_confirmation confirmation;
    uint64_t upgrading;  /* 1: the primary has stopped for a major upgrade or a restore */
    int64_t fresh_until; /* milliseconds of CLOCK_MONOTONIC; until then the standbys are known to keep up */
};

struct port_report {
    uint32_t kind;
    uint32_t pid;
    uint32_t connections, waiting, max_connections;
    uint32_t drained; /* a switchover is under way, and no transaction is known to be running */
    uint64_t term;
    uint64_t accepted, resets, refused_unavailable, refused_full; /* since the forwarder started */
    uint64_t outage_term; /* the last term whose outage was measured; 0: none */
    uint64_t outage_ms;
    uint64_t confirms;        /* 1: this forwarder knows struct port_confirmation */
    char version[16];         /* "": 0.3, or 0.2 without `confirms` */
    uint64_t knows_staleness; /* 1: this forwarder fills in the next field, and obeys max_staleness_ms */
    int64_t
        stale_since; /* when fresh_until passed, or the forwarder started without news; 0: it has not passed */
};

union port_message {
    uint32_t kind;
    struct port_setup setup;
    struct port_route route;
    struct port_report report;
};

struct port_fds {
    int n;
    int fd[PORT_LISTENERS_MAX];
};

/* Sends one message without blocking.  `fds` may be NULL; the caller keeps its descriptors. */
bool port_send(int socket, const void *message, size_t size, const struct port_fds *fds);

enum port_received { PORT_RECEIVED, PORT_NOTHING, PORT_CLOSED };
/* Receives one message without blocking.  The caller owns the descriptors in `fds`. */
enum port_received port_receive(int socket, union port_message *message, struct port_fds *fds);
void port_close_fds(struct port_fds *fds);

bool port_address_is_loopback(const union port_address *address);

#endif
