/* packet.h: the first packet of a client, and the TLS records of a server.  These functions only look at bytes, which anybody may have sent. */
#ifndef PGMESH_NODE_PORT_PACKET_H
#define PGMESH_NODE_PORT_PACKET_H

#include <stddef.h>
#include <stdint.h>

enum { PACKET_MAX = 16384 + 5 }; /* the largest TLS record */

enum packet_kind {
    PACKET_STARTUP,
    PACKET_OVERSIZED, /* a startup packet that is longer than PostgreSQL allows */
    PACKET_CANCEL,
    PACKET_ENCRYPTION_REQUEST, /* SSLRequest or GSSENCRequest */
    PACKET_TLS_HELLO
};

/* Returns the size of the packet as far as its first n bytes tell, which is n once it is complete, and never
 * more than PACKET_MAX.  Returns 0 if the bytes are not PostgreSQL's protocol. */
size_t packet_expect_size(const uint8_t *bytes, size_t n);

/* These two need a complete packet. */
enum packet_kind packet_classify(const uint8_t *bytes, size_t n);
bool packet_asks_for_replication(const uint8_t *bytes, size_t n);

/* The position in the TLS records that a server sends.  All zero is the start of a connection. */
struct packet_records {
    uint16_t size, left; /* of the current record, without its header */
    uint8_t header_bytes;
    bool is_opaque; /* GSSAPI, or anything else that is not TLS */
};
void packet_follow_records(struct packet_records *r, const uint8_t *bytes, size_t n);
/* Returns true if the server is visibly in the middle of an answer. */
bool packet_expects_more(const struct packet_records *r);

#endif
