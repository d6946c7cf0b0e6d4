/* forwarded.h: commands that this member has forwarded to the member that executes them.
 *
 * An executor that dies never answers.  The client is told as soon as that is known, so that it need not wait
 * for its timeout. */
#ifndef PGMESH_MESH_CORE_COMMANDS_FORWARDED_H
#define PGMESH_MESH_CORE_COMMANDS_FORWARDED_H

#include "mesh/core/state/core_state.h"

void forwarded_add(struct core *c, const struct command *m, member_id executor);
/* Forgets a command whose executor has sent its final answer. */
void forwarded_remove(struct core *c, uint64_t command_id);
void forwarded_drive(struct core *c);

#endif
