/* hand.c: the agent's worker.  Its own table (node/pg/plan/pg_step.h) and planner (node/pg/plan/data_plan.h) choose
 * each step, which is imitated here and in agent/data.c.  Durations and failures are drawn. */
#include <string.h>

#include "node/pg/plan/pg_step.h"
#include "tests/sim/agent/data.h"
#include "tests/sim/sim.h"

void hand_changed(struct world *w, int i)
{
    struct pg *p = &w->m[i].pg;
    if (p->sample_due || !w->m[i].up)
        return;
    p->sample_due = true;
    world_push(w, w->now + US(rng_range(&w->rng, 100, 2000)), EV_SAMPLE, i, 0, w->m[i].life, 0);
}

void hand_start_op(struct world *w, int i, enum op op, ns_t lasts)
{
    struct pg *p = &w->m[i].pg;
    p->op = op;
    p->op_seq++;
    world_push(w, w->now + lasts, EV_OP, i, 0, p->op_seq, 0);
}

static void progress(struct world *w, int i, enum pg_progress to)
{
    struct pg *p = &w->m[i].pg;
    if (p->progress == to)
        return;
    p->progress = to;
    if (to == PG_GOAL_FAILED)
        TELL(w, "the hand of %s failed: %s", world_name(w, i), pg_goal_name(p->goal.kind));
    hand_changed(w, i);
}

/* ---- starting and stopping -------------------------------------------------------------------------------------------- */

/* At the point of use: is the order still in time, and does the guard hold a deadline ahead? */
static bool in_time(const struct world *w, int i)
{
    const struct pg *p = &w->m[i].pg;
    if (!instant_is_never(p->goal.not_after) && instant_due_any(clocks_now(w, i), p->goal.not_after))
        return false;
    return guard_holds(w, i) && w->m[i].guard.term == p->goal.term;
}

static uint32_t timeline_now(const struct world *w, const struct pg *p)
{
    return p->exists ? w->branch[wal_normal(w, p->at).branch].timeline : 0;
}

static void delay_set(struct world *w, int i, const struct pg_goal *goal)
{
    struct pg *p = &w->m[i].pg;
    ns_t delay = goal->delayed ? MS(w->m[i].setup.settings.delay_ms) : 0;
    if (goal->kind == GOAL_KEEP || goal->kind == GOAL_NONE || p->delay_ns == delay)
        return;
    p->delay_ns = delay;
    p->replay_next = p->replay;
    p->beat_at = w->now;
}

static void kill_first(struct world *w, int i)
{
    hand_start_op(w, i, OP_KILL, US(rng_range(&w->rng, 500, 6000)));
}

static void pursue(struct world *w, int i, enum data_want want)
{
    enum data_action verdict = sim_data_pursue(w, i, want);
    if (verdict == DATA_FAIL || verdict == DATA_PROCEED)
        progress(w, i, verdict == DATA_FAIL ? PG_GOAL_FAILED : PG_GOAL_REACHED);
}

static bool prepare_start(struct world *w, int i)
{
    enum data_action verdict = sim_data_pursue(w, i, WANT_SERVER);
    if (verdict == DATA_FAIL)
        progress(w, i, PG_GOAL_FAILED);
    else if (w->m[i].pg.torn)
        violate(w, "I3", "%s starts a server on a directory that is half rewound", world_name(w, i));
    return verdict != DATA_FAIL;
}

static void start_standby(struct world *w, int i, int upstream)
{
    struct pg *p = &w->m[i].pg;
    if (!content_may_start(w, i) || !prepare_start(w, i))
        return;
    p->started_sealed = upstream < 0;
    p->upstream = upstream;
    p->name_dir = p->goal.feeder ? 0 : p->goal.dir;
    p->follows_term = p->goal.term;
    p->writable_once = false;
    pg_set_phase(w, i, PG_STARTING);
    hand_start_op(w, i, OP_START_STANDBY, MS(rng_range(&w->rng, 15, 90)));
}

static void start_primary(struct world *w, int i)
{
    struct pg *p = &w->m[i].pg;
    if (!in_time(w, i) || !content_may_start(w, i) || !prepare_start(w, i))
        return;
    if (p->refuses || (p->goal.timeline && timeline_now(w, p) != p->goal.timeline)) {
        progress(w, i, PG_GOAL_FAILED);
        return;
    }
    p->writable_once = true;
    p->armed_term = p->goal.term;
    p->upstream = -1;
    p->flushed = p->at.lsn;
    wal_setting(w, i, &p->goal.sync, true);
    p->closed = true;
    pg_set_phase(w, i, PG_STARTING);
    hand_start_op(w, i, OP_START_PRIMARY, MS(rng_range(&w->rng, 20, 150)));
}

static void promote(struct world *w, int i)
{
    struct pg *p = &w->m[i].pg;
    if (p->history_max >= p->goal.timeline || timeline_now(w, p) >= p->goal.timeline) {
        progress(w, i, PG_GOAL_FAILED); /* PostgreSQL would pick another id than the record's */
        return;
    }
    if (p->forbids) {
        p->forbidden = w->now + MS(10000);
        progress(w, i, PG_GOAL_FAILED);
        return;
    }
    if (seal_readable_end(p) < p->goal.certified && seal_readable_end(p) < p->at.lsn) {
        progress(w, i, PG_GOAL_FAILED);
        return;
    }
    if (!in_time(w, i))
        return;
    p->at = wal_normal(w, (struct content){p->at.branch, seal_readable_end(p)});
    p->damaged_at = 0;
    p->upstream = -1;
    p->sealed = false;
    p->promote_timeline = p->goal.timeline;
    p->promote_term = p->goal.term;
    p->flushed = p->at.lsn;
    wal_disconnect(w, i);
    wal_disconnect_all(w, i); /* A leaf comes back if it is not beyond the fork. */
    wal_setting(w, i, &p->goal.sync, true);
    p->closed = true;
    p->writable_once = true;
    p->armed_term = p->goal.term;
    pg_set_phase(w, i, PG_PROMOTING);
    fault_moment(w, WHEN_PROMOTING, i);
    ns_t replay = p->replay == p->at.lsn ? 0 : p->replay_ns;
    hand_start_op(w, i, OP_SWITCH, replay + p->promote_ns / 3);
}

/* ---- steps ---------------------------------------------------------------------------------------------------------------- */

static void step_seal(struct world *w, int i)
{
    struct pg *p = &w->m[i].pg;
    if (p->phase == PG_RECOVERY && !p->sealed && !p->started_sealed &&
        (p->no_sessions || !pg_stream_is_cut(p->void_reloads, false)))
        hand_start_op(w, i, OP_KILL, MS(rng_range(&w->rng, 100, 1500))); /* only a start proves the cut */
    else if (p->sealed && p->at.lsn < p->goal.fetch_to && p->fetched_seq != p->goal.seq &&
             seal_replay_state(p) == PG_REPLAY_DONE) {
        p->fetched_seq = p->goal.seq;
        hand_start_op(w, i, OP_FETCH, MS(rng_range(&w->rng, 3, 60)));
    } else if (p->phase == PG_RECOVERY && !p->sealed) {
        if (MUTANT(LSN_BEFORE_CUT)) {
            p->sealed_lsn = p->at.lsn;
            p->sealed = true;
            progress(w, i, PG_GOAL_REACHED);
        }
        hand_start_op(w, i, OP_CUT,
                      MUTANT(LSN_BEFORE_CUT) ? MS(rng_range(&w->rng, 20, 120))
                                             : US(rng_range(&w->rng, 500, 8000)));
    }
}

static int find_upstream(struct world *w, const struct pg *p)
{
    return world_index(w, p->goal.feeder ? p->goal.feeder : p->goal.upstream);
}

static void step_follow(struct world *w, int i)
{
    struct pg *p = &w->m[i].pg;
    int upstream = find_upstream(w, p);
    dir_id name_dir = p->goal.feeder ? 0 : p->goal.dir;
    if (p->upstream != upstream || p->name_dir != name_dir) {
        wal_disconnect(w, i);
        p->upstream = upstream;
        p->name_dir = name_dir;
        p->retry_at = w->now + MS(rng_below(&w->rng, 20));
    }
    p->follows_term = p->goal.term;
    p->sealed = p->started_sealed = false;
    if (p->phase == PG_RECOVERY)
        progress(w, i, PG_GOAL_REACHED);
}

static void step_shutdown(struct world *w, int i)
{
    struct pg *p = &w->m[i].pg;
    if (!p->writable_once)
        kill_first(w, i);
    else if (p->phase == PG_PRIMARY) {
        memset(p->wait, 0, sizeof p->wait);
        p->start++; /* the clients are sent away */
        p->at.lsn += 100;
        p->flushed = p->at.lsn;
        sender_stop(w, i);
        pg_set_phase(w, i, PG_STOPPING);
        wal_broadcast(w, i);
        hand_start_op(w, i, OP_STOP, MS(rng_range(&w->rng, 5, 40)));
    }
}

static struct pg_standing find_standing(const struct pg *p)
{
    return (struct pg_standing){.phase = p->record.is_torn && p->phase == PG_DOWN ? PG_BROKEN : p->phase,
                                .is_started_primary = p->writable_once,
                                .dir = data_find_id(&p->record)};
}

void hand_work(struct world *w, int i)
{
    struct pg *p = &w->m[i].pg;
    if (p->op != OP_NONE || !w->m[i].up || w->m[i].paused_until ||
        (p->goal.kind == GOAL_INIT && operator_keeps_following(w, i)))
        return;
    /* The core decides what follows a failure, and the death of a primary (mesh/wire/pg.h). */
    bool commands_primary = p->goal.kind == GOAL_PRIMARY || p->goal.kind == GOAL_PROMOTE || p->goal.kind == GOAL_INIT;
    bool has_failed = p->progress == PG_GOAL_FAILED;
    if (commands_primary && (has_failed || (p->phase == PG_DOWN && p->progress == PG_GOAL_REACHED)))
        return;
    bool is_on_timeline = p->goal.timeline == 0 || timeline_now(w, p) == p->goal.timeline;
    const struct pg_standing standing = find_standing(p);
    enum pg_step step = pg_step_for(pg_step_find_meaning(&p->goal, standing), pg_step_find_state(standing));
    switch (step) {
    case STEP_UNSET:
    case STEP_COUNT:
    case STEP_REST:
    case STEP_WAIT: break;
    case STEP_REACHED: progress(w, i, PG_GOAL_REACHED); break;
    case STEP_FAIL: progress(w, i, PG_GOAL_FAILED); break;
    case STEP_KILL: kill_first(w, i); break;
    case STEP_INITDB:
        pg_set_phase(w, i, PG_BUSY);
        hand_start_op(w, i, OP_INIT, MS(rng_range(&w->rng, 50, 200)));
        break;
    case STEP_ADOPT:
    case STEP_START_PRIMARY: start_primary(w, i); break;
    case STEP_START_STANDBY: start_standby(w, i, find_upstream(w, p)); break;
    case STEP_START_SEALED: start_standby(w, i, -1); break;
    case STEP_PRIMARY: progress(w, i, is_on_timeline ? PG_GOAL_REACHED : PG_GOAL_FAILED); break;
    case STEP_PROMOTED:
        if (is_on_timeline)
            progress(w, i, PG_GOAL_REACHED);
        else
            kill_first(w, i);
        break;
    case STEP_PROMOTE:
        if (p->phase == PG_RECOVERY)
            promote(w, i);
        break;
    case STEP_FOLLOW: step_follow(w, i); break;
    case STEP_SEAL: step_seal(w, i); break;
    case STEP_SHUTDOWN: step_shutdown(w, i); break;
    case STEP_REWIND:
    case STEP_CLONE:
    case STEP_UPGRADE:
        if (!has_failed)
            pursue(w, i, step == STEP_REWIND ? WANT_REWIND : step == STEP_CLONE ? WANT_CLONE : WANT_UPGRADE);
        break;
    }
}

void hand_goal(struct world *w, int i, const struct pg_goal *goal)
{
    struct pg *p = &w->m[i].pg;
    if (goal->kind != p->goal.kind || goal->term != p->goal.term || goal->upstream != p->goal.upstream)
        TELL(w, "%s: goal %s for term %llu", world_name(w, i), pg_goal_name(goal->kind),
             (unsigned long long)goal->term);
    if (goal->kind == GOAL_PROMOTE || goal->kind == GOAL_PRIMARY)
        inv_i4_promotion(w, i, goal);
    p->goal = *goal;
    content_obey(w, i);
    delay_set(w, i, goal);
    p->progress = PG_GOAL_RUNNING;
    if (goal->kind != GOAL_SEAL)
        p->sealed = false;
    bool copying = p->op == OP_REWIND || p->op == OP_CLONE || p->op == OP_INIT || p->op == OP_UPGRADE;
    bool kills = goal->kind == GOAL_SEAL || goal->kind == GOAL_DOWN || goal->kind == GOAL_FOLLOW;
    bool primary_op =
        p->op == OP_START_PRIMARY || p->op == OP_SWITCH || p->op == OP_WRITABLE || p->op == OP_STOP;
    if (copying && goal->kind != GOAL_KEEP)
        pg_kill(w, i);
    else if (p->op == OP_CUT || p->op == OP_REPLAY || p->op == OP_FETCH)
        p->op = OP_NONE;
    else if (primary_op && kills)
        kill_first(w, i);
    hand_work(w, i);
}

/* ---- operations end --------------------------------------------------------------------------------------------------------- */

static void op_switch(struct world *w, int i)
{
    struct pg *p = &w->m[i].pg;
    p->at.branch = wal_branch(w, p->promote_timeline, wal_normal(w, p->at), p->promote_term, w->m[i].id);
    p->at.lsn += 100; /* end-of-recovery record */
    p->flushed = p->at.lsn;
    p->history_max = p->promote_timeline;
    hand_start_op(w, i, OP_WRITABLE, p->promote_ns - p->promote_ns / 3);
}

static void op_init(struct world *w, int i)
{
    struct pg *p = &w->m[i].pg;
    p->exists = true;
    p->torn = false;
    p->system_id = rng_u64(&w->rng) | 1;
    p->at = (struct content){wal_branch(w, 1, (struct content){BRANCH_NONE, 0}, p->goal.term, w->m[i].id),
                             0x1000000};
    p->replay = p->at.lsn;
    p->history_max = 0;
    pg_set_phase(w, i, PG_DOWN);
}

static void op_stopped(struct world *w, int i)
{
    if (!wal_drained(w, i)) {
        hand_start_op(w, i, OP_STOP, MS(3));
        wal_broadcast(w, i);
        return;
    }
    pg_kill(w, i);
    w->m[i].pg.clean = true;
}

void hand_op(struct world *w, int i, uint32_t op_seq)
{
    struct pg *p = &w->m[i].pg;
    if (op_seq != p->op_seq || !w->m[i].host_up)
        return;
    enum op op = p->op;
    bool by_hand = op == OP_CUT || op == OP_REPLAY || op == OP_FETCH || op == OP_REAP || op == OP_KILL;
    if (p->frozen && op != OP_KILL && op != OP_REAP) {
        p->op_stalled = true;
        return;
    }
    if (by_hand && (!w->m[i].up || w->m[i].paused_until)) { /* the hand is not there to do it */
        world_push(w, w->now + MS(5), EV_OP, i, 0, op_seq, 0);
        return;
    }
    p->op = OP_NONE;
    switch (op) {
    case OP_NONE: break;
    case OP_START_PRIMARY:
        if (p->restored) /* what it writes from here on is another history under the same number */
            p->at.branch = wal_branch(w, timeline_now(w, p), wal_normal(w, p->at), p->goal.term, w->m[i].id);
        p->restored = false;
        p->at.lsn += 100;
        pg_set_phase(w, i, PG_PRIMARY);
        break;
    case OP_START_STANDBY:
        if (!p->delay_ns)
            p->replay = seal_readable_end(p);
        if (p->at.lsn >= p->consistent)
            pg_set_phase(w, i, PG_RECOVERY);
        break;
    case OP_KILL:
    case OP_REAP: pg_kill(w, i); break;
    case OP_STOP: op_stopped(w, i); break;
    case OP_SWITCH: op_switch(w, i); break;
    case OP_WRITABLE: pg_set_phase(w, i, PG_PRIMARY); break;
    case OP_INIT: op_init(w, i); break;
    case OP_REWIND:
    case OP_CLONE:
    case OP_UPGRADE:
        if (sim_data_continue(w, i, op) == DATA_FAIL)
            progress(w, i, PG_GOAL_FAILED);
        break;
    case OP_CUT:
        if (!p->void_reloads || p->started_sealed)
            p->upstream = -1;
        wal_disconnect(w, i);
        if (p->sealed)
            break;
        hand_start_op(w, i, OP_REPLAY, p->replay == p->at.lsn || p->delay_ns ? US(300) : p->replay_ns);
        if (seal_replay_state(p) == PG_REPLAY_RUNS && p->replay_ns > MS(10)) {
            p->sealed = true;
            p->sealed_lsn = p->at.lsn;
            hand_changed(w, i);
        }
        break;
    case OP_FETCH:
        if (seal_copy_wal(w, i))
            p->sealed = false;
        else if (w->log[world_index(w, p->goal.fetch_from)].exists)
            p->fetched_seq = 0; /* It is tried again. */
        break;
    case OP_REPLAY:
        if (!p->delay_ns)
            p->replay = seal_readable_end(p);
        p->sealed = true;
        p->sealed_lsn = p->at.lsn;
        progress(w, i, PG_GOAL_REACHED);
        hand_changed(w, i);
        break;
    }
    hand_work(w, i);
}

/* The agent died: what its hand was doing stays half done, what PostgreSQL does by itself goes on. */
void hand_agent_lost(struct world *w, int i)
{
    struct pg *p = &w->m[i].pg;
    if (p->op == OP_REWIND || p->op == OP_CLONE || p->op == OP_INIT || p->op == OP_UPGRADE)
        pg_kill(w, i);
    else if (p->op == OP_CUT || p->op == OP_REPLAY || p->op == OP_FETCH || p->op == OP_KILL) {
        p->op = OP_NONE;
        p->op_seq++;
    }
    p->sealed = false;
    p->order_active = false;
    p->order = (struct pg_sync_order){0};
    p->order_progress = PG_GOAL_RUNNING;
    p->order_lsn = 0;
    p->sync_drifts = 0;
    p->diverged_term = 0;
    p->sample_due = false;
    memset(&p->goal, 0, sizeof p->goal);
    p->goal.kind = GOAL_KEEP; /* a promotion under way ends as it began */
    sender_stop(w, i);
    w->m[i].sender = (struct sim_sender){0};
    p->fetched_seq = 0;
    p->started_sealed = false;
}
