/* cascade.h: sets up cascading replication, so that only one WAL stream goes into each remote region.
 *
 * A standby that no commit waits for (the leaf) streams from another standby of its region (the feeder).  Each
 * standby chooses its feeder itself, from heartbeats, and the choice is not part of the cluster state.  A feeder
 * must have a lower id than its leaf and stream from the primary, so cascades have only one level and no cycle can
 * last. */
#ifndef PGMESH_MESH_CORE_PRIMARY_CASCADE_H
#define PGMESH_MESH_CORE_PRIMARY_CASCADE_H

#include "mesh/core/state/core_state.h"

/* Returns the standby from which this standby should stream, or MEMBER_NONE if it should stream from the primary. */
member_id cascade_choose_feeder(struct core *c, const struct record *r);
/* Tells whether it is too early to rewind a standby whose WAL seems to have diverged.  A cascading standby follows its
 * upstream onto a new timeline, perhaps before it learns of the failover.  Also, the exact end of its WAL is known only
 * after it has stopped receiving WAL. */
bool cascade_doubts_divergence(const struct core *c, const struct record *r);
/* Tells whether this running standby should put off its rewind until another of its region has had its own.  If the
 * primary's region were lost while both were being rewound, neither could be promoted. */
bool cascade_awaits_rewind(const struct core *c, const struct record *r);

#endif
