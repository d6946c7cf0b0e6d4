/* version.h: in which version of the protocol we speak. */
#ifndef PGMESH_MESH_CORE_STATE_VERSION_H
#define PGMESH_MESH_CORE_STATE_VERSION_H

#include "mesh/core/state/core_state.h"

/* In which everything but heartbeats is written. */
uint8_t version_spoken(const struct core *c);
/* The newest that this member reads, as far as we know; one that speaks no more, or never does, holds nobody up. */
uint8_t version_read_by(const struct core *c, int index);
void version_drive(struct core *c);

#endif
