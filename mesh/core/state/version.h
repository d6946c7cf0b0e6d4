/* version.h: chooses the protocol version in which this member sends. */
#ifndef PGMESH_MESH_CORE_STATE_VERSION_H
#define PGMESH_MESH_CORE_STATE_VERSION_H

#include "mesh/core/state/core_state.h"

/* Returns the protocol version for all frames except heartbeats, which always use the oldest version. */
uint8_t version_spoken(const struct core *c);
/* Returns the newest protocol version that the member is known to read.  A member that sends no frames, such as a
 * revoked one, does not keep the cluster on an older version. */
uint8_t version_read_by(const struct core *c, int index);
void version_drive(struct core *c);

#endif
