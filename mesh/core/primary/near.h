/* near.h: "durability near", which keeps the synchronous standbys in the primary's region.
 *
 * It only chooses which set the primary proposes next.  Seals count by the set that the record names, wherever its members are. */
#ifndef PGMESH_MESH_CORE_PRIMARY_NEAR_H
#define PGMESH_MESH_CORE_PRIMARY_NEAR_H

#include "mesh/core/state/core_state.h"

/* Removes the standbys of other regions from those that could confirm, if enough are left.  Returns how many are left. */
unsigned near_keep(const struct core *c, struct sync_member *could, unsigned n);
/* Is a switchover into another region being prepared?  The standbys there join the set before writes stop. */
bool near_moves(const struct core *c);
/* Is one of them still on its way into the set?  A cascading standby first has to return to the primary. */
bool near_awaits_standby(const struct core *c);

#endif
