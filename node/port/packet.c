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
