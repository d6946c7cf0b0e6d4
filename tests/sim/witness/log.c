/* log.c: a witness log, and lemma L32: it acknowledges only WAL that a base can replay. */
#include <string.h>

#include "mesh/core/state/core_state.h"
#include "tests/sim/sim.h"

enum { SEGMENT_BYTES = 1 << 14, REPORT_MS = 100 };

void log_make(struct world *w, const struct layout *l)
{
    w->has_backup = l->has_backup;
    w->n_logs = l->keeps_wal ? 1 + (l->has_second_log && l->witnesses > 1) : 0;

    memset(w->log, 0, sizeof w->log);
    for (int k = 0; k < w->n_logs; k++)
        w->log[w->n_databases + k] = (struct sim_log){.exists = true, .report.state.id = 1 + 2 * (uint64_t)k};
}

int log_draw_host(struct world *w)
{
    return w->n_databases + (w->n_logs > 1 && rng_chance(&w->rng, 400));
}

lsn_t log_find_backup_reach(const struct world *w, int i)
{
    return w->has_backup ? w->m[i].pg.replay / SEGMENT_BYTES * SEGMENT_BYTES : 0;
}

static struct wal_position locate(const struct world *w, int host, struct content c)
{
    const struct branch *b = &w->branch[wal_normal(w, c).branch];
    return (struct wal_position){record_term_of_timeline(decided(w->m[host].core), b->timeline), b->timeline,
                                 c.lsn};
}

/* ---- the core ---- */

static void report_after(struct world *w, int host, ns_t delay, bool repeats)
{
    world_push(w, w->now + delay, EV_LOG_REPORT, host, 0, w->m[host].life, repeats);
}

void log_start(struct world *w, int host)
{
    if (!w->log[host].exists)
        return;

    w->log[host].permit = (struct log_permit){0};
    w->log[host].conn = 0;
    w->log[host].report.permit = 0;
    if (!w->log[host].is_off)
        report_after(w, host, MS(rng_below(&w->rng, 30)), true);
}

void log_tell_core(struct world *w, int host, bool repeats)
{
    struct sim_log *l = &w->log[host];

    if (repeats)
        report_after(w, host, MS(REPORT_MS), true);
    if (!l->is_stalled)
        l->report.permit = l->permit.number;
    l->report.disk_ms = l->is_stalled ? (uint32_t)((w->now - l->stalled_since) / MS(1)) : 0;
    world_step_member(w, host, &(struct event){.kind = EVENT_LOG, .log = &l->report});
}

void log_take_permit(struct world *w, int host, const struct log_permit *permit)
{
    if (permit->writer != w->log[host].permit.writer)
        report_after(w, host, US(rng_range(&w->rng, 100, 3000)), false);
    w->log[host].permit = *permit;
}

/* ---- writing ---- */

bool log_is_reachable(const struct world *w, int host, int from)
{
    const struct sim_member *m = &w->m[host];

    return m->up && !m->vm_until && !m->paused_until && !w->log[host].is_off && !w->log[host].is_stalled &&
           !w->repl[from][host].cut && !w->repl[host][from].cut;
}

bool log_admits(const struct world *w, int writer)
{
    int host = w->m[writer].sender.host;
    const struct sender_order *o = &w->m[writer].sender.order;

    return log_is_reachable(w, host, writer) && w->log[host].permit.writer == w->m[writer].id &&
           w->log[host].permit.term == o->term && w->log[host].report.state.id == o->log_id;
}

/* A standby that has lost its data, or is being rebuilt, excuses the primary, which learns of that only later. */
static void check_base(struct world *w, int writer)
{
    int host = w->m[writer].sender.host;
    const struct sim_log *l = &w->log[host];
    if (w->m[writer].sender.order.term != world_record(w)->term || l->report.state.is_damaged ||
        log_find_backup_reach(w, writer) >= l->readable_from)
        return;

    for (int i = 0; i < w->n_databases; i++) {
        const struct pg *p = &w->m[i].pg;
        bool can_replay = p->exists && p->at.lsn >= p->consistent && p->at.lsn >= l->readable_from &&
                          wal_holds(w, w->m[writer].pg.at, p->at);
        if (i != writer && (can_replay || w->m[i].ever_lost || p->phase == PG_BUSY))
            return;
    }
    violate(w, "L32", "the log acknowledges WAL of %s, but nothing could replay it from %llx",
            world_name(w, writer), (unsigned long long)l->readable_from);
}

void log_reset(struct world *w, int writer, struct wal_position at)
{
    int host = w->m[writer].sender.host;
    struct sim_log *l = &w->log[host];

    l->report.state.begin = l->report.state.end = at;
    l->report.state.is_damaged = l->report.is_full = false;
    l->content = wal_normal(w, (struct content){w->m[writer].pg.at.branch, at.lsn});
    l->readable_from = at.lsn;
}

void log_trim(struct world *w, int writer, struct wal_position to)
{
    int host = w->m[writer].sender.host;
    struct sim_log *l = &w->log[host];
    if (wal_position_cmp(to, l->report.state.begin) <= 0)
        return;

    if (wal_position_cmp(to, l->report.state.end) > 0)
        log_reset(w, writer, to);
    l->report.state.begin = to;
    l->report.is_full = false;
    if (to.lsn > l->readable_from)
        l->readable_from = to.lsn;
}

static bool append(struct world *w, int writer, lsn_t from, lsn_t to)
{
    int host = w->m[writer].sender.host;
    struct sim_log *l = &w->log[host];
    struct wal_log_state *state = &l->report.state;
    uint16_t branch = w->m[writer].pg.at.branch;
    struct wal_position start = locate(w, host, (struct content){branch, from + 1});

    start.lsn = from;
    l->report.is_full = l->has_no_room;
    if (l->has_no_room || !witness_log_is_continued_by(state, start))
        return false;

    if (from > state->end.lsn)
        l->readable_from = from;
    l->content = wal_normal(w, (struct content){branch, to});
    state->end = locate(w, host, l->content);
    if (wal_position_cmp(state->end, state->complete) > 0)
        state->complete = state->end;
    if (l->permit.base.term != 0)
        l->report.base = l->permit.base;
    if (to > l->ever_flushed)
        l->ever_flushed = to;

    inv_i8_confirm(w, host, writer, wal_term(w, l->content));
    check_base(w, writer);
    return true;
}

void log_take_piece(struct world *w, int host, int writer, uint32_t conn, lsn_t from, lsn_t to)
{
    const struct sim_log *l = &w->log[host];
    const struct sender *x = &w->m[writer].pg.sender[host];
    if (!x->up || x->conn != conn || !log_is_reachable(w, host, writer))
        return;

    if (l->conn != conn || !log_admits(w, writer) || (to > from && !append(w, writer, from, to)) ||
        (to > l->content.lsn && !MUTANT(LOG_GAP))) {
        sender_stop(w, writer);
        return;
    }

    const struct wal_log_state *state = &l->report.state;
    bool is_covered = wal_position_cmp(state->complete, state->end) >= 0;
    world_push(w, net_stream(w, host, writer), EV_CONFIRM, writer, host, conn,
               is_covered ? state->end.lsn : 0);
}

/* ---- reading ---- */

static bool can_replay(const struct world *w, int host, const struct pg *p, lsn_t to)
{
    const struct sim_log *l = &w->log[host];

    return !l->report.state.is_damaged && seal_readable_end(p) >= l->readable_from && l->content.lsn >= to &&
           wal_holds(w, l->content, p->at);
}

bool log_copy_wal(struct world *w, int host, int i)
{
    struct pg *p = &w->m[i].pg;
    if (!log_is_reachable(w, host, i) || !can_replay(w, host, p, p->goal.fetch_to))
        return false;

    p->at = wal_normal(w, (struct content){w->log[host].content.branch, p->goal.fetch_to});
    TELL(w, "%s copies WAL from the log up to %llx", world_name(w, i), (unsigned long long)p->at.lsn);
    return true;
}

bool log_find_useful_seal(const struct world *w, int host, struct sealed *seal)
{
    const struct sim_log *l = &w->log[host];
    if (!l->exists || !may_vote(w->m[host].core))
        return false;

    const struct sim_member *m = &w->m[host];
    const struct record *r = world_record(w);
    struct wal_position end = witness_log_find_seal(&l->report.state, r);
    *seal =
        (struct sealed){.id = m->id, .dir = witness_log_derive_dir(l->report.state.id, m->core->disk.epoch)};

    for (int i = 0; i < w->n_databases; i++) {
        const struct pg *p = &w->m[i].pg;
        if (!w->m[i].host_up || !p->exists || p->record.is_torn || p->at.lsn < p->consistent ||
            roles_delayed(w, i) || !record_is_database(r, w->m[i].id))
            continue;
        if (wal_position_cmp(locate(w, host, p->at), end) >= 0 || can_replay(w, host, p, end.lsn))
            return true;
    }
    return false;
}

/* ---- faults ---- */

/* The log returns to a snapshot from before its first use.  It notices that, unless the votes return with it. */
void log_forget(struct world *w, int host, bool is_noticed)
{
    struct sim_log *l = &w->log[host];

    l->report = (struct log_report){.state.id = is_noticed ? rng_u64(&w->rng) | 1 : l->report.state.id};
    l->content = (struct content){0};
}

void log_set_fault(struct world *w, int host, enum fault_kind kind, bool on)
{
    struct sim_log *l = &w->log[host];

    if (kind == FAULT_LOG_LOST) {
        agent_die(w, host, MS(40));
        log_forget(w, host, true);
    } else if (kind == FAULT_LOG_OFF) {
        agent_die(w, host, MS(40));
        l->is_off = on;
    } else if (kind == FAULT_LOG_DAMAGED) {
        l->report.state.is_damaged = !wal_log_is_empty(&l->report.state);
    } else if (kind == FAULT_LOG_FULL) {
        l->has_no_room = on;
        l->report.is_full &= on;
    } else {
        l->is_stalled = on;
        l->stalled_since = w->now;
    }
}
