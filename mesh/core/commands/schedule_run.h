/* schedule_run.h: the primary carries out what operators have planned (mesh/core/commands/schedule.h), one change of the record at a time.
 *
 *   WAITS -> (its time has come, and the cluster is whole) -> GOES -> gone from the record: done
 *       \-> STOPPED: the cluster was not whole, or a member has not come back; the record tells why until the next order
 *
 * A restart of all: each standby in turn; then a switchover to one of them, and the former primary comes back as a standby.  Whose turn it is leaves the sync set first, and the next one's turn
 * comes when it confirms commits again.  Whoever is primary in between goes on with it. */
#ifndef PGMESH_MESH_CORE_COMMANDS_SCHEDULE_RUN_H
#define PGMESH_MESH_CORE_COMMANDS_SCHEDULE_RUN_H

#include "mesh/core/state/core_state.h"

void schedule_run(struct core *c);

#endif
