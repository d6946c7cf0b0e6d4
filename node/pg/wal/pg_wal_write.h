/* pg_wal_write.h: writes WAL and timeline history files into pg_wal, as a WAL receiver would.  Everything is flushed.
 * The caller must act as PostgreSQL's user. */
#ifndef PGMESH_NODE_PG_WAL_PG_WAL_WRITE_H
#define PGMESH_NODE_PG_WAL_PG_WAL_WRITE_H

#include "mesh/io/util/problem.h"
#include "policy/base.h"

/* The WAL from `from` up to `to`, on one timeline. */
struct wal_bytes {
    uint32_t timeline;
    lsn_t from, to;
    const uint8_t *bytes;
};

/* Writes one segment after another, and creates those that are missing. */
bool wal_write_segments(const char *data_dir, uint32_t segment_bytes, struct wal_bytes wal,
                        struct problem *err);
/* Creates a placeholder for each timeline between the two that has no history file, because PostgreSQL stops looking
 * for later timelines at the first missing file. */
bool wal_write_placeholders(const char *data_dir, uint32_t after, uint32_t before, struct problem *err);
/* Creates the history file of `timeline` from its parent's.  It has the same bytes as the one that the promotion wrote,
 * because an archive would refuse a second version. */
bool wal_write_history(const char *data_dir, uint32_t timeline, uint32_t parent, lsn_t fork,
                       struct problem *err);

#endif
