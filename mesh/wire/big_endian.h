/* big_endian.h: numbers of 1 to 8 bytes, most significant byte first, as frames and files hold them. */
#ifndef PGMESH_MESH_WIRE_BIG_ENDIAN_H
#define PGMESH_MESH_WIRE_BIG_ENDIAN_H

#include <stddef.h>
#include <stdint.h>

/* Returns the position after the number. */
static inline uint8_t *big_endian_put(uint8_t *at, uint64_t value, size_t size)
{
    for (size_t i = size; i-- > 0; value >>= 8)
        at[i] = (uint8_t)value;
    return at + size;
}

static inline uint64_t big_endian_get(const uint8_t *at, size_t size)
{
    uint64_t value = 0;
    for (size_t i = 0; i < size; i++)
        value = value << 8 | at[i];
    return value;
}

#endif
