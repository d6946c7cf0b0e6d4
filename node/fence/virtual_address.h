/* virtual_address.h: addresses that this host has only while its PostgreSQL is the primary: read, added, taken away, announced.
 *
 * An address is added for VIRTUAL_ADDRESS_LIFE_S seconds, and again and again while it is wanted (node/guard/guard_address.c): if all of us
 * are killed or stopped at once, the kernel itself takes it away.  It is added alone, as a /32 or /128, beside the host's own
 * address: an address of the same network could take that one along when it goes (promote_secondaries), and its route.
 *
 * The guard links this file: nothing but libc and the kernel. */
#ifndef PGMESH_NODE_FENCE_VIRTUAL_ADDRESS_H
#define PGMESH_NODE_FENCE_VIRTUAL_ADDRESS_H

#include <stddef.h>
#include <stdint.h>

enum {
    VIRTUAL_ADDRESSES_MAX = 4,
    VIRTUAL_ADDRESS_LIFE_S = 3,
    VIRTUAL_DEVICE_SIZE = 16,
    VIRTUAL_TEXT_SIZE = 64
};

struct virtual_address {
    int family;
    uint8_t ip[16]; /* as the network has it; IPv4: the first four */
};
struct virtual_addresses {
    unsigned n;
    struct virtual_address of[VIRTUAL_ADDRESSES_MAX];
    char device[VIRTUAL_DEVICE_SIZE]; /* "": the one in whose network the address is */
};

/* ADDRESS[/BITS][,ADDRESS[/BITS]...].  The bits are checked, and that is all (above).  NULL, or what is wrong. */
const char *virtual_address_read(struct virtual_addresses *v, const char *text, const char *device);
const char *virtual_address_print(char out[static VIRTUAL_TEXT_SIZE], const struct virtual_address *a);

/* What this process lacks to add and announce them: names of capabilities and of an address family, separated by blanks; "" for
 * nothing. */
const char *virtual_address_lacks(const struct virtual_addresses *v, char out[static VIRTUAL_TEXT_SIZE]);

/* The index of its device; 0: there is none now. */
int virtual_address_device(const struct virtual_addresses *v, const struct virtual_address *a);
/* Tells whether that device exists, is up and has a carrier. */
bool virtual_address_has_link(const struct virtual_addresses *v, const struct virtual_address *a);
/* Tells whether this host has the address now. */
bool virtual_address_is_held(const struct virtual_address *a);

/* Adds it, or lets it live on.  false, with errno. */
bool virtual_address_add(const struct virtual_address *a, int device);
/* Tells the neighbours, once, that it is here. */
bool virtual_address_announce(const struct virtual_address *a, int device);

/* Is it configured on this host for good, as its own address is?  We take such a one away from nobody. */
bool virtual_address_is_own(const struct virtual_address *a);
/* Ends the connections that others have to it, while it is still there: a client is told, rather than left waiting for an answer.  A
 * kernel without INET_DIAG_DESTROY does nothing. */
void virtual_address_disconnect(const struct virtual_address *a);
/* Takes it away, on whatever device it is.  false, with errno: it is still there. */
bool virtual_address_drop(const struct virtual_address *a);

#endif
