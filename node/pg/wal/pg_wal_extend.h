/* pg_wal_extend.h: continues a standby's WAL with a stream of WAL from elsewhere, across timelines.
 *
 * Nothing is written unless it continues our records and has correct checksums.  Where the stream overlaps our last
 * segment, the two must be equal byte for byte.  The readable part of our WAL is never changed, so an interrupted copy can
 * simply be repeated.  What is unreadable after it, such as a write that a power failure has torn, is replaced.
 *
 * The caller must act as PostgreSQL's user. */
#ifndef PGMESH_NODE_PG_WAL_PG_WAL_EXTEND_H
#define PGMESH_NODE_PG_WAL_PG_WAL_EXTEND_H

#include "mesh/wire/pg.h"
#include "node/pg/wal/pg_wal_reader.h"
#include "node/pg/wal/pg_wal_write.h"

struct wal_point {
    uint32_t timeline;
    lsn_t lsn;
};

struct wal_extension {
    /* The caller sets these, and zeroes the rest. */
    const char *data_dir;
    const struct pg_lineage *lineage;
    struct wal_point start; /* the end of our last readable record */
    struct wal_point target;
    void (*before_write)(void *arg);
    void *arg;

    struct wal_point written; /* how far pg_wal has been extended */

    struct wal_reader *reader;
    uint32_t timeline;
    uint32_t parent; /* of `timeline`, until its first WAL and its history file are written; otherwise 0 */
    lsn_t fork;
    lsn_t verified;  /* the end of the last record that was verified */
    uint8_t *buffer; /* the WAL from `from` up to `to`, which is not written yet */
    size_t capacity;
    lsn_t from, to;
    size_t batch_bytes; /* The buffer is verified and written when it holds this much. */
};

bool wal_extend_begin(struct wal_extension *x, struct problem *err);
/* Takes the next part of the stream.  A timeline's first part must begin at its fork.  Its parent's parts may have
 * reached beyond that. */
bool wal_extend_add(struct wal_extension *x, struct wal_bytes wal, struct problem *err);
/* Tells whether the stream has reached the target. */
bool wal_extend_has_all(const struct wal_extension *x);
/* Writes the rest.  Fails unless our WAL then reaches the target, which may lie within a record. */
bool wal_extend_finish(struct wal_extension *x, struct problem *err);
void wal_extend_close(struct wal_extension *x);

#endif
