/* pg_network.h: chooses on which of its two replication networks another member's PostgreSQL is reached.
 *
 * The cluster file may name two addresses (pg=A,B).  A TCP connection is tried to both at once, because libpq
 * would spend seconds on a network that silently drops packets. */
#ifndef PGMESH_NODE_PG_STATE_PG_NETWORK_H
#define PGMESH_NODE_PG_STATE_PG_NETWORK_H

#include "node/pg/state/hand_setup.h"

struct hand;

/* Tells whether the member has two replication addresses. */
static inline bool pg_network_is_choice(const struct hand_member *m)
{
    return m->pg_other.host[0] != '\0';
}
/* Returns the index of the address to use, which is `preferred` unless only the other one answers.  The call takes at
 * most a second, and returns at once if the member has only one address.  Any thread may call it. */
unsigned pg_network_find(struct hand *h, const struct hand_member *to, unsigned preferred);
/* Returns the member's address that answers, preferring the first. */
const struct address *pg_network_address(struct hand *h, const struct hand_member *to);

/* Tells whether the host and port that PostgreSQL reports for a connection are the member's address number
 * `way`. With verified TLS, the host is the name in the certificate. */
bool pg_network_is(const struct hand *h, const struct hand_member *m, unsigned way, const char *host,
                   uint64_t port);

#endif
