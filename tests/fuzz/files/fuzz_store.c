/* A store file: what passes lies within the bytes given, and the checksum covers it. */
#include "mesh/io/storage/store.h"
#include "mesh/io/storage/store_slots.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* A fuzzer cannot guess checksums, so the input also serves as a vote, and as damage to the slots that hold it. */
static void check_slots(const uint8_t *data, size_t n)
{
    const struct stored_vote older = {.generation = 1, .bytes = data, .n = n / 2};
    const struct stored_vote newer = {.generation = 2, .bytes = data, .n = n};
    struct stored_vote found;
    size_t size = store_slots_choose_size(n);
    uint8_t *body = malloc(size);

    assert(body != NULL);
    memcpy(body, data, n);
    if (store_slots_extract(body, n, &found))
        assert(found.n < n);

    store_slots_create(body, size, &older);
    bool is_put = store_slots_put(body, size, &newer);
    body[(size_t)(data[0] << 8 | data[1]) % size] ^= data[2];
    bool is_found = store_slots_extract(body, size, &found);

    assert(is_put && is_found == (data[2] == 0));
    assert(!is_found || (found.n == n && memcmp(found.bytes, data, n) == 0));
    free(body);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const uint8_t *payload = NULL;
    const char *why = NULL;
    uint64_t generation;
    size_t n = 0;
    if (size >= 3)
        check_slots(data, size);
    enum store_found found = store_check(data, size, &payload, &n, &generation, &why);
    assert((found == STORE_GOOD) == (why == NULL));
    if (found != STORE_GOOD)
        return 0;
    assert(payload >= data && payload + n == data + size);
    return 0;
}
