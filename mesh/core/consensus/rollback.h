/* rollback.h: finds a standby that came back from a snapshot of its whole host.
 *
 * Nothing on such a host shows that it went back in time, so the other members remember how far each standby had
 * replayed.  While one reports less, their heartbeats remind it.  That also happens after an ordinary restart, so
 * the standby compares the reminder only with its seal, which is an upper bound of all the WAL that it has. */
#ifndef PGMESH_MESH_CORE_CONSENSUS_ROLLBACK_H
#define PGMESH_MESH_CORE_CONSENSUS_ROLLBACK_H

#include "mesh/core/state/core_state.h"

/* Takes note of the heartbeat that was just heard from that peer. */
void rollback_hear(struct peer *p);
void rollback_fill(const struct core *c, struct heartbeat *h);
/* Whether our directory is sealed short of what a voter remembers of it. */
bool rollback_is_proven(const struct core *c);

#endif
