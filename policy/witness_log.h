/* witness_log.h: the rules for a witness that keeps WAL (docs/internals/takeover.md, "The witness log"). */
#ifndef PGMESH_POLICY_WITNESS_LOG_H
#define PGMESH_POLICY_WITNESS_LOG_H

#include "policy/record.h"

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
    struct wal_position complete; /* the highest end of a record appended under this id; never decreases */
    uint64_t used_bytes, size_bytes;
    bool is_damaged; /* some WAL between `begin` and `end` cannot be read */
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

/* Returns the position of `lsn` on the record's history, or zeros if that does not go back so far. */
struct wal_position witness_log_locate(const struct record *r, lsn_t lsn);
/* Returns the id under which a sync set lists the log.  It changes when the witness is readmitted, because the log
 * may have been rolled back together with the votes. */
dir_id witness_log_derive_dir(dir_id log_id, uint32_t epoch);
/* Tells whether the sender must reset the log to `base`.  Otherwise it continues at the log's end. */
bool witness_log_needs_reset(const struct wal_log_state *log, struct wal_position base);
/* Tells whether a piece that begins at `from` leaves no gap.  A new timeline can fork before the log's end. */
bool witness_log_is_continued_by(const struct wal_log_state *log, struct wal_position from);
/* Returns the position up to which a new primary needs the log's WAL. */
struct wal_position witness_log_find_seal(const struct wal_log_state *log, const struct record *r);
/* Returns where the record's timeline left the previous one, or zeros if there is none. */
struct wal_position witness_log_find_fork(const struct record *r);
/* Tells whether the log ends before commits that the former primary has acknowledged.  That is so while its successor
 * fills the log from the end of the archive. */
bool witness_log_lacks_commits(const struct wal_log_state *log, struct wal_position fork);

#endif
