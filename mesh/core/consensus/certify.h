/* certify.h: what makes a takeover acceptable, and a record decided. */
#ifndef PGMESH_MESH_CORE_CONSENSUS_CERTIFY_H
#define PGMESH_MESH_CORE_CONSENSUS_CERTIFY_H

#include "mesh/core/state/core_state.h"

bool takeover_justified(const struct core *c, const struct proposal *p, const char **why);
bool certificate_holds(const struct core *c, const struct certificate *cert);
/* The record of a re-formation needs nobody's acceptance: the root has signed its hash. */
bool reform_holds(const struct core *c, const struct certificate *cert);

#endif
