/* primary.h: maintains the primary's lease, watches the health of its PostgreSQL, and decides when the primary is
 * ready for writes and when it gives up its term. */
#ifndef PGMESH_MESH_CORE_PRIMARY_PRIMARY_H
#define PGMESH_MESH_CORE_PRIMARY_PRIMARY_H

#include "mesh/core/state/core_state.h"

void primary_drive(struct core *c);
void release_term(struct core *c, member_id successor, const char *reason);
/* Kills PostgreSQL and gives up the term, in favor of `heir`.  This needs none of our disks. */
void primary_yield_to(struct core *c, member_id heir);

#endif
