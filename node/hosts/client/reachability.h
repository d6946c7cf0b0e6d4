/* reachability.h: how this host's applications reach the primaries: looked at every two seconds, in an actor of its own, for a name server
 * may keep it waiting.  PostgreSQL is never asked (sock_diag.h). */
#ifndef PGMESH_NODE_HOSTS_CLIENT_REACHABILITY_H
#define PGMESH_NODE_HOSTS_CLIENT_REACHABILITY_H

#include "mesh/io/util/address.h"
#include "mesh/wire/wire_hosts.h"

#include <czmq.h>

struct reach;
struct reach *reachability_open(void);
void reachability_close(struct reach **reach);
/* To be read from when reachability_take() has something. */
zsock_t *reachability_socket(struct reach *r);

/* Where the primary of each cluster is; host "": not known.  At most HOST_CLUSTERS_MAX; takes the place of all before. */
void reachability_ask(struct reach *r, const struct address *primaries, int n);
/* What was found, if any of it has changed: enum host_contact for each cluster, in the order asked for.  How many; 0: nothing new. */
int reachability_take(struct reach *r, uint8_t contacts[static HOST_CLUSTERS_MAX]);

#endif
