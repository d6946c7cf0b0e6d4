/* lease_grants.h: tracks, on the primary, the leases that voters have granted. */
#ifndef PGMESH_MESH_CORE_CONSENSUS_LEASE_GRANTS_H
#define PGMESH_MESH_CORE_CONSENSUS_LEASE_GRANTS_H

#include "mesh/core/state/core_state.h"

/* Forgets all grants, at the beginning of a term or when the agent starts. */
void hold_reset(struct core *c, bool confirmed);
/* Records the grant that a voter's heartbeat carries for us. */
void hold_granted(struct core *c, member_id voter, const struct heartbeat *h);
/* Rearranges the grants after a new cluster state was decided, because they are stored by position in the list of
 * voters.  `before` lists the voters of the previous state, and `own` those of our own proposal. */
void hold_voters(struct core *c, const struct voters *before, const struct voters *own);
/* Collects the leases granted by the voters of the cluster state that we are proposing.  Call this after storing the
 * proposal. */
void hold_own(struct core *c);

#endif
