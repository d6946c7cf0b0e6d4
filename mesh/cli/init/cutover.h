/* cutover.h: "pgmesh cutover": a cluster that follows a foreign primary takes its place. */
#ifndef PGMESH_MESH_CLI_INIT_CUTOVER_H
#define PGMESH_MESH_CLI_INIT_CUTOVER_H

#include "mesh/cli/common/inspect.h"

extern const struct option_row options_cutover[];
int command_cutover(struct inspect *x);

#endif
