/* route_reset.h: lets the routing in Kubernetes accept a cluster that begins again with empty volumes.
 *
 * The Service of the primary and the proxy pods refuse a term that is earlier than one they have seen. */
#ifndef PGMESH_MESH_CLI_KUBERNETES_ROUTE_RESET_H
#define PGMESH_MESH_CLI_KUBERNETES_ROUTE_RESET_H

#include "mesh/cli/common/order.h"

/* Call this only when every member waits for the first start.  It does nothing unless kubectl has reached the members,
 * and the Service has had a primary.  A failure is a notice. */
void route_reset_run(struct order *o);

#endif
