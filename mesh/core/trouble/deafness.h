/* deafness.h: a member that heard nobody accuses nobody.
 *
 * While a server hears neither the primary nor a quorum of the other voters, the primary's silence says nothing about
 * the primary.  When the links return, a candidate needs one message to start an election, but the primary needs three
 * to get a grant.  The candidate therefore waits.  If only the primary fails, there is no such gap and no delay. */
#ifndef PGMESH_MESH_CORE_TROUBLE_DEAFNESS_H
#define PGMESH_MESH_CORE_TROUBLE_DEAFNESS_H

#include "mesh/core/state/core_state.h"

/* Looks for the end of such a gap.  Call it in every step. */
void deafness_observe(struct core *c);
/* Tells whether an automatic failover must still wait for a primary that has not released its term. */
bool deafness_excuses_primary(const struct core *c);

#endif
