/* cutover.h: "pgmesh cutover": an admin ends the following of a foreign primary.
 *
 * The first primary passes the order to its PostgreSQL manager, which alone can tell whether the source has stopped.  No record changes:
 * the promoted server is reported like the data of any first start. */
#ifndef PGMESH_MESH_CORE_COMMANDS_CUTOVER_H
#define PGMESH_MESH_CORE_COMMANDS_CUTOVER_H

#include "mesh/core/state/core_state.h"

/* Executes COMMAND_CUTOVER.  Its `why` is the WAL position that the operator saw, as 16 hexadecimal digits, so it is worthless
 * once the source has written more. */
void cutover_begin(struct core *c, const struct command *m, member_id from);
/* Answers the command when the primary is ready, the manager has refused, or the time is up. */
void cutover_drive(struct core *c);

#endif
