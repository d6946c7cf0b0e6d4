/* upgrade.h: replaces the primary's data directory with a prepared one, for a major upgrade, a restore, or the
 * rollback of either. */
#ifndef PGMESH_MESH_CORE_COMMANDS_UPGRADE_H
#define PGMESH_MESH_CORE_COMMANDS_UPGRADE_H

#include "mesh/core/state/core_state.h"

void upgrade_begin(struct core *c, const struct command *m, member_id from);
/* Executes "pgmesh restore --cancel". */
void upgrade_cancel(struct core *c, const struct command *m, member_id from);
void upgrade_drive(struct core *c);

#endif
