/* configcheck.h: the subcommands of "pgmesh config" that only read.  Each returns the exit status. */
#ifndef PGMESH_MESH_CLI_PGCONF_CONFIGCHECK_H
#define PGMESH_MESH_CLI_PGCONF_CONFIGCHECK_H

#include "mesh/cli/common/inspect.h"

int configcheck_check(struct inspect *x);
int configcheck_show(struct inspect *x);
int configcheck_sample(struct inspect *x);

#endif
