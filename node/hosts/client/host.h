/* host.h: an application host: follows clusters of which it is no member, over links to relays; for each cluster two, in two sites. */
#ifndef PGMESH_NODE_HOSTS_CLIENT_HOST_H
#define PGMESH_NODE_HOSTS_CLIENT_HOST_H

#include "node/hosts/client/cluster.h"
#include "node/hosts/client/link.h"
#include "node/hosts/client/reachability.h"

enum { LINKS_MAX = 128 };
/* A name is looked up again soon only while it has no address, or after its relay was lost. */
enum { LOOKUP_SOON_MS = 2000, LOOKUP_SELDOM_MS = 60000 };

/* The loop's thread owns this. */
struct host {
    const char *const *files;
    int n, n_files;
    struct followed **of;
    int n_links;
    struct link *links[LINKS_MAX];
    zpoller_t *poller;
    struct reach reach;
    const char *why; /* a relay was given up last */
    bool told_too_many;
    int epoll, bell; /* control sockets; a pooler's state has changed */
    uint8_t out[HOSTS_MESSAGE_MAX];
};

/* `files`: host.conf of each cluster.  Until a signal asks for the end; the exit status.  `check`: only looks whether it could start. */
int host_run(const char *const *files, int n, bool check);

#endif
