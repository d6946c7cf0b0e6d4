/* store_slots.c: see store_slots.h. */
#include "mesh/io/storage/store_slots.h"

#include "mesh/wire/big_endian.h"
#include "mesh/wire/sign.h"

#include <string.h>

enum {
    AT_LENGTH = 8,
    AT_NUMBER = 12,
    AT_PART = 16,
    AT_HASH = 496,
    PART_BYTES = AT_HASH - AT_PART,
    /* A takeover adds its promises and seals to both the accepted and the decided record. */
    GROWTH_BYTES = 8 * 1024
};

static size_t count_slot_sectors(size_t size)
{
    return size / STORE_SECTOR_BYTES / 2;
}

static bool is_sector_valid(const uint8_t *sector, size_t number)
{
    uint8_t hash[HASH_SIZE];

    sign_hash(hash, sector, AT_HASH);
    return big_endian_get(sector + AT_NUMBER, 4) == number &&
           memcmp(hash, sector + AT_HASH, STORE_SECTOR_BYTES - AT_HASH) == 0;
}

static bool is_slot_complete(const uint8_t *slot, size_t sectors)
{
    for (size_t i = 1; i < sectors; i++)
        if (memcmp(slot, slot + i * STORE_SECTOR_BYTES, AT_NUMBER) != 0)
            return false;
    return big_endian_get(slot + AT_LENGTH, 4) <= sectors * PART_BYTES;
}

/* Returns NULL if the body is in a state that no interrupted write can explain. */
static const uint8_t *find_newest_slot(const uint8_t *body, size_t size)
{
    size_t sectors = count_slot_sectors(size);
    const uint8_t *newest = NULL;
    uint64_t generation = 0;

    if (sectors == 0 || size != 2 * sectors * STORE_SECTOR_BYTES)
        return NULL;

    for (const uint8_t *slot = body; slot < body + size; slot += size / 2) {
        if (is_slot_complete(slot, sectors) && big_endian_get(slot, 8) > generation) {
            newest = slot;
            generation = big_endian_get(slot, 8);
        }
    }

    for (size_t i = 0; i < 2 * sectors; i++) {
        const uint8_t *sector = body + i * STORE_SECTOR_BYTES;
        uint64_t found = big_endian_get(sector, 8);

        if (!is_sector_valid(sector, i) || found + 1 < generation || found > generation + 1)
            return NULL;
    }
    return newest;
}

static void fill_slot(uint8_t *body, size_t size, size_t slot, const struct stored_vote *vote)
{
    size_t sectors = count_slot_sectors(size);
    size_t done = 0;

    for (size_t i = slot * sectors; i < (slot + 1) * sectors; i++) {
        uint8_t *sector = body + i * STORE_SECTOR_BYTES;
        size_t part = vote->n - done < PART_BYTES ? vote->n - done : PART_BYTES;
        uint8_t hash[HASH_SIZE];

        memset(sector, 0, STORE_SECTOR_BYTES);
        big_endian_put(sector, vote->generation, 8);
        big_endian_put(sector + AT_LENGTH, vote->n, 4);
        big_endian_put(sector + AT_NUMBER, i, 4);
        memcpy(sector + AT_PART, vote->bytes + done, part);
        done += part;

        sign_hash(hash, sector, AT_HASH);
        memcpy(sector + AT_HASH, hash, STORE_SECTOR_BYTES - AT_HASH);
    }
}

size_t store_slots_choose_size(size_t n)
{
    return 2 * ((n + GROWTH_BYTES) / PART_BYTES + 1) * STORE_SECTOR_BYTES;
}

void store_slots_create(uint8_t *body, size_t size, const struct stored_vote *vote)
{
    fill_slot(body, size, 0, vote);
    fill_slot(body, size, 1, vote);
}

bool store_slots_put(uint8_t *body, size_t size, const struct stored_vote *vote)
{
    const uint8_t *newest = find_newest_slot(body, size);

    if (newest == NULL || big_endian_get(newest, 8) + 1 != vote->generation ||
        vote->n > count_slot_sectors(size) * PART_BYTES)
        return false;

    fill_slot(body, size, vote->generation % 2, vote);
    return true;
}

bool store_slots_extract(uint8_t *body, size_t size, struct stored_vote *vote)
{
    const uint8_t *slot = find_newest_slot(body, size);

    if (slot == NULL)
        return false;

    vote->generation = big_endian_get(slot, 8);
    vote->n = big_endian_get(slot + AT_LENGTH, 4);
    vote->bytes = body;
    for (size_t i = 0; i * PART_BYTES < vote->n; i++)
        memmove(body + i * PART_BYTES, slot + i * STORE_SECTOR_BYTES + AT_PART, PART_BYTES);
    return true;
}
