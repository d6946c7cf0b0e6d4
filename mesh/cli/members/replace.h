/* replace.h: pgmesh member replace: a new, empty host takes the name and the place of a member that is lost.
 *
 * The new host is a new member, with its own number and key, and the old one is revoked.  It thus inherits no promise, lease or
 * acknowledged commit, and the voters change by two ordinary steps.  The old member stays in the record until the new one is
 * up, so a repeated command finds there what is left to do. */
#ifndef PGMESH_MESH_CLI_MEMBERS_REPLACE_H
#define PGMESH_MESH_CLI_MEMBERS_REPLACE_H

#include "mesh/cli/members/enlist.h"

/* Opens the order, and returns the exit code.  With `addresses` NULL, the new host has those of the old one. */
int replace_member(struct order *o, struct enlist *e, const char *name, const char *addresses);

#endif
