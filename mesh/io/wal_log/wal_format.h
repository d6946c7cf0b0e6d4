/* wal_format.h: the messages of a witness log, and its pieces as they are sent and stored.
 *
 * Every number has eight bytes, least significant first.  Each wal_put function returns the end of what it wrote, and
 * each wal_get function advances its cursor.  The caller checks the length beforehand. */
#ifndef PGMESH_MESH_IO_WAL_LOG_WAL_FORMAT_H
#define PGMESH_MESH_IO_WAL_LOG_WAL_FORMAT_H

#include "mesh/io/wal_log/wal_log.h"

enum {
    WAL_NUMBER_SIZE = 8,
    WAL_POSITION_SIZE = 3 * WAL_NUMBER_SIZE,

    /* A piece is `from`, `to`, `record_end`, whether it is all zeros, and the id of its key; and then a nonce, the
     * ciphertext and a tag.  Zeros need no ciphertext, because each segment switch writes megabytes of them. */
    WAL_PIECE_HEAD = WAL_POSITION_SIZE + 4 * WAL_NUMBER_SIZE,
    WAL_NONCE_SIZE = 24,
    WAL_TAG_SIZE = 16,
    WAL_PIECE_OVERHEAD = WAL_PIECE_HEAD + WAL_NONCE_SIZE + WAL_TAG_SIZE,
    WAL_PACKED_MAX = WAL_PIECE_OVERHEAD + WAL_PIECE_MAX,

    WAL_ANSWER_HEAD = 3 * WAL_POSITION_SIZE + 7 * WAL_NUMBER_SIZE,
    WAL_PAYLOAD_MAX = 64 * 1024,
    WAL_MESSAGE_MAX = WAL_ANSWER_HEAD + WAL_PAYLOAD_MAX,
};

/* A request is one of these bytes and its arguments. */
enum wal_request {
    WAL_REQUEST_STATE = 1, /* answered with the permit's fork, except by version 0.5 */
    WAL_REQUEST_SEEK,      /* position; answered with the keyring */
    WAL_REQUEST_READ,      /* answered with the next pieces, or with none at the end */
    WAL_REQUEST_WRITE,     /* the log's id, term; answered with the keyring */
    WAL_REQUEST_KEYS,      /* keyring */
    WAL_REQUEST_APPEND,    /* piece */
    WAL_REQUEST_TRIM,      /* position */
    WAL_REQUEST_RESET,     /* position */
};

/* One answer covers all the appends that were flushed together.  After a failure, further requests are ignored. */
struct wal_answer {
    enum wal_failure failure;
    uint64_t n_requests, n_bytes; /* the requests and the ciphertext that this connection has completed */
    struct wal_log_state state;
};

uint8_t *wal_put_number(uint8_t *out, uint64_t number);
uint64_t wal_get_number(const uint8_t **in);
uint8_t *wal_put_position(uint8_t *out, struct wal_position position);
struct wal_position wal_get_position(const uint8_t **in);
uint8_t *wal_put_answer(uint8_t *out, const struct wal_answer *answer);
struct wal_answer wal_get_answer(const uint8_t **in);

/* Returns the size of the piece that begins with `head`, or 0 if that is invalid.  Leaves piece->bytes NULL. */
size_t wal_parse_piece(struct wal_piece *piece, const uint8_t head[static WAL_PIECE_HEAD]);
/* Detects damage, but not forgery. */
uint64_t wal_compute_checksum(const void *bytes, size_t n);

#endif
