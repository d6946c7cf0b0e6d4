/* status_cause.h: explains why a database server is out of service, or would fail in a future role. */
#ifndef PGMESH_MESH_IO_STATUS_STATUS_CAUSE_H
#define PGMESH_MESH_IO_STATUS_STATUS_CAUSE_H

#include <jansson.h>

#include "mesh/core/state/core_state.h"

/* Adds these explanations to the status of a server that is being heard, whose heartbeat is `h`. */
void status_cause_add(json_t *member, const struct core *c, member_id id, const struct heartbeat *h);

#endif
