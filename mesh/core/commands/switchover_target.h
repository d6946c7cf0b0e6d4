/* switchover_target.h: judges whether a standby qualifies as the target of a switchover, and what the switchover must wait
 * for while the primary still accepts writes.  A function with `detail` says there why the standby does not qualify. */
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

enum switchover_wait {
    SWITCHOVER_GOES,
    SWITCHOVER_REPLAY, /* Writes would stop until the target has replayed its backlog. */
    SWITCHOVER_REWIND, /* Stopping the primary would abort a rewind, and force a full clone. */
    SWITCHOVER_REGION  /* The new primary's first commits would wait for a standby in the old region. */
};

/* Returns what the switchover must still wait for.  Call this in every step until the switchover is
 * announced, because it times the target's replay. */
enum switchover_wait switchover_wait_check(struct core *c);
/* Writes to `out` a description of the wait, which names the member that the switchover waits for. */
void switchover_wait_describe(const struct core *c, enum switchover_wait wait, char *out, size_t size);

#endif
