/* restore.h: tells a restore apart from the rollback of a major upgrade.  Both use the same command and
 * protocol. */
#ifndef PGMESH_MESH_CORE_STATE_RESTORE_H
#define PGMESH_MESH_CORE_STATE_RESTORE_H

#include <string.h>

#include "mesh/wire/wire.h"

/* A COMMAND_UPGRADE is a restore if its `why` field begins with this prefix. */
#define RESTORE_WHY "restore "

static inline bool command_is_restore(const struct command *m)
{
    return m->kind == COMMAND_UPGRADE && strncmp(m->why, RESTORE_WHY, strlen(RESTORE_WHY)) == 0;
}

/* With this `why`, a COMMAND_CANCEL cancels the running restore instead of the scheduled operation. */
#define RESTORE_CANCEL_WHY RESTORE_WHY "--cancel"

#endif
