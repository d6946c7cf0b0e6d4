/* syncset.h: upkeep of the sync set by the primary. */
#ifndef PGMESH_MESH_CORE_PRIMARY_SYNCSET_H
#define PGMESH_MESH_CORE_PRIMARY_SYNCSET_H

#include "mesh/core/state/core_state.h"

void syncset_drive(struct core *c);
/* A new term. */
void syncset_reset(struct core *c);
/* The databases of the record are others, or at other places, than before. */
void syncset_databases(struct core *c);
/* How many standbys stream that may confirm commits, `but` not counted. */
int syncset_streaming(const struct core *c, member_id but);
/* Does one stream that is in another site than we are and may confirm commits, `but` not counted? */
bool syncset_streaming_elsewhere(const struct core *c, member_id but);
void syncset_sampled(struct core *c);
/* What synchronous_standby_names should say now: under strict an empty set means that every commit waits. */
struct sync_set syncset_setting(const struct core *c, const struct record *r);
/* Is no change of the set under way or due? */
bool syncset_is_settled(const struct core *c);

#endif
