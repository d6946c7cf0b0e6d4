/* first_start.h: pgmesh start: the first start of a cluster whose members have no vote files. */
#ifndef PGMESH_MESH_CLI_OPERATE_FIRST_START_H
#define PGMESH_MESH_CLI_OPERATE_FIRST_START_H

#include "mesh/cli/common/inspect.h"

extern const struct option_row options_start[];
int command_start(struct inspect *x);

#endif
