/* host_query.h: the datagrams with which application hosts ask a member directly, at the member's own port.
 *
 * A forwarder has no key, and asks only whether one server is the primary (node/port/protocol.h):
 *
 *   "pgm?"  member id (4)  cluster id (16)  number (8)      ->      number (8)  1 or 0
 *
 * An agent asks for news.  Question and answer are encrypted with what the site key and the member's key share:
 *
 *   "pgmN"  public site key (32)  nonce (24)  box( number (8)  cookie (16)  message of wire_hosts.h )
 *
 * The cookie is the member's hash of the asker's address.  A question with the wrong one gets the right one and no
 * message, so that a recorded question cannot make a member send a large answer to a third party. */
#ifndef PGMESH_MESH_IO_JOIN_HOST_QUERY_H
#define PGMESH_MESH_IO_JOIN_HOST_QUERY_H

#include "mesh/wire/wire.h"

#include <sys/socket.h>

enum {
    HOST_QUERY_ROLE_SIZE = 24,
    HOST_QUERY_COOKIE_SIZE = 16,
    HOST_QUERY_MESSAGE_MAX = 60000,
    HOST_QUERY_MAX = HOST_QUERY_MESSAGE_MAX + 128
};

/* The beginning of a forwarder's question. */
void host_query_put_role(uint8_t out[static HOST_QUERY_ROLE_SIZE], const struct cluster_id *cluster,
                         member_id member);

struct host_query_key {
    uint8_t site[KEY_SIZE]; /* public */
    uint8_t shared[KEY_SIZE];
};
/* Derives key->shared from one side's secret CURVE key and the other side's public one. */
bool host_query_derive(struct host_query_key *key, const uint8_t secret[static KEY_SIZE],
                       const uint8_t public[static KEY_SIZE]);

struct host_query {
    uint64_t number;
    uint8_t cookie[HOST_QUERY_COOKIE_SIZE];
    const uint8_t *message;
    size_t size; /* at most HOST_QUERY_MESSAGE_MAX */
};
size_t host_query_seal(uint8_t out[static HOST_QUERY_MAX], const struct host_query *q,
                       const struct host_query_key *key);
/* Decrypts in place, and q->message then points into `bytes`.  A datagram for another key is left as it is. */
bool host_query_open(struct host_query *q, uint8_t *bytes, size_t n, const struct host_query_key *key);

#endif
