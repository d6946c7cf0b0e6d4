/* agent_address.h: checks that this host holds its virtual addresses, or could if its server were the primary.
 *
 * The guard adds the addresses (node/guard/guard_address.h), and this looks at the result.  It runs in a thread of its own,
 * because the kernel can hold the network's lock for long. */
#ifndef PGMESH_NODE_AGENT_ADDRESS_H
#define PGMESH_NODE_AGENT_ADDRESS_H

#include "mesh/io/config/config.h"
#include "mesh/wire/pg.h"

/* Starts the checks if there is a virtual address.  Returns false, with errno, on failure. */
bool agent_address_start(const struct config *config);
/* Notes from the sample whether the addresses should be here, and returns the latest result.  This never waits. */
enum virtual_address_state agent_address_judge(const struct pg_sample *sample);
/* Returns the configured addresses, or "".  A server with "none" needs no address, so it is never checked. */
const char *agent_address_list(const struct config *config);

#endif
