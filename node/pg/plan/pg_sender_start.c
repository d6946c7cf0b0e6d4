#include "node/pg/plan/pg_sender_start.h"

#include "policy/wal_name.h"

enum { PAGES_PER_MESSAGE = 16 }; /* MAX_SEND_SIZE in PostgreSQL's walsender.c */

struct sender_request sender_start_make_request(const struct sender_wal *wal, lsn_t lsn)
{
    struct wal_timeline history[HISTORY_MAX] = {0};
    for (int i = 0; i < wal->n_timelines; i++)
        history[i] = (struct wal_timeline){wal->timelines[i].timeline, wal->timelines[i].switch_lsn};

    /* PostgreSQL reads the segment in which a timeline ends from the next timeline's file, and fails if a further
     * promotion has renamed that.  No message may reach into that segment, or the end of the previous one is lost too. */
    lsn_t message_bytes = (lsn_t)PAGES_PER_MESSAGE * wal->page_bytes;
    return (struct sender_request){
        wal_history_choose_file(history, wal->n_timelines, lsn, wal->segment_bytes),
        lsn - lsn % message_bytes};
}

struct wal_position sender_start_locate(const struct sender_wal *wal, lsn_t lsn)
{
    for (int i = wal->n_timelines; i-- > 0;)
        if (wal->timelines[i].switch_lsn <= lsn)
            return (struct wal_position){wal->timelines[i].term, wal->timelines[i].timeline, lsn};
    return (struct wal_position){0};
}

lsn_t sender_start_find_end(const struct sender_wal *wal, uint32_t timeline)
{
    for (int i = 0; i < wal->n_timelines; i++)
        if (wal->timelines[i].timeline == timeline)
            return i + 1 < wal->n_timelines ? wal->timelines[i + 1].switch_lsn : UINT64_MAX;
    return 0;
}

/* Beginning with the base's page gives the two an overlap, which a copy can compare. */
static struct wal_position find_beginning(const struct sender_wal *wal, struct wal_position base)
{
    lsn_t page = base.lsn - base.lsn % wal->page_bytes;
    struct wal_position rounded = sender_start_locate(wal, page);
    if (rounded.timeline == 0)
        return sender_start_locate(wal, base.lsn);

    /* A base that stands at a fork is on the older timeline, and the log must not begin after it. */
    return rounded.term > base.term ? base : rounded;
}

enum sender_start sender_start_choose(const struct sender_wal *wal, const struct wal_log_state *log,
                                      struct wal_position base, struct wal_position *from)
{
    uint32_t current = wal->timelines[wal->n_timelines - 1].timeline;
    if (log->complete.timeline == current && log->complete.lsn > wal->flushed)
        return START_DIFFERS;

    /* What lies beyond a fork is not part of our WAL. */
    bool resets = witness_log_needs_reset(log, base);
    *from = resets ? base : log->end;
    lsn_t end = sender_start_find_end(wal, from->timeline);
    if (end == 0)
        return START_UNRELATED;
    if (from->lsn > end)
        from->lsn = end;

    if (resets) {
        bool is_ahead = from->lsn > wal->flushed;
        *from = find_beginning(wal, *from);
        return is_ahead || from->timeline == 0 ? START_UNRELATED : START_RESET;
    }
    if (from->lsn > wal->flushed)
        return START_DIFFERS;
    return from->timeline == current ? START_COMPARE : START_CONTINUE;
}
