/* host_state.h: the state of an application host, which its loop's thread owns.  For host.c and relays.c. */
#ifndef PGMESH_NODE_HOSTS_CLIENT_HOST_STATE_H
#define PGMESH_NODE_HOSTS_CLIENT_HOST_STATE_H

#include "node/hosts/client/cluster.h"
#include "node/hosts/client/link.h"
#include "node/hosts/client/reachability.h"

enum { LINKS_MAX = 128 };

struct host {
    const char *const *files;
    int n, n_files;
    struct followed **of;
    int n_links;
    struct link *links[LINKS_MAX];
    zpoller_t *poller;
    struct reach *reach;
    const char *why; /* a relay was given up last */
    bool told_too_many;
    int epoll, bell; /* control sockets; a pooler's state has changed */
    uint8_t out[HOSTS_MESSAGE_MAX];
};

#endif
