/* member_address.h: pgmesh member address: a member is reached elsewhere from now on. */
#ifndef PGMESH_MESH_CLI_MEMBERS_MEMBER_ADDRESS_H
#define PGMESH_MESH_CLI_MEMBERS_MEMBER_ADDRESS_H

#include "mesh/cli/common/rootkey.h"

/* `addresses`: as behind the site in a member's description.  Opens the order, complains, and returns the exit code. */
int member_address_change(struct order *o, struct inspect *x, const char *name, const char *addresses,
                          const struct rootkey *root_key);
/* Stores new addresses in the roster of the stopped member that --config names.  `words` has n pairs of a name and its addresses. */
int member_address_offline(struct order *o, struct inspect *x, const char *const *words, size_t n,
                           const struct rootkey *root_key);

#endif
