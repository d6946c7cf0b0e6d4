/* upgrade.h: the primary puts data that were made ready in the place of its own: a major upgrade, or the way back from one. */
#ifndef PGMESH_MESH_CORE_COMMANDS_UPGRADE_H
#define PGMESH_MESH_CORE_COMMANDS_UPGRADE_H

#include "mesh/core/state/core_state.h"

void upgrade_begin(struct core *c, const struct command *m, member_id from);
void upgrade_drive(struct core *c);

#endif
