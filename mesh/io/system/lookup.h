/* lookup.h: resolves host names without blocking the caller, and asks the kernel about this host's addresses.
 *
 * getaddrinfo() can neither be polled nor cancelled, so each lookup runs in a short-lived thread of its own. */
#ifndef PGMESH_MESH_IO_SYSTEM_LOOKUP_H
#define PGMESH_MESH_IO_SYSTEM_LOOKUP_H

#include "mesh/io/util/address.h"

enum { LOOKUP_IPS_MAX = 8, LOOKUP_THREADS_MAX = 32 };

/* Sorted, IPv4 first, so that a name server that rotates its records always gives the same list. */
struct ip_list {
    int n;
    char of[LOOKUP_IPS_MAX][ADDRESS_IP_SIZE];
};

struct lookup;
/* NULL if too many lookups of this process are running. */
struct lookup *lookup_begin(const char *name);
/* False while it runs.  Afterwards *error is NULL, or says why `found` is empty. */
bool lookup_poll(const struct lookup *l, struct ip_list *found, const char **error);
/* Releases it, finished or not. */
void lookup_end(struct lookup **l);
/* For commands: waits for the answer, but no longer than that.  Returns NULL, or why `found` is empty. */
const char *lookup_wait(const char *name, int timeout_ms, struct ip_list *found);

/* Neither of these sends a packet or waits.  The first is not misled by ip_nonlocal_bind. */
bool lookup_is_local(const char *ip);
/* The address from which this host would connect to `ip`. */
bool lookup_source(const char *ip, char source[static ADDRESS_IP_SIZE]);

/* The wildcard address: "::", which includes IPv4, or "0.0.0.0" on a kernel without IPv6. */
const char *lookup_wildcard(void);

#endif
