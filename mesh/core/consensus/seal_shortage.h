/* seal_shortage.h: says why an election that has its votes cannot promote anybody, and whether an operator is needed. */
#ifndef PGMESH_MESH_CORE_CONSENSUS_SEAL_SHORTAGE_H
#define PGMESH_MESH_CORE_CONSENSUS_SEAL_SHORTAGE_H

#include "mesh/core/state/core_state.h"

/* Never suggests a loss of data while a server that would prevent it is recovering. */
void seal_shortage_tell(struct core *c, const struct record *base);

#endif
