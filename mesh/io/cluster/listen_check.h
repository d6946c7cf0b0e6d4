/* listen_check.h: can a program listen at an address of this host?  Found out before anything is stopped or started. */
#ifndef PGMESH_MESH_IO_CLUSTER_LISTEN_CHECK_H
#define PGMESH_MESH_IO_CLUSTER_LISTEN_CHECK_H

#include "mesh/io/cluster/folder.h"

/* Is it this host's?  A name is looked up.  `option`: what the complaint begins with. */
bool listen_check_address(const char *host, const char *option, struct problem *err);
/* The same, also where ip_nonlocal_bind lets programs listen at addresses that other hosts have. */
bool listen_check_is_assigned(const char *host);
/* Where the member listens: what is configured, else its addresses in the cluster file.  For a host name that is every
 * address of the host, so that a start needs no lookup and the host may move.  Returns how many. */
int listen_check_list(const struct folder *f, struct address out[static ADDRESSES_MAX]);
/* The member's addresses in the mesh are this host's, and no other program has their ports.  The member itself may be
 * running. */
bool listen_check_mesh(const struct folder *f, struct problem *err);
/* Is one of them this host's, so that the member belongs here? */
bool listen_check_has_member(const struct folder *f);

#endif
