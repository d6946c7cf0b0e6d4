/* address.h: HOST:PORT as people write it.
 *
 * HOST is an IPv4 address, an IPv6 address in brackets, or a name (mesh/io/cluster/address_book.h). */
#ifndef PGMESH_MESH_IO_UTIL_ADDRESS_H
#define PGMESH_MESH_IO_UTIL_ADDRESS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

enum {
    ADDRESS_HOST_SIZE = 128,
    ADDRESS_IP_SIZE = 46, /* INET6_ADDRSTRLEN */
    ADDRESS_TEXT_SIZE = ADDRESS_HOST_SIZE + 10,
    ADDRESSES_MAX = 4,    /* of the mesh */
    PG_ADDRESSES_MAX = 2, /* of PostgreSQL, for replication: two networks */
};

struct address {
    char host[ADDRESS_HOST_SIZE]; /* without brackets */
    uint16_t port;
};

/* One address of n characters.  `numeric`: refuse a host name. */
bool address_parse(struct address *a, const char *text, size_t n, bool numeric);
/* A list separated by commas, blanks around them or not: the number of addresses, or -1 (malformed, empty, or more than max). */
int address_parse_list(struct address *a, int max, const char *text, size_t n, bool numeric);
bool address_is_ip(const char *host);
/* Neither an IP address nor empty. */
bool address_is_name(const char *host);
bool address_any_name(const struct address *a, int n);
/* Any address of the host: one to listen on, where nobody reaches it. */
bool address_is_any(const struct address *a);
bool address_is_loopback(const struct address *a);
bool address_equal(const struct address *a, const struct address *b);
/* Tells whether one of them is [::] with this port.  A socket there accepts IPv4 too. */
bool address_has_dual_stack(const struct address *a, int n, uint16_t port);
/* Returns the size of the socket address, or 0 if `ip` is not an IP address. */
socklen_t address_to_socket(struct sockaddr_storage *out, const char *ip, uint16_t port);
/* Why nobody can be led to these n addresses, as the end of a sentence that begins with the address *bad; NULL: they are good. */
const char *address_unusable(const struct address *a, int n, int *bad);
/* HOST:PORT, an IPv6 host in brackets.  Returns out. */
const char *address_print(char out[static ADDRESS_TEXT_SIZE], const struct address *a);

#endif
