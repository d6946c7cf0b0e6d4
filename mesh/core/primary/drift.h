/* drift.h: what the primary does when PostgreSQL has acknowledged commits without the standbys that it was told to
 * wait for.
 *
 * If synchronous_standby_names was changed outside pgmesh, the synchronous standbys in the cluster state (the sync
 * set) may lack acknowledged commits, and their WAL positions would prove nothing in a failover.  The primary
 * therefore proposes an empty sync set, which prevents the automatic promotion of any other server, and then adds
 * the standbys again in the usual way.
 *
 * Weaker defaults of synchronous_commit and canceled waits are the users' own choice and block nothing.
 * Heartbeats report them until enough standbys have flushed the affected commits. */
#ifndef PGMESH_MESH_CORE_PRIMARY_DRIFT_H
#define PGMESH_MESH_CORE_PRIMARY_DRIFT_H

#include "mesh/core/state/core_state.h"

/* Notes the unsafe settings and canceled commit waits that a new observation of PostgreSQL shows.  This is called on
 * standbys too, because they may be former primaries. */
void drift_take_sample(struct core *c);

/* Proposes a cluster state without synchronous standbys if synchronous_standby_names was changed outside pgmesh.  Call
 * this only on a primary that may propose a change.  Returns true while no synchronous standbys may be chosen, because
 * they are being removed or the setting is still wrong. */
bool drift_withdraw_set(struct core *c);

#endif
