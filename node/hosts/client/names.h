/* names.h: the host names of relays and databases, as an application host knows them (address_book.h). */
#ifndef PGMESH_NODE_HOSTS_CLIENT_NAMES_H
#define PGMESH_NODE_HOSTS_CLIENT_NAMES_H

#include "node/hosts/client/cluster.h"
#include "node/hosts/client/link.h"

/* Resolves the cluster's names in the background, and stores what has changed. */
void names_tend(struct followed *f, instant now);
/* Connects a link to a relay with a host name as soon as there is an address to try.  `f` is the cluster whose
 * key the link shows. */
void names_connect(struct followed *f, struct link *l);
/* The relay's key has answered, so its address is tried first from now on. */
void names_reached(struct followed *f, const struct link *l);
/* The link was given up, so the next one tries another address. */
void names_lost(struct followed *f, const struct link *l, instant now);

#endif
