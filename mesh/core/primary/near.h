/* near.h: "durability near", which keeps the synchronous standbys (the sync set) in the primary's region.
 *
 * The rule affects only which sync set the primary proposes next.  A failover relies on the set in the cluster
 * state, whatever the regions of its members are. */
#ifndef PGMESH_MESH_CORE_PRIMARY_NEAR_H
#define PGMESH_MESH_CORE_PRIMARY_NEAR_H

#include "mesh/core/state/core_state.h"

/* Removes the standbys of other regions from the `n` candidates in `could`, provided that enough candidates
 * remain.  Returns the new number of candidates. */
unsigned near_keep(const struct core *c, struct sync_member *could, unsigned n);
/* Tells whether a switchover into another region is being prepared.  The standbys there become synchronous before
 * writes stop. */
bool near_moves(const struct core *c);
/* Tells whether a standby in the region of the switchover's target has yet to become synchronous.  A cascading standby
 * must first reconnect to the primary. */
bool near_awaits_standby(const struct core *c);

#endif
