/* pg_network.h: over which of its two replication networks another member's PostgreSQL is reached.
 *
 * The cluster file may name two addresses for replication (pg=A,B).  Before anything is asked there, a connection is tried at both:
 * a network that drops packets says nothing, and libpq would spend seconds on it. */
#ifndef PGMESH_NODE_PG_STATE_PG_NETWORK_H
#define PGMESH_NODE_PG_STATE_PG_NETWORK_H

#include "node/pg/state/hand_setup.h"

struct hand;

/* Has the member two addresses? */
static inline bool pg_network_is_choice(const struct hand_member *m)
{
    return m->pg_other.host[0] != '\0';
}
/* Number of the address that answers: `preferred` unless only the other one does.  At once where there is no choice, else within a
 * second at most.  From any thread. */
unsigned pg_network_find(struct hand *h, const struct hand_member *to, unsigned preferred);
/* The address that answers, the first one preferred. */
const struct address *pg_network_address(struct hand *h, const struct hand_member *to);

/* Is that the member's address, as PostgreSQL tells where it is connected to?  Under TLS it is the name in the certificate. */
bool pg_network_is(const struct hand *h, const struct hand_member *m, unsigned way, const char *host,
                   uint64_t port);

#endif
