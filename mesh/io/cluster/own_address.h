/* own_address.h: decides which IP address a member announces for one of its own host names.
 *
 * A member announces only addresses that its host has.  A name server can therefore choose among those addresses,
 * once, but can neither redirect the name to another host nor take away an address that works. */
#ifndef PGMESH_MESH_IO_CLUSTER_OWN_ADDRESS_H
#define PGMESH_MESH_IO_CLUSTER_OWN_ADDRESS_H

#include "mesh/io/cluster/address_book.h"
#include "mesh/io/cluster/folder.h"

/* Chooses the address to announce (e->stated), updates e->settled, and returns true if the address has changed.
 *
 * 1. An address that the name server has confirmed is kept for as long as the host has it.
 * 2. Otherwise we take an address of this host from the name server's answer.  If there are several, we take the one
 *    from which the host reaches the other members, and the choice stays open until one of them has been reached.
 * 3. Otherwise, for a name in mesh=, we take the address from which the host reaches the other members.  This covers
 *    a host that moved without a DNS update, and Debian's habit of resolving a host's own name to 127.0.1.1. */
bool own_address_choose(const struct folder *f, struct address_entry *e);

#endif
