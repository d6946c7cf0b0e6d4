/* guard_address.h: a child of the guard's that gives this host its virtual addresses, and takes them away.
 *
 * A host has them while three things hold: the agent says that PostgreSQL serves as the primary, the lease of the armed term runs (by the
 * page that guard and agent share), and the guard has not frozen PostgreSQL.  Why a process of its own:
 *
 *   the agent is killed, or stopped     the lease ends, which this process sees without it
 *   the guard is killed                 PostgreSQL is killed with it: the addresses go at once
 *   the network's lock in the kernel    is held for long by somebody else: the guard must fence, and cannot wait for it
 *   all of them are killed, or stopped  the kernel takes them away after VIRTUAL_ADDRESS_LIFE_S
 *   the whole host is stopped           whoever holds the lease then announces the addresses again and again
 *
 * A guard takes them away, too, before it starts anything (guard_address_clear), for a host may come back with them. */
#ifndef PGMESH_NODE_GUARD_GUARD_ADDRESS_H
#define PGMESH_NODE_GUARD_GUARD_ADDRESS_H

#include <sys/types.h>

#include "node/fence/fence_page.h"
#include "node/fence/virtual_address.h"

/* Pure: may this host have them now?  `serves`: what the agent said last. */
bool guard_address_may(bool serves, uint64_t armed_term, bool frozen, const struct fence_lease *lease,
                       instant now);

/* When to announce again, so long after the first time: soon and often at first, for a neighbour may have missed it or heard the
 * former holder's answer later; then every half a minute. */
span guard_address_pause(span since_first);

void guard_address_clear(const struct virtual_addresses *v);

/* The child.  It reads bytes from `told`: 1 PostgreSQL serves as the primary, 0 it does not; the last one counts.  `guard` is a pidfd of the guard, `agent` the agent's
 * command line.
 * -1 and errno: it could not be started. */
pid_t guard_address_start(const struct virtual_addresses *v, struct fence_page *page, int guard, int told,
                          char *const *agent);

#endif
