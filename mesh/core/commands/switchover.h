/* switchover.h: the planned switchover, phase by phase. */
#ifndef PGMESH_MESH_CORE_COMMANDS_SWITCHOVER_H
#define PGMESH_MESH_CORE_COMMANDS_SWITCHOVER_H

#include "mesh/core/state/core_state.h"

/* The command came to the primary; refused when the target does not qualify, or not now. */
void switchover_begin(struct core *c, const struct command *m, member_id from);
/* Why it would be refused now, or ANSWER_NONE. */
enum answer_code switchover_barred(const struct core *c, member_id target, char *detail, size_t size);
/* Restarts the primary's PostgreSQL in its term; `target` is a name for the record, by which poolers hold their clients back, or
 * MEMBER_NONE. */
void switchover_restart(struct core *c, const struct command *m);
/* The next phase, when its time has come; without an operation, what an interrupted switchover left in the record. */
void switchover_drive(struct core *c);

#endif
