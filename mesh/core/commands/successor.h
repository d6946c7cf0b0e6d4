/* successor.h: chooses the standby for a switchover whose command names none. */
#ifndef PGMESH_MESH_CORE_COMMANDS_SUCCESSOR_H
#define PGMESH_MESH_CORE_COMMANDS_SUCCESSOR_H

#include "mesh/core/state/core_state.h"

/* Returns the best standby to switch over to, or MEMBER_NONE if none qualifies. */
member_id successor_choose(const struct core *c);

#endif
