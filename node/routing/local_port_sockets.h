/* local_port_sockets.h: the listening sockets of the local port, and the way to its forwarder. */
#ifndef PGMESH_NODE_ROUTING_LOCAL_PORT_SOCKETS_H
#define PGMESH_NODE_ROUTING_LOCAL_PORT_SOCKETS_H

#include "mesh/io/config/config.h"
#include "node/port/protocol.h"

#include <sys/un.h>

struct port_listener {
    union {
        union port_address inet;
        struct sockaddr_un local;
        uint8_t bytes[sizeof(struct sockaddr_un)]; /* zeroed first, so addresses can be compared */
    } at;
    bool for_replicas;
    bool optional; /* the IPv6 half of "localhost" or "*", which a host may lack */
    int fd;        /* -1: not bound */
};
struct port_listeners {
    int n;
    struct port_listener of[PORT_LISTENERS_MAX];
};

/* Works out the addresses from the configuration, and binds nothing. */
bool port_listeners_parse(struct port_listeners *l, const struct config *c, struct problem *err);
/* Takes over those of a running forwarder's sockets that are still wanted, and closes the others. */
void port_listeners_adopt(struct port_listeners *l, struct port_fds *fds);
/* Binds what is not bound yet.  Returns false if anything is still missing. */
bool port_listeners_bind(struct port_listeners *l, struct problem *err);
void port_listeners_close(struct port_listeners *l);

bool port_forwarder_check(const struct config *c, struct problem *err);
/* Returns a connection to the running forwarder, or -1 with errno set. */
int port_forwarder_connect(const struct config *c);
/* Starts a forwarder and returns a connection to it, or -1. */
int port_forwarder_start(const struct config *c, struct problem *err);

#endif
