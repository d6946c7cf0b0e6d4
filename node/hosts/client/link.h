/* link.h: a host's connection to one relay, encrypted both ways (CURVE): the host knows the relay's key, and presents its site key. */
#ifndef PGMESH_NODE_HOSTS_CLIENT_LINK_H
#define PGMESH_NODE_HOSTS_CLIENT_LINK_H

#include "mesh/hosts/session.h"
#include "mesh/io/util/address.h"

#include <czmq.h>

struct link {
    struct address at;
    char ip[ADDRESS_IP_SIZE]; /* that it connects to; "": `at` is a name, and awaits link_connect() */
    uint8_t relay[KEY_SIZE];  /* its CURVE key */
    int site_key;             /* the cluster whose key it shows, by the caller's number */
    zsock_t *socket, *events;
    bool lost; /* given up: whoever wants that relay again needs another connection */
    struct session session;
    uint16_t outage_turn; /* the position whose outage was reported last */
    /* Which clusters it is for, by the caller's numbers, in the order of the last HELLO. */
    int n;
    uint16_t clusters[HOST_CLUSTERS_MAX];
};

/* It is made in the background.  `site_key`: our CURVE secret. */
struct link *link_open(const struct address *at, const uint8_t relay[static KEY_SIZE],
                       const uint8_t site_key[static KEY_SIZE], instant now);
void link_connect(struct link *l, const char *ip);
void link_close(struct link **link);

void link_send(struct link *l, const uint8_t *bytes, size_t n);
/* The next message: true, and it is to be closed by zmq_msg_close().  At once. */
bool link_receive(struct link *l, zmq_msg_t *message);
/* What became of the connection since the last call. */
enum link_fate {
    LINK_HOLDS,
    LINK_LOST,    /* refused or reset */
    LINK_SHUT_OUT /* the relay does not take our key */
};
enum link_fate link_fate(struct link *l);

#endif
