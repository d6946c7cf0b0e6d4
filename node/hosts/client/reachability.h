/* reachability.h: how this host's applications reach the primaries: looked at every two seconds, in an actor of its own, for a name server
 * may keep it waiting.  PostgreSQL is never asked (sock_diag.h). */
#ifndef PGMESH_NODE_HOSTS_CLIENT_REACHABILITY_H
#define PGMESH_NODE_HOSTS_CLIENT_REACHABILITY_H

#include "mesh/io/util/address.h"
#include "mesh/wire/wire_hosts.h"

#include <czmq.h>

struct reach {
    zactor_t *actor; /* It can be read when reachability_take() has something. */
    uint32_t number; /* of the last question: answers to earlier ones are dropped */
};
void reachability_open(struct reach *r);
/* Accepts one that is all zeros. */
void reachability_close(struct reach *r);

/* Where the primary of each cluster is; host "": not known.  At most HOST_CLUSTERS_MAX; takes the place of all before. */
void reachability_ask(struct reach *r, const struct address *primaries, int n);
/* What was found, if any of it has changed: enum host_contact for each cluster, in the order asked for.  How many; 0: nothing new. */
int reachability_take(struct reach *r, uint8_t contacts[static HOST_CLUSTERS_MAX]);

#endif
