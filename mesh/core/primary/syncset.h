/* syncset.h: maintains, on the primary, the set of synchronous standbys (the sync set). */
#ifndef PGMESH_MESH_CORE_PRIMARY_SYNCSET_H
#define PGMESH_MESH_CORE_PRIMARY_SYNCSET_H

#include "mesh/core/state/core_state.h"
#include "policy/fitness.h"

void syncset_drive(struct core *c);
/* Called when the list of database servers in the cluster state has changed in content or order. */
void syncset_databases(struct core *c);
/* Tells how many copies and sites a commit could reach through the streaming standbys other than `but`. */
struct fitness syncset_assess_streaming(const struct core *c, member_id but);
void syncset_sampled(struct core *c);
/* Tells whether no change of the sync set is in progress or due. */
bool syncset_is_settled(const struct core *c);
/* Tells whether a standby that was elected must first have its set emptied, because no other standby is in sight. */
bool syncset_precedes_promotion(const struct core *c);

#endif
