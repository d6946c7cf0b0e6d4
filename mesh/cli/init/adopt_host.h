/* adopt_host.h: pgmesh config adopt: fits a member directory to the server that its host already has.
 *
 * "pgmesh init" sees only one server.  On the others, each server's own settings replace those that were copied from that one,
 * but not those that the operator has typed or edited.  Every remaining difference is printed. */
#ifndef PGMESH_MESH_CLI_INIT_ADOPT_HOST_H
#define PGMESH_MESH_CLI_INIT_ADOPT_HOST_H

#include "mesh/cli/common/inspect.h"

int adopt_host(struct inspect *x);

#endif
