/* wal_keyring.h: the keys with which the pieces of a witness log are encrypted.
 *
 * The witness stores a keyring, which it cannot open.  Each of its envelopes holds one random key, in a sealed box for
 * each reader, and is signed by a database.  When the readers change, the writer draws a new key, so that a removed
 * member cannot read later WAL.  It also boxes the earlier keys again, so that a new member can read earlier WAL. */
#ifndef PGMESH_MESH_IO_WAL_LOG_WAL_KEYRING_H
#define PGMESH_MESH_IO_WAL_LOG_WAL_KEYRING_H

#include "mesh/io/wal_log/wal_access.h"
#include "mesh/io/wal_log/wal_format.h"

enum { WAL_KEYS_MAX = 28, WAL_BOX_SIZE = KEY_SIZE + 48 };

/* This is the stored form. */
struct wal_envelope {
    uint8_t id[WAL_NUMBER_SIZE];
    uint8_t first[WAL_POSITION_SIZE]; /* Earlier keys are not used after this position. */
    uint8_t drawn_for[HASH_SIZE];     /* a digest of the readers at that time */
    uint8_t n_boxes;
    uint8_t boxes[WAL_READERS_MAX][WAL_BOX_SIZE];
    uint8_t signer[KEY_SIZE];
    uint8_t signature[SIGNATURE_SIZE];
};

struct wal_keyring {
    size_t n;
    struct wal_envelope envelopes[WAL_KEYS_MAX]; /* oldest first */
    struct wal_key {
        bool is_open;
        uint8_t bytes[KEY_SIZE];
    } keys[WAL_KEYS_MAX];
};

/* Opens the envelopes that are authentic and have a box for our key. */
void wal_keyring_load(struct wal_keyring *ring, const struct wal_access *access, const uint8_t *bytes,
                      size_t n);
/* Tells whether new pieces may be encrypted with the newest key. */
bool wal_keyring_is_current(const struct wal_keyring *ring, const struct wal_access *access);
/* Drops the keys that the log no longer needs, and adds one.  Returns false if there is no room for it. */
bool wal_keyring_renew(struct wal_keyring *ring, const struct wal_access *access,
                       const struct wal_log_state *log);

/* Packs a piece of at most WAL_PIECE_MAX bytes, and returns its size. */
size_t wal_keyring_encrypt(const struct wal_keyring *ring, const struct wal_piece *piece,
                           uint8_t packed[static WAL_PACKED_MAX]);
/* `size` is the result of wal_parse_piece(). */
enum wal_failure wal_keyring_decrypt(const struct wal_keyring *ring, const uint8_t *packed, size_t size,
                                     uint8_t plain[static WAL_PIECE_MAX]);

#endif
