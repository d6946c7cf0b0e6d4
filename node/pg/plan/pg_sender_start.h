/* pg_sender_start.h: decides where the primary's sender continues a witness log. */
#ifndef PGMESH_NODE_PG_PLAN_PG_SENDER_START_H
#define PGMESH_NODE_PG_PLAN_PG_SENDER_START_H

#include "policy/witness_log.h"

/* The primary's WAL.  Its forks are those of PostgreSQL's history file, because the record has the position of a
 * seal instead, which can lie inside a WAL record. */
struct sender_wal {
    int n_timelines;
    struct history_row timelines[HISTORY_MAX]; /* the current one last */
    lsn_t flushed;
    uint32_t page_bytes, segment_bytes;
};

enum sender_start {
    START_RESET,    /* Empty the log, and begin near the base. */
    START_CONTINUE, /* The log ends on an earlier timeline. */
    START_COMPARE,  /* Continue only if its last piece is our WAL, which a restart may have shortened. */
    START_DIFFERS,  /* It has WAL of the current timeline that we lack. */
    START_UNRELATED /* The position to begin at is not in our history. */
};

struct sender_request {
    uint32_t timeline;
    lsn_t from;
};

/* For the first three results, *from is the position of the first byte to append. */
enum sender_start sender_start_choose(const struct sender_wal *wal, const struct wal_log_state *log,
                                      struct wal_position base, struct wal_position *from);
/* Returns the arguments of START_REPLICATION with which PostgreSQL sends the WAL from `lsn`, or from a little earlier.
 * It sends at least the rest of that segment.  Where it stops, with or without an error, make another request. */
struct sender_request sender_start_make_request(const struct sender_wal *wal, lsn_t lsn);
/* Returns the position of the byte at `lsn`, or zeros if the history does not go back so far. */
struct wal_position sender_start_locate(const struct sender_wal *wal, lsn_t lsn);
/* Returns where `timeline` ends: UINT64_MAX for the current one, and 0 for one that is not in the history. */
lsn_t sender_start_find_end(const struct sender_wal *wal, uint32_t timeline);

#endif
