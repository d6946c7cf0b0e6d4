/* wal_channel.h: authenticated and encrypted messages over a nonblocking TCP connection, in fixed memory.
 *
 * Each side first sends a fresh X25519 key, from which both derive a ChaCha20-Poly1305 key for each direction.  Its
 * first encrypted message is its member key, and that key's signature over its role, the cluster's id and both fresh
 * keys.  Messages are numbered, so none can be replayed, dropped or reordered.
 *
 * The mesh's transport does not suit a log: it drops messages, reconnects unnoticed, and shares a thread with the
 * lease. */
#ifndef PGMESH_MESH_IO_WAL_LOG_WAL_CHANNEL_H
#define PGMESH_MESH_IO_WAL_LOG_WAL_CHANNEL_H

#include "mesh/io/crypto/keys.h"
#include "mesh/io/wal_log/wal_format.h"

enum { WAL_FRAME_MAX = WAL_NUMBER_SIZE + WAL_MESSAGE_MAX + WAL_TAG_SIZE };

enum wal_channel_stage { WAL_CHANNEL_NEW, WAL_CHANNEL_KEYED, WAL_CHANNEL_PROVEN };

struct wal_direction {
    uint8_t key[KEY_SIZE];
    uint64_t n_messages;
    size_t begin, end;
    uint8_t bytes[WAL_FRAME_MAX];
};

struct wal_channel {
    int fd;
    int error; /* why the channel is broken; 0: it works */
    bool is_server;
    enum wal_channel_stage stage;
    uint8_t fresh_secret[KEY_SIZE];
    uint8_t fresh_keys[2][KEY_SIZE]; /* the client's and the server's */
    uint8_t peer[KEY_SIZE];          /* once PROVEN; the caller decides whether to trust it */
    struct wal_direction in, out;
};

/* `channel` must be all zero.  It takes over the descriptor. */
void wal_channel_open(struct wal_channel *channel, int fd, bool is_server);
void wal_channel_close(struct wal_channel *channel);
/* Advances the handshake, and tells whether it is complete. */
bool wal_channel_shake_hands(struct wal_channel *channel, const struct cluster_id *cluster,
                             const struct key *key);

/* Sends what the socket has not yet accepted, and tells whether nothing is left. */
bool wal_channel_drain(struct wal_channel *channel);
/* The channel must be drained. */
void wal_channel_send(struct wal_channel *channel, const uint8_t *message, size_t n);
/* Returns the next message, valid until the next call, or NULL. */
const uint8_t *wal_channel_receive(struct wal_channel *channel, size_t *n);

#endif
