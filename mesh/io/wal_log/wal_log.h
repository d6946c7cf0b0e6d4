/* wal_log.h: the types that a witness log and its clients share. */
#ifndef PGMESH_MESH_IO_WAL_LOG_WAL_LOG_H
#define PGMESH_MESH_IO_WAL_LOG_WAL_LOG_H

#include "policy/witness_log.h"

enum {
    WAL_PIECE_MAX = 32 * 1024, /* bytes of WAL in one piece */
    WAL_PORT_OFFSET = 10000
};

/* The WAL from `from` up to `to`, on one timeline. */
struct wal_piece {
    struct wal_position from;
    lsn_t to;
    lsn_t record_end; /* the end of the last complete record up to `to`; 0: no new one is known */
    const uint8_t *bytes;
};

/* These numbers are sent by the witness. */
enum wal_failure {
    WAL_FAILURE_NONE,
    WAL_FAILURE_LINK,    /* no connection or answer, or a key was refused */
    WAL_FAILURE_REFUSED, /* the log is sealed, has another id, or does not know this primary and term */
    WAL_FAILURE_GAP,     /* the piece does not continue the log, or was trimmed before it could be read */
    WAL_FAILURE_FULL,
    WAL_FAILURE_DISK,
    WAL_FAILURE_DAMAGED, /* a piece is unreadable or not authentic */
    WAL_FAILURE_KEY,     /* the WAL was not encrypted for our key */
};

static inline struct wal_position wal_piece_get_end(const struct wal_piece *piece)
{
    return (struct wal_position){piece->from.term, piece->from.timeline, piece->to};
}

/* The log's port follows from the mesh port, so that a restore finds it with the cluster file alone. */
static inline uint16_t wal_log_port(uint16_t mesh_port)
{
    bool fits = mesh_port <= UINT16_MAX - WAL_PORT_OFFSET;
    return (uint16_t)(fits ? mesh_port + WAL_PORT_OFFSET : mesh_port - WAL_PORT_OFFSET);
}

#endif
