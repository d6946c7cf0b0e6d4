/* roster_forget.h: frees the places of members that a snapshot of the roster has forgotten. */
#ifndef PGMESH_MESH_CORE_CONSENSUS_ROSTER_FORGET_H
#define PGMESH_MESH_CORE_CONSENSUS_ROSTER_FORGET_H

#include "mesh/core/state/core_state.h"

/* Removes every member that the news does not list, together with everything that is kept by its position.  The others move
 * up, so this must run before the step emits a frame. */
void roster_forget_members(struct core *c, const struct roster_news *news);

#endif
