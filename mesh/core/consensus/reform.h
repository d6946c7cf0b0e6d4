/* reform.h: the voters that the root has re-formed. */
#ifndef PGMESH_MESH_CORE_CONSENSUS_REFORM_H
#define PGMESH_MESH_CORE_CONSENSUS_REFORM_H

#include "mesh/core/state/core_state.h"

void reform_hear(struct core *c, const struct roster_news *news);
/* It is decided here now, after `before`. */
void reform_adopted(struct core *c, const struct record *before);

#endif
