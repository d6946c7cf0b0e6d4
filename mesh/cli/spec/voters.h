/* voters.h: what a layout of voters survives, and the vote of a member that has joined. */
#ifndef PGMESH_MESH_CLI_SPEC_VOTERS_H
#define PGMESH_MESH_CLI_SPEC_VOTERS_H

#include "mesh/cli/common/order.h"

/* Could the others decide without those members?  As if all were up and voted. */
bool voters_survive(const struct view *v, uint32_t lost);
/* Waits until the member is up, and gives it its vote, unless that has a price: then it tells which, and how to do it all the same. */
int voters_admit(struct order *o, member_id id, const char *name);

#endif
