/* reinit.h: carries out "pgmesh reinit" on the standby.
 *
 * While the standby is cloned, commits wait until the witness has all WAL that the archive lacks.  The standby therefore
 * goes on acknowledging commits until the primary has sent that. */
#ifndef PGMESH_MESH_CORE_COMMANDS_REINIT_H
#define PGMESH_MESH_CORE_COMMANDS_REINIT_H

#include "mesh/core/state/core_state.h"

void reinit_begin(struct core *c, const struct command *m, member_id from);
void reinit_drive(struct core *c);

#endif
