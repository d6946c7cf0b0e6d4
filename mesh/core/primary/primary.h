/* primary.h: the primary's own side: its lease, the health of its PostgreSQL, readiness, and giving the term up. */
#ifndef PGMESH_MESH_CORE_PRIMARY_PRIMARY_H
#define PGMESH_MESH_CORE_PRIMARY_PRIMARY_H

#include "mesh/core/state/core_state.h"

void primary_drive(struct core *c);
void release_term(struct core *c, member_id successor, const char *reason);

#endif
