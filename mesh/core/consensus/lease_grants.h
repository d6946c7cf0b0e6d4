/* lease_grants.h: what the voters have granted to us, the primary. */
#ifndef PGMESH_MESH_CORE_CONSENSUS_LEASE_GRANTS_H
#define PGMESH_MESH_CORE_CONSENSUS_LEASE_GRANTS_H

#include "mesh/core/state/core_state.h"

/* A new term, or a new start: nothing is granted yet. */
void hold_reset(struct core *c, bool confirmed);
/* A voter's heartbeat carries a grant for us. */
void hold_granted(struct core *c, member_id voter, const struct heartbeat *h);
/* The voters of the decided record were `before`, those of our own proposal `own`: grants follow the voter, not its place. */
void hold_voters(struct core *c, const struct voters *before, const struct voters *own);
/* A change of our own was written down: which grants count under it? */
void hold_own(struct core *c);

#endif
