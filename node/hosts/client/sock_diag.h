/* sock_diag.h: this host's TCP connections to other addresses, as its kernel knows them (sock_diag, as an ordinary user).
 *
 * Only connections of the calling process's own network namespace are seen: not those of containers with a network of their own. */
#ifndef PGMESH_NODE_HOSTS_CLIENT_SOCK_DIAG_H
#define PGMESH_NODE_HOSTS_CLIENT_SOCK_DIAG_H

#include "mesh/wire/wire_hosts.h"

#include <netinet/in.h>

/* IPv4 as the IPv6 address ::ffff:A.B.C.D: so do the sockets of many programs have it. */
struct diag_place {
    struct in6_addr ip;
    uint16_t port;
    enum host_contact contact; /* found by sock_diag_look() */
};

/* Fills the contact of each place.  false: the kernel does not tell; all are CONTACT_NONE then. */
bool sock_diag_look(struct diag_place *places, int n);
/* Of two connections, or places, together: one that is stalled among good ones counts, an attempt beside an open one does not. */
enum host_contact contact_sum(enum host_contact a, enum host_contact b);

#endif
