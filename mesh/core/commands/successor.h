/* successor.h: chooses the standby for a switchover whose command names none. */
#ifndef PGMESH_MESH_CORE_COMMANDS_SUCCESSOR_H
#define PGMESH_MESH_CORE_COMMANDS_SUCCESSOR_H

#include "mesh/core/state/core_state.h"

/* Returns the best standby in the mask to switch over to, or MEMBER_NONE if none qualifies. */
member_id successor_choose_among(const struct core *c, uint32_t among);
/* Does the same for all standbys. */
member_id successor_choose(const struct core *c);

#endif
