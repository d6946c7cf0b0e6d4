/* cascade.h: one WAL stream into each remote region.
 *
 * A standby that no commit waits for, the leaf, streams from another standby of its region, the feeder.  Each standby decides that
 * for itself from heartbeats, and nothing enters the record.  A feeder has a lower id than its leaf and streams from the primary, so
 * no chain is longer than one and no circle can last. */
#ifndef PGMESH_MESH_CORE_PRIMARY_CASCADE_H
#define PGMESH_MESH_CORE_PRIMARY_CASCADE_H

#include "mesh/core/state/core_state.h"

/* For a standby that is to follow the record's primary: its feeder, or MEMBER_NONE for the primary itself. */
member_id cascade_choose_feeder(struct core *c, const struct record *r);
/* For a standby whose WAL seems to have left the record's history: is it too early to rewind it?  A leaf follows its feeder onto a new
 * timeline by itself, perhaps before the certificate arrives, and only a seal tells exactly where its WAL ends. */
bool cascade_doubts_divergence(const struct core *c, const struct record *r);

#endif
