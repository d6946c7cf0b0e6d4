/* adopt_dirs.h: what PostgreSQL's own service allowed and that of pgmesh must be told: folders to write into, and the environment of
 * PostgreSQL and its commands.  Both become files beside node.conf, which pgmesh-member and the service read. */
#ifndef PGMESH_MESH_CLI_INIT_ADOPT_DIRS_H
#define PGMESH_MESH_CLI_INIT_ADOPT_DIRS_H

#include "mesh/cli/init/adopt.h"
#include "mesh/io/config/pgconf.h"

/* `automatic` counts more than `conf`. */
bool adopt_find_dirs(struct adoption *a, struct plan *p, const struct pgconf *conf,
                     const struct pgconf *automatic, struct problem *err);
/* The folders outside of those that the service may write into anyway, one a line, to which a command's words lead. */
void adopt_find_command_dirs(FILE *out, const char *command);

#endif
