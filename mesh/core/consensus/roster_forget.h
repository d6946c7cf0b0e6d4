/* roster_forget.h: frees the slots of members that were dropped when the roster was compacted into a snapshot. */
#ifndef PGMESH_MESH_CORE_CONSENSUS_ROSTER_FORGET_H
#define PGMESH_MESH_CORE_CONSENSUS_ROSTER_FORGET_H

#include "mesh/core/state/core_state.h"

/* Removes every member that `news` does not list from c->members, and from the arrays and masks that use the same
 * index.  The indexes of later members change, so this must run before the step emits a frame, whose recipients
 * are a mask of indexes. */
void roster_forget_members(struct core *c, const struct roster_news *news);

#endif
