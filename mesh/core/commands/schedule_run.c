/* schedule_run.c: see schedule_run.h. */
#include "mesh/core/commands/schedule_run.h"

#include "mesh/core/state/members.h"
#include "mesh/core/consensus/proposer.h"
#include "mesh/core/consensus/takeover.h"
#include "mesh/core/commands/successor.h"
#include "mesh/core/commands/switchover.h"
#include "mesh/core/commands/schedule.h"
#include "policy/warm.h"

#include <stdio.h>

/* How long a restarted server that reports an error may take to recover, before the restart counts as
 * failed. */
enum { TROUBLE_MS = 20000 };
/* SUCCESSOR_MS is how long the primary waits for a standby to switch over to, before it restarts in place.  TRIES
 * limits the attempts to restart the primary; the second attempt is always in place. */
enum { SUCCESSOR_MS = 10000, TRIES = 2 };
/* If the primary first sees an operation at most this many seconds after it is due, the operation counts as requested
 * for now, not scheduled in advance.  It then runs even while failover is paused. */
enum { AT_ONCE_S = 2 };
/* A standby that has replayed a lower limit reports a pending restart within this time, unless it has a value of its own. */
enum { NOTICE_LIMIT_MS = 15000 };

static const char *kind_name(const struct work *k)
{
    return k->kind == WORK_SWITCHOVER ? "switchover" : "restart";
}

/* ---- changes of the cluster state ------------------------------------------------------------------------------ */

static void propose_work(struct core *c, const struct work *k)
{
    struct record want = *decided(c);
    want.version++;
    want.care.planned = k != NULL;
    if (k != NULL)
        want.care.work = *k;
    record_settle_care(&want);
    propose_change(c, &want);
}

static void stop_work(struct core *c, const char *why)
{
    struct work k = decided(c)->care.work;
    bool begun = k.state == WORK_GOES;
    k.state = WORK_STOPPED;
    snprintf(k.why, sizeof k.why, "%.*s", (int)sizeof k.why - 1, why); /* Only this copy is truncated. */
    event_emit(c, begun ? EV_SCHEDULE_STOPPED : EV_SCHEDULE_SKIPPED, .operation = kind_name(&k),
               .reason = why);
    propose_work(c, &k);
}

static void finish_work(struct core *c)
{
    event_emit(c, EV_SCHEDULE_DONE, .operation = kind_name(&decided(c)->care.work));
    propose_work(c, NULL);
}

/* ---- which member is next -------------------------------------------------------------------------------------- */

static bool has_left(const struct work *k, member_id id)
{
    for (unsigned i = 0; i < k->n_left; i++)
        if (k->left[i] == id)
            return true;
    return false;
}

/* Returns any database server other than this one, or MEMBER_NONE.  Poolers must hold their clients back during an
 * in-place restart as they do for a switchover, and the cluster state can request that only by naming a
 * successor. */
static member_id other_database(const struct core *c)
{
    for (int i = 0; i < decided(c)->n_databases; i++)
        if (decided(c)->databases[i] != c->self)
            return decided(c)->databases[i];
    return MEMBER_NONE;
}

static struct command as_command(const struct core *c, const struct work *k, enum command_kind kind,
                                 member_id target)
{
    return (struct command){.who = k->by,
                            .id = k->id,
                            .base = decided_ballot(c),
                            .term = decided(c)->term,
                            .kind = kind,
                            .target = target};
}

/* ---- waiting --------------------------------------------------------------------------------------------------- */

static void begin_switchover(struct core *c, const struct work *k)
{
    member_id to = k->target != MEMBER_NONE ? k->target : successor_choose(c);
    char detail[TEXT_SIZE * 2] = "";
    enum answer_code barred = ANSWER_NONE;
    if (to != MEMBER_NONE)
        barred = switchover_barred(c, to, detail, sizeof detail);
    else if (takeover_possible(c) && takeover_needs_order(c))
        barred = ANSWER_FAILOVER_OFF;

    /* Remember why the switchover cannot begin.  await_time() reports that reason if it finally gives up. */
    if (to == MEMBER_NONE || barred != ANSWER_NONE) {
        snprintf(c->tending.why, sizeof c->tending.why, "%s",
                 barred != ANSWER_NONE ? answer_display(barred) : "no standby is eligible for promotion");
        return;
    }

    struct stop_problem problem;
    if (!stop_check_server(c, c->self, STOP_TO_REPLACE, &problem)) {
        snprintf(c->tending.why, sizeof c->tending.why, "%s", problem.why);
        return;
    }

    struct command m = as_command(c, k, COMMAND_SWITCHOVER, to);
    c->tending.tries++;
    switchover_begin(c, &m, c->self);
}

static void begin_restart(struct core *c, const struct work *waiting)
{
    struct stop_problem problem;
    struct work k = *waiting;
    k.state = WORK_GOES;
    schedule_list_servers(c, &k);

    /* A restart of one server that was requested for now has just been checked, unless it was forced. */
    bool is_checked = k.target != MEMBER_NONE && !c->tending.ahead;
    if (!is_checked && !schedule_check_servers(c, &k, &problem)) {
        snprintf(c->tending.why, sizeof c->tending.why, "%s", problem.why);
        return;
    }

    event_emit(c, EV_SCHEDULE_STARTED, .databases = k.n_left);
    propose_work(c, &k);
}

static void await_time(struct core *c, const struct work *k)
{
    char lacks[TEXT_SIZE];
    if (c->wall_s < k->at)
        return;

    /* We are the switchover's target and have already become the primary by other means, so nothing is left to do. */
    if (k->kind == WORK_SWITCHOVER && k->target == c->self) {
        finish_work(c);
        return;
    }
    if (c->tending.tries) { /* The only attempt was abandoned before it changed the cluster state. */
        stop_work(c, "the operation was abandoned; see the preceding events");
        return;
    }
    if (c->wall_s >= k->at + WORK_LATE_S) {
        stop_work(c, c->tending.why[0] ? c->tending.why : "there was no primary at the scheduled time");
        return;
    }

    bool alone = k->target != MEMBER_NONE && k->kind != WORK_SWITCHOVER;
    const char *why = NULL;
    /* While failover is paused, someone may be working on the cluster, so do not start work scheduled in advance. */
    if (c->tending.ahead && decided(c)->paused)
        why = "failover is paused";
    else if (!alone)
        why = schedule_lacks(c, lacks, sizeof lacks);

    if (why)
        snprintf(c->tending.why, sizeof c->tending.why, "%s", why);
    else if (k->kind == WORK_SWITCHOVER)
        begin_switchover(c, k);
    else
        begin_restart(c, k);
}

/* ---- a restart, member by member ------------------------------------------------------------------------------- */

static bool came_back(const struct core *c, const struct work *k)
{
    int i = member_index(c, k->turn);
    if (k->turn == c->self)
        return c->directory.restarted == k->id && c->hold.ready;
    return i >= 0 && peer_fresh(c, i, span_ms(c->set.lease_ms)) && c->peers[i].beat.restarted == k->id &&
           (c->peers[i].beat.pg.streaming ||
            (c->peers[i].beat.delay_ms && c->peers[i].beat.pg.phase == PG_RECOVERY));
}

/* Returns why the restart of the current member has failed, or NULL if it may still succeed. */
static const char *find_failure(const struct core *c, const struct work *k, char *out, size_t size)
{
    int i = member_index(c, k->turn);
    int64_t ms = span_to_ms(instant_elapsed_least(c->now, c->tending.since));
    const struct heartbeat *h = i < 0 ? NULL : &c->peers[i].beat;
    bool trouble = h && k->turn != c->self && h->restarted == k->id && h->trouble[0] && ms > TROUBLE_MS;
    if (!trouble && ms <= c->set.start_timeout_ms)
        return NULL;
    snprintf(out, size, "%s failed to restart%s%s", member_name(c, k->turn), trouble ? ": " : "",
             trouble ? h->trouble : "");
    return out;
}

/* Tells whether the current step has lasted longer than start_timeout. */
static bool took_too_long(const struct core *c)
{
    return instant_elapsed_least(c->now, c->tending.since).ns > span_ms(c->set.start_timeout_ms).ns;
}

/* Tells whether the whole restart has outlived its time window.  Each server takes at most two start timeouts, one to
 * get its turn and one to come back up.  A longer delay means that the cluster was down, and a restart must not resume
 * at an hour that nobody chose. */
static bool is_overdue(const struct core *c, const struct work *k)
{
    uint64_t turns_s = 2 * (uint64_t)decided(c)->n_databases * c->set.start_timeout_ms / 1000;
    return c->wall_s > k->at + WORK_LATE_S + turns_s;
}

/* A rolling restart takes long enough for a file to be replaced meanwhile.  Returns true if that has stopped it. */
static bool stop_if_unsafe(struct core *c, const struct work *k)
{
    struct stop_problem problem;
    if (k->target != MEMBER_NONE || schedule_check_servers(c, k, &problem))
        return false;

    stop_work(c, problem.why);
    return true;
}

static void take_turn(struct core *c, const struct work *k)
{
    struct work next = *k;
    next.turn = k->left[0];
    if (next.turn != c->self && !schedule_can_spare(c, next.turn)) {
        if (took_too_long(c) || !schedule_could_spare(c, next.turn))
            stop_work(c, "restarting the next standby would leave too few synchronous standbys");
        return;
    }
    propose_work(c, &next);
}

static void end_turn(struct core *c, const struct work *k)
{
    struct work next = *k;
    schedule_drop_id(next.left, &next.n_left, k->turn);
    next.turn = MEMBER_NONE;
    propose_work(c, &next);
}

/* Tells whether to wait for the successor's cache.  The step's other time limits begin after that wait. */
static bool awaits_cache(struct core *c, member_id successor)
{
    struct tending *t = &c->tending;
    int i = member_index(c, successor);
    if (i < 0 || !warm_is_worth_waiting(warm_unpack_report(c->peers[i].beat.warm)))
        return false;

    if (instant_is_never(t->warming_since))
        t->warming_since = c->now;
    if (span_to_ms(instant_elapsed_most(c->now, t->warming_since)) >= WARM_WAIT_MS)
        return false;

    t->since = c->now;
    return true;
}

/* Restarts the primary, preferably by a switchover to a standby that has already restarted.  On a busy host
 * that interrupts writes for less time than waiting for our own server.  The primary restarts in place if no
 * standby can take over, if the command names the primary, or if a switchover would not apply the new
 * values or would lose a logical slot. */
static void restart_primary(struct core *c, const struct work *k)
{
    /* restart_here means that a limit such as max_connections was lowered.  A standby must keep such a limit at least
     * as high as its primary, so a switchover would not apply the lower value, and the primary must restart in
     * place. */
    bool moves = k->target == MEMBER_NONE && decided(c)->n_databases > 1 && !takeover_needs_order(c) &&
                 !c->sample.restart_here;
    member_id to = moves ? successor_choose(c) : MEMBER_NONE;
    if (switchover_find_losses(c, to) & PLANNED_LOSS_SLOTS) {
        moves = false;
        to = MEMBER_NONE;
    }

    bool waits = moves && to == MEMBER_NONE &&
                 instant_elapsed_least(c->now, c->tending.since).ns < span_ms(SUCCESSOR_MS).ns;
    /* Wait while the synchronous standbys are changing, writes are not accepted yet, or no standby can take over. */
    if (decided(c)->joint || !c->hold.ready || (waits && c->tending.tries == 0)) {
        if (took_too_long(c))
            stop_work(c, decided(c)->joint ? "the synchronous standbys kept changing"
                                           : "the primary was not accepting writes");
        return;
    }

    if (c->tending.tries == TRIES) {
        stop_work(c, "the primary was not restarted; see the preceding events");
        return;
    }

    bool in_place = to == MEMBER_NONE || c->tending.tries > 0;
    if (!in_place && awaits_cache(c, to))
        return;

    struct command m =
        as_command(c, k, in_place ? COMMAND_RESTART : COMMAND_SWITCHOVER, in_place ? other_database(c) : to);
    c->tending.tries++;
    c->tending.has_lowered |= c->sample.restart_here;
    if (in_place)
        switchover_restart(c, &m);
    else
        switchover_begin(c, &m, c->self);
}

/* Tells whether a standby may yet report that it can take the primary's lower limits. */
static bool awaits_lower_limits(struct core *c)
{
    struct tending *t = &c->tending;
    bool is_awaited = false, is_behind = false;

    if (t->lowered_lsn == 0)
        t->lowered_lsn = c->sample.lsn;
    for (int i = 0; i < c->n_members; i++) {
        const struct heartbeat *h = &c->peers[i].beat;
        member_id id = c->members[i].id;
        if (id == c->self || !record_is_database(decided(c), id) || record_rests(decided(c), id) ||
            !peer_fresh(c, i, span_ms(c->set.lease_ms)) || h->delay_ms != 0 ||
            (h->pg.preflight & PREFLIGHT_REPLAY_PAUSED))
            continue;
        is_awaited |= !(h->pg.preflight & PREFLIGHT_RESTART);
        is_behind |= h->pg.phase == PG_RECOVERY && h->pg.replay_lsn < t->lowered_lsn;
    }

    if (is_behind || instant_is_never(t->replayed_at))
        t->replayed_at = c->now;
    bool is_in_time = span_to_ms(instant_elapsed_least(c->now, t->replayed_at)) < NOTICE_LIMIT_MS;
    return is_awaited && is_in_time && !took_too_long(c);
}

/* Standbys can take a lower limit only after their primary, so they get a second round.  A restart of the primary alone
 * waits for them too, so that a "restart --pending" after it finds them. */
static void finish_restart(struct core *c, const struct work *k)
{
    if (c->tending.has_lowered && awaits_lower_limits(c))
        return;

    struct work next = *k;
    next.id ^= WORK_SECOND_ROUND;
    next.kind = WORK_RESTART_PENDING;
    next.at = c->wall_s;
    schedule_list_servers(c, &next);
    schedule_drop_id(next.left, &next.n_left, c->self);

    if (c->tending.has_lowered && k->target == MEMBER_NONE && next.n_left > 0)
        propose_work(c, &next);
    else
        finish_work(c);
}

static void restart_on(struct core *c, const struct work *k)
{
    char why[TEXT_SIZE + PG_DETAIL_SIZE];
    if (k->turn == MEMBER_NONE) {
        if (k->n_left == 0)
            finish_restart(c, k);
        else if (is_overdue(c, k))
            stop_work(c, "the operation was interrupted, and its time window has passed");
        else if (!stop_if_unsafe(c, k))
            take_turn(c, k);
        return;
    }

    if (came_back(c, k) || !has_left(k, k->turn)) {
        end_turn(c, k);
    } else if (k->turn == c->self && c->directory.restarted != k->id) {
        if (is_overdue(c, k))
            stop_work(c, "the operation was interrupted, and its time window has passed");
        else if (!stop_if_unsafe(c, k))
            restart_primary(c, k);
    } else if (find_failure(c, k, why, sizeof why)) {
        stop_work(c, why);
    }
}

/* ---- the next step --------------------------------------------------------------------------------------------- */

/* Resets the timer and the count of attempts whenever the operation reaches a new step. */
static void track_step(struct core *c, const struct work *k)
{
    struct tending *t = &c->tending;
    if (t->id == k->id && t->state == k->state && t->turn == k->turn && t->n_left == k->n_left)
        return;
    *t = (struct tending){.id = k->id,
                          .state = k->state,
                          .turn = k->turn,
                          .n_left = k->n_left,
                          .since = c->now,
                          .has_lowered = t->id == k->id && t->has_lowered,
                          .ahead = c->wall_s < k->at || c->wall_s > k->at + AT_ONCE_S};
}

/* Returns a member whose maintenance mode must end without a command, or MEMBER_NONE.  There are two cases: this
 * member, because it has become the primary, and a revoked member, because no command can name it any more. */
static member_id rests_no_more(const struct core *c)
{
    const struct care *care = &decided(c)->care;
    for (unsigned i = 0; i < care->n_resting; i++) {
        const struct member *m = member_of(c, care->resting[i]);
        if (care->resting[i] == c->self || (m != NULL && m->revoked))
            return care->resting[i];
    }
    return MEMBER_NONE;
}

/* A compacted roster no longer lists a revoked operator.  A switchover that has begun cannot be taken back. */
static bool is_disowned(const struct core *c, const struct work *k)
{
    const struct member *by = member_of(c, k->by);
    return (by == NULL || by->revoked) && (k->state == WORK_WAITS || k->kind != WORK_SWITCHOVER);
}

void schedule_run(struct core *c)
{
    const struct record *r = decided(c);
    const struct work k = r->care.work;
    if (!is_primary(c) || !lease_held(c) || !r->has_care || record_is_last_term(r))
        return;

    if (r->care.planned)
        track_step(c, &k);

    /* Each step changes the cluster state, so it waits for any other change that is under way. */
    if (c->operation.phase != OPERATION_NONE || c->disk.has_own || c->proposer.phase != PROPOSER_IDLE ||
        r->switchover_to != MEMBER_NONE)
        return;

    member_id over = rests_no_more(c);
    if (over != MEMBER_NONE) {
        struct record want = *r;
        want.version++;
        schedule_end_rest(&want, over);
        propose_change(c, &want);
    } else if (!r->care.planned || k.state == WORK_STOPPED) {
        return;
    } else if (is_disowned(c, &k)) {
        stop_work(c, "the key of the operator who requested it was revoked");
    } else if (k.state == WORK_WAITS) {
        await_time(c, &k);
    } else if (k.kind != WORK_SWITCHOVER) {
        restart_on(c, &k);
    } else if (k.turn == c->self) {
        stop_work(c, "the operation was rolled back; see the preceding events");
    } else if (k.target != MEMBER_NONE && k.target != c->self) {
        stop_work(c, "another member became the primary");
    } else {
        finish_work(c);
    }
}
