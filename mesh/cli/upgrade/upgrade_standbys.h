/* upgrade_standbys.h: waits until the standbys have tried to start with the new programs. */
#ifndef PGMESH_MESH_CLI_UPGRADE_UPGRADE_STANDBYS_H
#define PGMESH_MESH_CLI_UPGRADE_UPGRADE_STANDBYS_H

#include "mesh/cli/common/client.h"

/* `found` is the answer of the primary's check, which has requested the trial.  Returns an exit code. */
int upgrade_standbys_check(struct client *client, const json_t *found);

#endif
