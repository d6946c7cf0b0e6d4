/* candidates.h: describes the members to the function of policy/succession.h, from their heartbeats. */
#ifndef PGMESH_MESH_CORE_CONSENSUS_CANDIDATES_H
#define PGMESH_MESH_CORE_CONSENSUS_CANDIDATES_H

#include "mesh/core/state/core_state.h"
#include "policy/succession.h"

/* Describes a takeover from the cluster state `base`, without any seals.  Positions are those of c->members. */
void candidates_describe(const struct core *c, enum occasion occasion, const struct record *base,
                         struct succession *s);

#endif
