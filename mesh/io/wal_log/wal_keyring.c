/* wal_keyring.c: see wal_keyring.h. */
#include "mesh/io/wal_log/wal_keyring.h"

#include <assert.h>
#include <sodium.h>
#include <string.h>

static_assert(WAL_BOX_SIZE == KEY_SIZE + crypto_box_SEALBYTES, "a box holds one key");
static_assert(WAL_KEYS_MAX * sizeof(struct wal_envelope) <= WAL_PAYLOAD_MAX, "a keyring fits in a message");

struct statement {
    char purpose[24];
    struct cluster_id cluster;
    uint8_t hash[HASH_SIZE];
};

static struct statement build_statement(const struct wal_envelope *envelope, const struct wal_access *access)
{
    struct statement statement = {.purpose = "pgmesh wal key v1", .cluster = access->cluster};

    sign_hash(statement.hash, envelope, offsetof(struct wal_envelope, signature));
    return statement;
}

/* Anybody can make a sealed box, so only the signature keeps a witness from planting a key. */
static bool is_authentic(const struct wal_envelope *envelope, const struct wal_access *access)
{
    struct statement statement = build_statement(envelope, access);

    for (int i = 0; i < access->n_signers; i++)
        if (memcmp(access->signers[i], envelope->signer, KEY_SIZE) == 0)
            return sign_holds(envelope->signature, envelope->signer, &statement, sizeof statement);
    return false;
}

static bool open_envelope(const struct wal_envelope *envelope, const struct key *own,
                          uint8_t key[static KEY_SIZE])
{
    uint8_t public[KEY_SIZE], secret[KEY_SIZE];
    bool is_open = false;

    if (!keys_curve_public(public, own->public) || !keys_curve_secret(secret, &own->secret))
        return false;

    for (int i = 0; i < envelope->n_boxes && i < WAL_READERS_MAX && !is_open; i++)
        is_open = crypto_box_seal_open(key, envelope->boxes[i], WAL_BOX_SIZE, public, secret) == 0;
    keys_wipe(secret, sizeof secret);
    return is_open;
}

static void close_envelope(struct wal_envelope *envelope, const struct wal_access *access,
                           const uint8_t key[static KEY_SIZE])
{
    uint8_t public[KEY_SIZE];

    memset(envelope->boxes, 0, sizeof envelope->boxes);
    envelope->n_boxes = 0;
    for (int i = 0; i < access->readers.n; i++)
        if (keys_curve_public(public, access->readers.keys[i]) &&
            crypto_box_seal(envelope->boxes[envelope->n_boxes], key, KEY_SIZE, public) == 0)
            envelope->n_boxes++;

    memcpy(envelope->signer, access->key.public, KEY_SIZE);
    struct statement statement = build_statement(envelope, access);
    sign_make(envelope->signature, &access->key.secret, &statement, sizeof statement);
}

void wal_keyring_load(struct wal_keyring *ring, const struct wal_access *access, const uint8_t *bytes,
                      size_t n)
{
    ring->n = n <= sizeof ring->envelopes ? n / sizeof ring->envelopes[0] : 0;
    memcpy(ring->envelopes, bytes, ring->n * sizeof ring->envelopes[0]);

    for (size_t i = 0; i < ring->n; i++)
        ring->keys[i].is_open = is_authentic(&ring->envelopes[i], access) &&
                                open_envelope(&ring->envelopes[i], &access->key, ring->keys[i].bytes);
}

/* A server that came and went leaves the same readers behind, but knows their key. */
static void digest_readers(uint8_t digest[static HASH_SIZE], const struct wal_access *access)
{
    uint8_t bytes[WAL_NUMBER_SIZE + sizeof access->readers.keys];

    memcpy(wal_put_number(bytes, access->next_id), access->readers.keys, sizeof access->readers.keys);
    sign_hash(digest, bytes, sizeof bytes);
}

bool wal_keyring_is_current(const struct wal_keyring *ring, const struct wal_access *access)
{
    uint8_t digest[HASH_SIZE];

    if (ring->n == 0 || !ring->keys[ring->n - 1].is_open)
        return false;

    const struct wal_envelope *newest = &ring->envelopes[ring->n - 1];
    digest_readers(digest, access);
    return memcmp(digest, newest->drawn_for, HASH_SIZE) == 0 &&
           wal_access_find_reader(&access->readers, newest->signer) >= 0;
}

static bool is_needed(const struct wal_keyring *ring, size_t i, const struct wal_log_state *log)
{
    if (wal_log_is_empty(log))
        return false;
    if (i + 1 == ring->n)
        return true;

    const uint8_t *next_first = ring->envelopes[i + 1].first;
    return wal_position_cmp(wal_get_position(&next_first), log->begin) > 0;
}

bool wal_keyring_renew(struct wal_keyring *ring, const struct wal_access *access,
                       const struct wal_log_state *log)
{
    size_t kept = 0;

    for (size_t i = 0; i < ring->n; i++) {
        if (!is_needed(ring, i, log))
            continue;
        ring->envelopes[kept] = ring->envelopes[i];
        ring->keys[kept++] = ring->keys[i];
    }
    ring->n = kept;
    if (kept == WAL_KEYS_MAX)
        return false;

    struct wal_envelope *newest = &ring->envelopes[ring->n++];
    keys_random(newest->id, sizeof newest->id);
    wal_put_position(newest->first, log->end);
    digest_readers(newest->drawn_for, access);
    keys_random(ring->keys[kept].bytes, KEY_SIZE);
    ring->keys[kept].is_open = true;

    /* An envelope that we cannot open stays as it is, because other readers can. */
    for (size_t i = 0; i < ring->n; i++)
        if (ring->keys[i].is_open)
            close_envelope(&ring->envelopes[i], access, ring->keys[i].bytes);
    return true;
}

size_t wal_keyring_encrypt(const struct wal_keyring *ring, const struct wal_piece *piece,
                           uint8_t packed[static WAL_PACKED_MAX])
{
    size_t n = piece->to - piece->from.lsn;

    assert(n > 0 && n <= WAL_PIECE_MAX && ring->n > 0 && ring->keys[ring->n - 1].is_open);

    if (piece->bytes[0] == 0 && memcmp(piece->bytes, piece->bytes + 1, n - 1) == 0)
        n = 0;

    uint8_t *out = wal_put_position(packed, piece->from);
    out = wal_put_number(out, piece->to);
    out = wal_put_number(out, piece->record_end);
    out = wal_put_number(out, n == 0);
    uint8_t *nonce = mempcpy(out, ring->envelopes[ring->n - 1].id, WAL_NUMBER_SIZE);

    keys_random(nonce, WAL_NONCE_SIZE);
    crypto_aead_xchacha20poly1305_ietf_encrypt(nonce + WAL_NONCE_SIZE, NULL, piece->bytes, n, packed,
                                               WAL_PIECE_HEAD, NULL, nonce, ring->keys[ring->n - 1].bytes);
    return WAL_PIECE_OVERHEAD + n;
}

enum wal_failure wal_keyring_decrypt(const struct wal_keyring *ring, const uint8_t *packed, size_t size,
                                     uint8_t plain[static WAL_PIECE_MAX])
{
    const uint8_t *nonce = packed + WAL_PIECE_HEAD;
    size_t i = 0;

    while (i < ring->n && memcmp(ring->envelopes[i].id, nonce - WAL_NUMBER_SIZE, WAL_NUMBER_SIZE) != 0)
        i++;
    if (i == ring->n)
        return WAL_FAILURE_DAMAGED;
    if (!ring->keys[i].is_open)
        return WAL_FAILURE_KEY;

    if (size == WAL_PIECE_OVERHEAD)
        memset(plain, 0, WAL_PIECE_MAX);
    if (crypto_aead_xchacha20poly1305_ietf_decrypt(plain, NULL, NULL, nonce + WAL_NONCE_SIZE,
                                                   size - WAL_PIECE_HEAD - WAL_NONCE_SIZE, packed,
                                                   WAL_PIECE_HEAD, nonce, ring->keys[i].bytes) != 0)
        return WAL_FAILURE_DAMAGED;
    return WAL_FAILURE_NONE;
}
