/* packet.c: see packet.h. */
#include "node/port/packet.h"

#include <string.h>

enum {
    CANCEL_REQUEST = 80877102,
    SSL_REQUEST = 80877103,
    GSS_REQUEST = 80877104,
    HEADER_BYTES = 8,
    STARTUP_MAX = 10000, /* PostgreSQL's limit */
    TLS_HANDSHAKE = 0x16,
    RECORD_HEADER_BYTES = 5,
    HELLO_HEADER_BYTES = 4
};

static uint32_t get_u32(const uint8_t *at)
{
    return (uint32_t)at[0] << 24 | (uint32_t)at[1] << 16 | (uint32_t)at[2] << 8 | at[3];
}

/* A ClientHello may be split over several TLS records, and the server answers only when it has all of them. */
static size_t expect_hello_size(const uint8_t *bytes, size_t n)
{
    uint8_t header[HELLO_HEADER_BYTES] = {0};
    size_t at = 0, carried = 0;
    while (carried < HELLO_HEADER_BYTES + (get_u32(header) & 0xffffff)) {
        if (at + RECORD_HEADER_BYTES > n)
            return at + RECORD_HEADER_BYTES;
        size_t length = get_u32(bytes + at + 1) & 0xffff;
        if (bytes[at] != TLS_HANDSHAKE || length == 0)
            return 0;
        at += RECORD_HEADER_BYTES;
        if (at + length > n)
            return at + length;
        for (size_t i = 0; i < length && carried + i < HELLO_HEADER_BYTES; i++)
            header[carried + i] = bytes[at + i];
        carried += length;
        at += length;
    }
    return at;
}

size_t packet_expect_size(const uint8_t *bytes, size_t n)
{
    if (n < HEADER_BYTES)
        return HEADER_BYTES;
    size_t size = bytes[0] == TLS_HANDSHAKE ? expect_hello_size(bytes, n) : get_u32(bytes);
    return size >= n && size <= PACKET_MAX ? size : 0;
}

enum packet_kind packet_classify(const uint8_t *bytes, size_t n)
{
    if (bytes[0] == TLS_HANDSHAKE)
        return PACKET_TLS_HELLO;
    if (n > STARTUP_MAX)
        return PACKET_OVERSIZED;
    switch (get_u32(bytes + 4)) {
    case CANCEL_REQUEST: return PACKET_CANCEL;
    case SSL_REQUEST:
    case GSS_REQUEST: return PACKET_ENCRYPTION_REQUEST;
    default: return PACKET_STARTUP;
    }
}

bool packet_asks_for_replication(const uint8_t *bytes, size_t n)
{
    static const char name[] = "replication";
    if (packet_classify(bytes, n) != PACKET_STARTUP)
        return false;
    bool is_name = true; /* Names and values alternate, and a user may be called "replication" too. */
    for (size_t at = HEADER_BYTES; at < n; is_name = !is_name) {
        if (is_name && n - at >= sizeof name && memcmp(bytes + at, name, sizeof name) == 0)
            return true;
        at += strnlen((const char *)bytes + at, n - at) + 1;
    }
    return false;
}

/* ---- what can be seen of an encrypted answer ---- */

enum {
    RECORD_TYPE_MIN = 20,
    RECORD_TYPE_MAX = 23,
    FULL_RECORD_BYTES = 8192 + 16 /* PostgreSQL's send buffer, and the least that a cipher adds to it */
};

static void read_header_byte(struct packet_records *r, uint8_t byte)
{
    if (r->header_bytes == 0 && (byte < RECORD_TYPE_MIN || byte > RECORD_TYPE_MAX)) {
        r->is_opaque = byte != 'S'; /* the answer to a request for TLS */
        return;
    }

    /* The header ends with the size, which pushes the bytes before it out. */
    r->size = (uint16_t)(r->size << 8 | byte);
    r->header_bytes = (uint8_t)((r->header_bytes + 1) % RECORD_HEADER_BYTES);
    if (r->header_bytes == 0)
        r->left = r->size;
}

void packet_follow_records(struct packet_records *r, const uint8_t *bytes, size_t n)
{
    for (size_t at = 0; at < n && !r->is_opaque;) {
        size_t skipped = r->left < n - at ? r->left : n - at;

        r->left = (uint16_t)(r->left - skipped);
        at += skipped;
        if (at < n)
            read_header_byte(r, bytes[at++]);
    }
}

/* PostgreSQL sends its buffer when it is full or the answer ends, so a full record is almost never the last. */
bool packet_expects_more(const struct packet_records *r)
{
    return !r->is_opaque && (r->header_bytes != 0 || r->left != 0 || r->size >= FULL_RECORD_BYTES);
}
