/* witness_log.c: see witness_log.h. */
#include "policy/witness_log.h"

#include "policy/mutant.h"

struct wal_position witness_log_locate(const struct record *r, lsn_t lsn)
{
    /* A server that stands exactly at a fork has nothing of the new timeline yet. */
    for (int i = r->n_history; i-- > 0;)
        if (r->history[i].switch_lsn < lsn)
            return (struct wal_position){r->history[i].term, r->history[i].timeline, lsn};
    return (struct wal_position){0};
}

dir_id witness_log_derive_dir(dir_id log_id, uint32_t epoch)
{
    if (MUTANT(LOG_ROLLED_BACK))
        log_id = 0;
    return (dir_id)DIR_LOG_TAG << 32 | (uint32_t)((log_id ^ log_id >> 32) + epoch);
}

bool witness_log_needs_reset(const struct wal_log_state *log, struct wal_position base)
{
    return log->is_damaged || wal_position_cmp(base, log->begin) < 0 || wal_position_cmp(base, log->end) >= 0;
}

bool witness_log_is_continued_by(const struct wal_log_state *log, struct wal_position from)
{
    if (MUTANT(LOG_GAP))
        return wal_position_cmp(from, log->end) >= 0;
    if (from.term == log->end.term)
        return from.timeline == log->end.timeline && from.lsn == log->end.lsn;
    return from.term > log->end.term && from.lsn <= log->end.lsn;
}

struct wal_position witness_log_find_seal(const struct wal_log_state *log, const struct record *r)
{
    struct wal_position seal = MUTANT(LOG_SEALS_SHORT) && log->is_damaged ? log->begin : log->complete;

    /* An unused log has acknowledged nothing, and one from before an upgrade nothing of the present data. */
    bool is_of_former_data = r->history[0].switch_lsn == 0 && seal.timeline < r->history[0].timeline;
    if (seal.timeline == 0 || is_of_former_data)
        return (struct wal_position){.timeline = r->history[0].timeline};

    /* An earlier election has given up whatever lies beyond a fork, or on another branch. */
    seal.term = record_term_of_timeline(r, seal.timeline);
    for (int i = 1; i < r->n_history; i++)
        if (r->history[i - 1].timeline == seal.timeline && r->history[i].switch_lsn < seal.lsn)
            seal.lsn = r->history[i].switch_lsn;
    return seal;
}

struct wal_position witness_log_find_fork(const struct record *r)
{
    return witness_log_locate(r, r->n_history > 0 ? r->history[r->n_history - 1].switch_lsn : 0);
}

bool witness_log_lacks_commits(const struct wal_log_state *log, struct wal_position fork)
{
    return wal_position_cmp(log->end, fork) < 0;
}
