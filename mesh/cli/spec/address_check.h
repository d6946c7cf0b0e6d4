/* address_check.h: do the addresses of a member go with those of the others? */
#ifndef PGMESH_MESH_CLI_SPEC_ADDRESS_CHECK_H
#define PGMESH_MESH_CLI_SPEC_ADDRESS_CHECK_H

#include "mesh/io/cluster/cluster.h"
#include "mesh/io/util/problem.h"

/* `m` is new, or has new addresses; what the cluster knows of it is not looked at. */
bool address_check_peers(const struct cluster *c, const struct cluster_member *m, struct problem *err);

#endif
