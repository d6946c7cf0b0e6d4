/* store_slots.h: the body of a vote file that is overwritten in place.
 *
 * It has two slots of the same size, which take even and odd generations, so a write never changes the vote before it.
 * Each sector of a slot can be checked by itself:
 *
 *     0   8  generation
 *     8   4  length of the whole vote
 *    12   4  number of the sector in the body
 *    16 480  a part of the vote, or NULs
 *   496  16  the start of BLAKE2b-256 over the bytes before
 *
 * A power failure leaves each sector either old or new, as PostgreSQL assumes for pg_control.  An unfinished write thus
 * shows as valid sectors of different generations, and nobody was told of that vote.  An invalid sector may have held
 * the newest vote, so it makes the whole file damaged.  These functions do no I/O. */
#ifndef PGMESH_MESH_IO_STORAGE_STORE_SLOTS_H
#define PGMESH_MESH_IO_STORAGE_STORE_SLOTS_H

#include "policy/base.h"

enum { STORE_SECTOR_BYTES = 512 };

struct stored_vote {
    uint64_t generation;
    const uint8_t *bytes;
    size_t n;
};

/* Returns the size of a body in which a vote of n bytes has room to grow during a failover. */
size_t store_slots_choose_size(size_t n);

/* Puts the vote into both slots of a new body, whose size store_slots_choose_size() has given. */
void store_slots_create(uint8_t *body, size_t size, const struct stored_vote *vote);

/* Puts the vote into its slot.  Returns false, without a change, unless it fits and the body is intact and holds the
 * generation before it. */
bool store_slots_put(uint8_t *body, size_t size, const struct stored_vote *vote);

/* Moves the newest complete vote to the start of the body.  Returns false if the body is damaged. */
bool store_slots_extract(uint8_t *body, size_t size, struct stored_vote *vote);

#endif
