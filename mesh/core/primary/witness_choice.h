/* witness_choice.h: chooses, on the primary, the one witness whose log is used. */
#ifndef PGMESH_MESH_CORE_PRIMARY_WITNESS_CHOICE_H
#define PGMESH_MESH_CORE_PRIMARY_WITNESS_CHOICE_H

#include "mesh/core/state/core_state.h"

/* Returns the obstacle that the settings or the witness's own heartbeats show, or LOG_USABLE. */
enum log_obstacle witness_choice_find_obstacle(const struct core *c, member_id witness);
/* Takes in the last judgment of the present witness, and returns the one to use now, or MEMBER_NONE.  A witness that
 * works gives way to a better one only if `is_idle`, which means that a standby acknowledges the commits. */
member_id witness_choice_update(struct core *c, bool is_idle);
/* Tells whether the witness was absent or sick so recently that it should not be listed yet. */
bool witness_choice_is_on_probation(const struct core *c, member_id witness);
/* Tells whether the loss of our site would allow a failover to that standby, unless the witness is listed. */
bool witness_choice_blocks_failover(const struct core *c, member_id witness, member_id standby);

#endif
