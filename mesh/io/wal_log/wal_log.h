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

/* The log's port follows from the mesh port, so that a restore finds it with the cluster file alone. */
static inline uint16_t wal_log_port(uint16_t mesh_port)
{
    bool fits = mesh_port <= UINT16_MAX - WAL_PORT_OFFSET;
    return (uint16_t)(fits ? mesh_port + WAL_PORT_OFFSET : mesh_port - WAL_PORT_OFFSET);
}

#endif
