/* tcp_probe.h: tells a lost host from one that is merely unfit, without logging in to PostgreSQL. */
#ifndef PGMESH_NODE_ROUTING_TCP_PROBE_H
#define PGMESH_NODE_ROUTING_TCP_PROBE_H

#include "mesh/io/util/address.h"

/* True if no address of the host accepts or refuses a connection, each within about a second.  False as
 * well if that cannot be found out, or as soon as the descriptor `wake` becomes readable. */
bool tcp_probe_is_unreachable(const struct address *at, int wake);

#endif
