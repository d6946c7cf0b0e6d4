/* switchover_wait.h: what a planned switchover waits for while the primary still accepts writes. */
#ifndef PGMESH_MESH_CORE_COMMANDS_SWITCHOVER_WAIT_H
#define PGMESH_MESH_CORE_COMMANDS_SWITCHOVER_WAIT_H

#include "mesh/core/state/core_state.h"

enum switchover_wait {
    SWITCHOVER_GOES,
    SWITCHOVER_WAL,    /* Writes would stop until the target has received what it lacks. */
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
