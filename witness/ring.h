/* ring.h: a witness log on disk.
 *
 * The seal is read from the header, and never from the pieces, so no damage to them can lower it.  A log whose header
 * is lost or rolled back gets a new id, for which no sync set has asked.
 *
 * Every function may wait for the disk.  After a failed write, `error` is set, and the ring must be closed: the page
 * cache may then differ from the disk. */
#ifndef PGMESH_WITNESS_RING_H
#define PGMESH_WITNESS_RING_H

#include "mesh/io/util/file.h"
#include "witness/ring_file.h"
#include "witness/stamp.h"

struct ring_setup {
    char path[FILE_PATH_SIZE], stamp_path[FILE_PATH_SIZE];
    uint64_t capacity; /* a multiple of RING_BLOCK_SIZE */
};

struct ring {
    struct ring_setup setup;
    struct ring_file file;
    struct stamp stamp;
    uint8_t sector[RING_HEADER_SIZE]; /* the header as last written */
    bool lacks_keys; /* Nobody could decrypt a new piece, until a writer stores the keyring again. */
    char error[TEXT_SIZE];
};

/* Creates or recovers the log.  Close it also after a failure. */
bool ring_open(struct ring *ring, const struct ring_setup *setup);
void ring_close(struct ring *ring);
/* This includes appends that are not yet flushed. */
struct wal_log_state ring_get_state(const struct ring *ring);
bool ring_is_full(const struct ring *ring);

enum wal_failure ring_append(struct ring *ring, const uint8_t *packed, size_t size);
/* Flushes the appends, if there are any. */
bool ring_flush(struct ring *ring);
/* These three flush. */
bool ring_trim(struct ring *ring, struct wal_position position);
bool ring_reset(struct ring *ring, struct wal_position position);
bool ring_write_keys(struct ring *ring, const uint8_t *keys, size_t size);

/* Returns the size of the keyring, or 0 if it is damaged. */
size_t ring_read_keys(struct ring *ring, uint8_t keys[static WAL_PAYLOAD_MAX]);
enum wal_failure ring_seek(struct ring *ring, struct wal_position position, uint64_t *offset);
/* Copies as many packed pieces as fit, and advances *offset. */
enum wal_failure ring_read(struct ring *ring, uint64_t *offset, uint8_t out[static WAL_PAYLOAD_MAX],
                           size_t *size);

/* Tests the disk with a write, flushes the stamp, and resizes a log that is empty. */
bool ring_test(struct ring *ring);
/* Searches about `n` bytes from `offset` for damage.  Returns where to continue, or 0 at the end. */
uint64_t ring_scrub(struct ring *ring, uint64_t offset, uint64_t n);

#endif
