/* rollback.h: detects a standby whose whole host was restored from a snapshot.
 *
 * Nothing on such a host shows that it went back in time, so the other members remember how far each standby had
 * replayed.  While a standby reports a lower position, they put the remembered one into their heartbeats.  That
 * also happens after an ordinary restart, so the standby compares that position only with its seal: the final WAL
 * position that it signs for an election, which is an upper bound of all the WAL that it has. */
#ifndef PGMESH_MESH_CORE_TROUBLE_ROLLBACK_H
#define PGMESH_MESH_CORE_TROUBLE_ROLLBACK_H

#include "mesh/core/state/core_state.h"

/* Updates the peer's highest replayed position from the heartbeat that has just arrived. */
void rollback_hear(struct peer *p);
void rollback_fill(const struct core *c, struct heartbeat *h);
/* Tells whether our data directory has gone back in time: its WAL ends before a position that a voter saw it replay. */
bool rollback_is_proven(const struct core *c);

#endif
