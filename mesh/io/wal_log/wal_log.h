/* wal_log.h: the types that a witness log and its clients share. */
#ifndef PGMESH_MESH_IO_WAL_LOG_WAL_LOG_H
#define PGMESH_MESH_IO_WAL_LOG_WAL_LOG_H

#include "policy/base.h"

enum {
    WAL_PIECE_MAX = 32 * 1024, /* bytes of WAL in one piece */
    WAL_PORT_OFFSET = 10000
};

/* Positions are ordered by term and then by LSN, as seals are. */
struct wal_position {
    uint64_t term; /* in which the timeline was written, which can be older than the sender's */
    uint32_t timeline;
    lsn_t lsn;
};

/* What a log has on disk.  All positions are zero in a log that was never used. */
struct wal_log_state {
    dir_id id;                    /* changes whenever the log may have forgotten how far it reached */
    struct wal_position begin;    /* equal to `end` in an empty log */
    struct wal_position end;      /* where the next piece must begin */
    struct wal_position complete; /* the highest end of a record, or trim, under this id; never decreases */
    uint64_t used_bytes, size_bytes;
    bool is_damaged; /* some WAL between `begin` and `end` cannot be read */
};

/* The WAL from `from` up to `to`, on one timeline. */
struct wal_piece {
    struct wal_position from;
    lsn_t to;
    lsn_t record_end; /* the end of the last complete record up to `to`; 0: no new one is known */
    const uint8_t *bytes;
};

static inline int wal_position_cmp(struct wal_position a, struct wal_position b)
{
    if (a.term != b.term)
        return a.term < b.term ? -1 : 1;
    return (a.lsn > b.lsn) - (a.lsn < b.lsn);
}

static inline bool wal_log_is_empty(const struct wal_log_state *state)
{
    return wal_position_cmp(state->begin, state->end) >= 0;
}

/* The log's port follows from the mesh port, so that a restore finds it with the cluster file alone. */
static inline uint16_t wal_log_port(uint16_t mesh_port)
{
    bool fits = mesh_port <= UINT16_MAX - WAL_PORT_OFFSET;
    return (uint16_t)(fits ? mesh_port + WAL_PORT_OFFSET : mesh_port - WAL_PORT_OFFSET);
}

#endif
