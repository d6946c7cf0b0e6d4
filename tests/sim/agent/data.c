#include "tests/sim/agent/data.h"

static const struct pg *find_source(struct world *w, int i)
{
    int from = world_index(w, w->m[i].pg.goal.upstream);
    bool serves = from >= 0 && from != i && pg_serving(w, from) && !w->m[from].vm_until &&
                  !w->m[from].pg.hung && w->m[from].pg.phase == PG_PRIMARY && !w->repl[i][from].cut &&
                  !w->repl[from][i].cut;
    return serves ? &w->m[from].pg : NULL;
}

/* Diverged WAL is always saved here.  The planner's table test covers the cases in which it cannot be. */
static enum data_result examine(struct world *w, int i, enum data_action action)
{
    struct pg *p = &w->m[i].pg;
    const struct pg *source = find_source(w, i);
    if (!source)
        return RESULT_FAILED;
    bool is_ours = p->exists && p->system_id == source->system_id;
    bool is_behind = is_ours && !p->damaged_at && !p->promoted_by_hand &&
                     wal_holds(w, (struct content){source->at.branch, source->flushed}, wal_normal(w, p->at));
    p->facts.evidence = (struct pg_evidence){.holding = !p->exists          ? HOLDING_NOTHING
                                                        : p->record.is_torn ? HOLDING_TORN
                                                        : is_ours           ? HOLDING_OURS
                                                                            : HOLDING_FOREIGN,
                                             .base = BASE_SHARED,
                                             .chain = is_behind ? CHAIN_EMPTY : CHAIN_WHOLE,
                                             .is_copy_read = action == DATA_EXAMINE_FORK};
    p->facts.may_resume = !p->distrusted;
    return RESULT_DONE;
}

static void take_contents(struct world *w, struct pg *p, const struct pg *source, lsn_t lsn)
{
    p->torn = false;
    p->at = wal_normal(w, (struct content){source->at.branch, lsn});
    p->replay = p->replay_next = p->at.lsn;
    p->damaged_at = 0;
    p->consistent = source->flushed;
    p->system_id = source->system_id;
    p->history_max = source->history_max;
}

/* A swap takes no time here, so a clone is moved in while its source still serves. */
static void move_in(struct world *w, int i)
{
    struct pg *p = &w->m[i].pg;
    p->exists = true;
    p->has_fresh = false;
    if (!data_is_commanded(&p->record.job)) {
        take_contents(w, p, find_source(w, i), p->copy_from);
        return;
    }
    /* Upgraded data begin after the end of the previous ones. */
    p->at.branch = wal_branch(w, p->renewed_timeline, wal_normal(w, p->at), p->goal.term, w->m[i].id);
    p->at.lsn += 100;
    p->replay = p->flushed = p->at.lsn;
    p->history_max = p->renewed_timeline;
    p->system_id = p->record.job.system_id;
}

/* Returns RESULT_NOT_TRIED if the action has become an operation. */
static enum data_result perform(struct world *w, int i, enum data_action action)
{
    struct pg *p = &w->m[i].pg;
    switch (action) {
    case DATA_EXAMINE_FORK:
    case DATA_EXAMINE_OLD: return examine(w, i, action);
    case DATA_CHECK_NEW:
        p->facts.evidence.holding = HOLDING_SUPERSEDED;
        return p->has_fresh ? RESULT_DONE : RESULT_FAILED;
    case DATA_DISCARD: p->has_fresh = false; return RESULT_DONE;
    case DATA_MOVE_OUT: p->exists = false; return RESULT_DONE;
    case DATA_MOVE_IN: move_in(w, i); return RESULT_DONE;
    case DATA_BUILD:
        if (!p->clean)
            return RESULT_FAILED;
        pg_set_phase(w, i, PG_BUSY);
        hand_start_op(w, i, OP_UPGRADE, MS(rng_range(&w->rng, 100, 900)));
        return RESULT_NOT_TRIED;
    case DATA_REWIND:
    case DATA_COPY:
        if (!find_source(w, i))
            return RESULT_FAILED;
        p->copy_from = find_source(w, i)->flushed;
        pg_set_phase(w, i, PG_BUSY);
        hand_start_op(w, i, action == DATA_REWIND ? OP_REWIND : OP_CLONE, MS(rng_range(&w->rng, 80, 500)));
        return RESULT_NOT_TRIED;
    default: return RESULT_DONE;
    }
}

static enum data_action run_plans(struct world *w, int i)
{
    struct pg *p = &w->m[i].pg;
    const struct data_goal goal = {p->want, p->goal.dir, .system_id = p->goal.system_id};
    enum data_action action;
    do {
        p->facts.data = p->exists ? DATA_PRESENT : DATA_ABSENT;
        p->facts.fresh = p->has_fresh ? DATA_PRESENT : DATA_ABSENT;
        const struct data_plan plan = data_plan(&goal, &p->record, &p->facts);
        p->record = plan.record;
        action = plan.action;
        if (action < DATA_ACTIONS)
            data_note_result(&p->facts, action, perform(w, i, action));
        if (action < DATA_ACTIONS && p->facts.results[action] == RESULT_NOT_TRIED)
            return action;
    } while (action <= DATA_STORE);
    p->renewed = p->record.job.step == JOB_MADE ? p->record.job.system_id : 0;
    if (action == DATA_REPLACED && p->want != WANT_SERVER) {
        w->m[i].dir_lost = p->restored = p->promoted_by_hand = p->shows_tampering = false;
        p->distrusted = p->diverged_term = 0;
    }
    if (p->phase == PG_BUSY)
        pg_set_phase(w, i, p->exists ? PG_DOWN : PG_ABSENT);
    return action;
}

enum data_action sim_data_pursue(struct world *w, int i, enum data_want want)
{
    struct pg *p = &w->m[i].pg;
    /* The operator's command has prepared the job before the cluster orders it. */
    if (want == WANT_UPGRADE && p->renewed != p->goal.system_id)
        p->record.job = (struct data_job){.kind = JOB_UPGRADE, .system_id = p->goal.system_id};
    p->want = want;
    p->facts = (struct data_facts){0};
    enum data_action verdict = run_plans(w, i);
    return verdict == DATA_REPLACED && want != WANT_SERVER ? sim_data_pursue(w, i, want) : verdict;
}

enum data_action sim_data_continue(struct world *w, int i, enum op op)
{
    struct pg *p = &w->m[i].pg;
    const struct pg *source = op == OP_UPGRADE ? NULL : find_source(w, i);
    bool works = op == OP_UPGRADE ? !rng_chance(&w->rng, 150) : source && !rng_chance(&w->rng, 30);
    enum data_result result = works ? RESULT_DONE : RESULT_FAILED;
    if (op != OP_REWIND) {
        p->has_fresh = works;
        p->renewed_timeline = p->goal.timeline;
    } else if (works) {
        take_contents(w, p, source,
                      wal_common(w, p->at, (struct content){source->at.branch, source->flushed}));
    } else if (rng_chance(&w->rng, 500)) {
        p->torn = true;
    } else {
        result = RESULT_UNTOUCHED;
    }
    data_note_result(&p->facts,
                     op == OP_REWIND  ? DATA_REWIND
                     : op == OP_CLONE ? DATA_COPY
                                      : DATA_BUILD,
                     result);
    return run_plans(w, i);
}
