/* wal_saved.h: the file in which "pgmesh restore --save-wal" stores the decrypted WAL of a witness log.
 *
 * A header is followed by the WAL of one history, without anything from beyond a fork.  The header has the machine's
 * byte order, as the WAL has. */
#ifndef PGMESH_MESH_IO_WAL_LOG_WAL_SAVED_H
#define PGMESH_MESH_IO_WAL_LOG_WAL_SAVED_H

#include "mesh/io/util/problem.h"
#include "mesh/io/wal_log/wal_log.h"

enum { WAL_SAVED_TIMELINES_MAX = 255 };

struct wal_saved {
    char magic[16];
    lsn_t end; /* of the last complete record */
    uint32_t n;
    uint32_t timelines[WAL_SAVED_TIMELINES_MAX];
    lsn_t begins[WAL_SAVED_TIMELINES_MAX]; /* The first is where the WAL begins, and the others are forks. */
    uint8_t digest[HASH_SIZE];             /* of the fields above; the WAL has its own checksums */
};

/* Appends the log's next piece.  `saved` must begin as zeros. */
bool wal_saved_add(int fd, struct wal_saved *saved, const struct wal_piece *piece, struct problem *err);
/* Writes the header and flushes the file.  Fails if it has no complete record. */
bool wal_saved_finish(int fd, struct wal_saved *saved, struct problem *err);

bool wal_saved_read_header(int fd, struct wal_saved *saved, struct problem *err);
bool wal_saved_read(int fd, const struct wal_saved *saved, lsn_t from, lsn_t to, uint8_t *out,
                    struct problem *err);
/* Returns the timeline of the last byte before `end`. */
uint32_t wal_saved_find_timeline(const struct wal_saved *saved, lsn_t end);

#endif
