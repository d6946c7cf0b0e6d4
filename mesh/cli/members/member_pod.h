/* member_pod.h: pgmesh member add --kubernetes: a new member, its values, "helm upgrade", and its vote. */
#ifndef PGMESH_MESH_CLI_MEMBERS_MEMBER_POD_H
#define PGMESH_MESH_CLI_MEMBERS_MEMBER_POD_H

#include "mesh/cli/members/enlist.h"

/* Opens and closes the order, complains, and returns the exit code.  Repeating it resumes. */
int member_pod_add(struct order *o, struct enlist *e, const char *spec);

#endif
