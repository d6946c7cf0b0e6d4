/* region.h: pgmesh region, "durability near", and the choice of a server for --region. */
#ifndef PGMESH_MESH_CLI_OPERATE_REGION_H
#define PGMESH_MESH_CLI_OPERATE_REGION_H

#include "mesh/cli/common/order.h"

/* "durability near" and "durability any".  Returns the exit code. */
int region_keep_near(struct inspect *x, bool near);
/* The standby of that region that is best fit to be promoted.  NULL: the error is printed, and *code is set. */
const char *region_choose_target(struct order *o, const char *region, int *code);

#endif
