/* sick_standbys.h: decides what a finding about its disks does to a standby's place in the sync set. */
#ifndef PGMESH_MESH_CORE_PRIMARY_SICK_STANDBYS_H
#define PGMESH_MESH_CORE_PRIMARY_SICK_STANDBYS_H

#include "mesh/core/state/core_state.h"

/* Tells whether a sick disk would keep that standby from giving the seal that a failover needs. */
bool sick_standbys_is_unsealable(const struct core *c, member_id id);
/* Removes those of the `n` candidates that have such a finding, if sound ones are equally good.  Returns how many remain. */
unsigned sick_standbys_leave_out(const struct core *c, struct sync_member could[static DATABASES_MAX],
                                 unsigned n);

#endif
