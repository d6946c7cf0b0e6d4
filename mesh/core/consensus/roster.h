/* roster.h: applies the roster, which is the signed list of members, and rotates this member's own key. */
#ifndef PGMESH_MESH_CORE_CONSENSUS_ROSTER_H
#define PGMESH_MESH_CORE_CONSENSUS_ROSTER_H

#include "mesh/core/state/core_state.h"

void roster_set(struct core *c, const struct roster_news *news);
void roster_heard(struct core *c, int index, uint64_t digest);
/* Tells whether that member's roster still differs from ours, although the two have long been exchanging them. */
bool roster_is_split(const struct core *c, member_id id);
void roster_drive(struct core *c);
enum reject on_roster(struct core *c, const struct frame *f);

#endif
