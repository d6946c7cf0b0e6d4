/* switchover_target.h: judges whether a standby qualifies as the target of a switchover.  If it does not, each function says
 * why in `detail`. */
#ifndef PGMESH_MESH_CORE_COMMANDS_SWITCHOVER_TARGET_H
#define PGMESH_MESH_CORE_COMMANDS_SWITCHOVER_TARGET_H

#include "mesh/core/state/core_state.h"

/* Returns a refusal that not even --force overrides, or ANSWER_NONE.  The other functions need a target that has passed. */
enum answer_code switchover_target_check(const struct core *c, member_id target, char *detail, size_t size);

/* Tells whether failed connection tests rule out the target. */
bool switchover_target_is_closed(const struct core *c, member_id target, char *detail, size_t size);
/* Tells whether the target lacks the virtual address or a sound disk, while the primary does not. */
bool switchover_target_is_sick(const struct core *c, member_id target, bool is_named, char *detail,
                               size_t size);

#endif
