/* route.h: where applications should go. */
#ifndef PGMESH_MESH_CORE_STATE_ROUTE_H
#define PGMESH_MESH_CORE_STATE_ROUTE_H

#include "mesh/core/state/core_state.h"

void route_drive(struct core *c);
/* Does the decided record's primary serve, as far as is known here? */
bool route_ready(const struct core *c);

#endif
