/* switchover.c: the planned switchover: the phases that an operator's command goes through (docs/protocol.md,
 * "Commands", last part).
 *
 *   NONE -> CHECKPOINT (what is long, while everybody still writes: that, and the quarantine of whom the takeover needs)
 *        -> RECORD (the record says so: poolers pause) -> POOLERS (all that are heard of have paused, or POOLERS_MS are over)
 *        -> STOP (clean stop) -> HANDOVER (the target has all WAL) -> RELEASE -> RELEASED (the target is ready) -> NONE
 *   a deadline missed, or the target silent, before the RELEASE: UNDO (start again, clear the record) -> NONE */
#include "mesh/core/commands/switchover.h"

#include "mesh/core/commands/stop_check.h"
#include "mesh/core/commands/switchover_target.h"
#include "mesh/core/commands/switchover_wait.h"
#include "mesh/core/state/member_fitness.h"
#include "mesh/core/state/members.h"
#include "mesh/core/state/operation.h"
#include "mesh/core/primary/primary.h"
#include "mesh/core/primary/trouble.h"
#include "mesh/core/consensus/proposer.h"
#include "mesh/core/consensus/takeover.h"

#include <stdio.h>
#include <string.h>

enum { POOLERS_MS = 2000, NOTICEABLE_MS = 1000 };
/* The target may take so long for the rest of a segment of WAL that the hand sends with the checkpoint. */
enum { NEAR_MS = 1000, NEAR_BYTES = 1 << 20 };

/* ---- begun: the checkpoint, while everybody still writes --------------------------------------------------------------- */

bool switchover_is_forced(const struct command *m)
{
    return m->kind == COMMAND_SWITCHOVER && strcmp(m->why, SWITCHOVER_FORCED_WHY) == 0;
}

static bool is_for_ailment(const struct core *c)
{
    return c->operation.command.who == c->self && strcmp(c->operation.command.why, SWITCHOVER_AILING_WHY) == 0;
}

/* In async mode, the target is known to have every commit only after PostgreSQL has stopped accepting them. */
static bool could_fail_over(const struct core *c)
{
    const struct command *m = &c->operation.command;
    int i = member_index(c, m->target);

    if (decided(c)->durability == DURABILITY_ASYNC && !is_for_ailment(c))
        return false;
    return m->kind == COMMAND_SWITCHOVER && m->term == decided(c)->term && lease_held(c) && !c->hold.failing &&
           i >= 0 && database_eligible(c, i) && !takeover_waits(c, m->target) && trouble_is_replaceable_by(c, i);
}

/* Turns a switchover whose time is over into a failover.  An operator must ask for that, because it loses the transactions
 * that did not wait for a standby, and because a large checkpoint looks just like a sick disk.  But an ailing server that
 * was told to stop commits nothing any more, and might not start again. */
static bool fail_over_instead(struct core *c)
{
    struct operation *o = &c->operation;
    bool is_stopping = is_for_ailment(c) && o->phase == OPERATION_STOP && c->sample.phase != PG_PRIMARY;

    if (!(switchover_is_forced(&o->command) || is_stopping) || !could_fail_over(c))
        return false;

    o->phase = OPERATION_RELEASED;
    o->started = c->now;
    o->has_killed = true;
    primary_yield_to(c, o->command.target);
    return true;
}

static const char *choose_hint(const struct core *c, const char *usual)
{
    if (member_fitness_assess(c, c->self_index, 0).disks != FITNESS_SOUND && could_fail_over(c))
        return "A disk of the primary is sick or overloaded. With --force, a switchover that takes too long becomes a failover.";
    return usual;
}

/* Why it cannot be done now, or NULL. */
static enum answer_code busy(const struct core *c, const char **detail)
{
    *detail = "";
    if (decided(c)->joint || c->sample.phase != PG_PRIMARY || !c->hold.ready) {
        *detail = "The synchronous standbys are changing, or the primary is not ready yet.";
        return ANSWER_PRIMARY_BUSY;
    }
    if (c->disk.has_own || c->proposer.phase != PROPOSER_IDLE)
        return ANSWER_ANOTHER_CHANGE; /* of two changes with one version, which one was decided? */
    return ANSWER_NONE;
}

static bool is_scheduled_target(const struct core *c, member_id target)
{
    const struct care *care = &decided(c)->care;
    return care->planned && care->work.kind == WORK_SWITCHOVER && care->work.state == WORK_WAITS &&
           care->work.target == target && c->wall_s >= care->work.at;
}

/* Tells whether the operator has chosen the target, now or when the switchover was scheduled. */
static bool is_named(const struct core *c, const struct command *m)
{
    return strncmp(m->why, SWITCHOVER_NAMED_WHY, sizeof m->why) == 0 || is_scheduled_target(c, m->target);
}

enum answer_code switchover_barred(const struct core *c, member_id target, char *detail, size_t size)
{
    const char *moment;
    enum answer_code why = switchover_target_check(c, target, detail, size);
    if (why == ANSWER_NONE && (member_report(c, member_index(c, target)).preflight & PREFLIGHT_CHECKSUM))
        return ANSWER_TARGET_UNFIT; /* Only a person can accept damaged pages, and nobody is asked here. */
    if (why == ANSWER_NONE && switchover_target_is_sick(c, target, is_scheduled_target(c, target), detail, size))
        return ANSWER_TARGET_UNFIT;
    if (why == ANSWER_NONE && switchover_target_is_closed(c, target, detail, size))
        return ANSWER_TARGET_CLOSED;
    if (why == ANSWER_NONE && (why = busy(c, &moment)) != ANSWER_NONE)
        snprintf(detail, size, "%s", moment);
    return why;
}

unsigned switchover_find_losses(const struct core *c, member_id target)
{
    int i = member_index(c, target);
    return planned_loss_find(c->sample.preflight, i < 0 ? 0 : c->peers[i].beat.pg.preflight);
}

void switchover_restart(struct core *c, const struct command *m)
{
    operation_begin(c, OPERATION_CHECKPOINT, m, c->self);
    event_emit(c, EV_RESTARTING, .term = m->term);
}

void switchover_begin(struct core *c, const struct command *m, member_id from)
{
    char detail[TEXT_SIZE * 2];
    const char *moment;
    enum answer_code why = switchover_target_check(c, m->target, detail, sizeof detail);
    if (why == ANSWER_FAILOVER_OFF) {
        operation_refuse(c, from, m, why, detail,
                         decided(c)->paused ? "Run \"pgmesh resume\" first, and pause again after the switchover."
                                            : "Set observe_only = off on the target, and reload it.");
        return;
    }
    if (why) {
        operation_refuse(c, from, m, why, detail,
                         "Try again when \"pgmesh status\" shows the target as streaming, or choose "
                         "another standby.");
        return;
    }
    if (!switchover_is_forced(m) && switchover_target_is_sick(c, m->target, is_named(c, m), detail, sizeof detail)) {
        operation_refuse(c, from, m, ANSWER_TARGET_UNFIT, detail,
                         "Repair that, choose another standby, or use --force.");
        return;
    }
    if (m->who != c->self && stop_check_refuse(c, m, from)) /* A primary that leaves by itself stops anyway. */
        return;
    why = busy(c, &moment);
    if (why && !switchover_is_forced(m)) { /* A sick primary may never finish what it is busy with. */
        operation_refuse(c, from, m, why, moment, "Try again in a moment.");
        return;
    }
    operation_begin(c, OPERATION_CHECKPOINT, m, from);
    c->operation.target_began = c->peers[member_index(c, m->target)].beat.pg.lsn;
    why = takeover_waits(c, m->target);
    event_emit(c, why ? EV_SWITCHOVER_DELAYED : EV_SWITCHOVER, .to = member_name(c, m->target), .code = why);
    unsigned losses = switchover_find_losses(c, m->target);
    if (losses & PLANNED_LOSS_UNLOGGED)
        event_emit(c, EV_UNLOGGED_EMPTIED, .to = member_name(c, m->target));
    if (losses & PLANNED_LOSS_SLOTS)
        event_emit(c, EV_SLOTS_AT_RISK, .to = member_name(c, m->target));
}

/* Before anything was changed. */
static void give_up(struct core *c, enum answer_code code, const char *detail, const char *hint)
{
    event_emit(c, EV_SWITCHOVER_UNDONE, .code = code);
    operation_finish(c, false, code, detail, hint);
}

static bool catches_up(struct core *c)
{
    struct operation *o = &c->operation;
    int i = member_index(c, o->command.target);
    if (instant_is_never(o->proposed))
        o->proposed = c->now;
    return i >= 0 && c->peers[i].beat.pg.lsn + NEAR_BYTES < c->sample.lsn &&
           instant_elapsed_most(c->now, o->proposed).ns < span_ms(NEAR_MS).ns;
}

static bool propose_switchover(struct core *c)
{
    struct operation *o = &c->operation;
    const char *detail;
    struct record want = *decided(c);
    want.version++;
    want.switchover_from = c->self;
    want.switchover_to = o->command.target;
    want.switchover_deadline_ms = c->set.switchover_timeout_ms;
    struct work *k = &want.care.work;
    if (want.care.planned && k->state == WORK_WAITS && k->kind == WORK_SWITCHOVER && (uint32_t)o->command.id == k->id) {
        k->state = WORK_GOES; /* in one record with it, so that it is begun once */
        k->turn = c->self;
    }
    if (decided(c)->term != o->command.term || busy(c, &detail) || !propose_change(c, &want))
        return false;
    o->version = want.version;
    return true;
}

static bool is_delayed(struct core *c)
{
    char why[TEXT_SIZE];
    enum switchover_wait wait = switchover_wait_check(c);
    if (wait != SWITCHOVER_GOES && !c->operation.told_wait) {
        switchover_wait_describe(c, wait, why, sizeof why);
        event_emit(c, EV_SWITCHOVER_WAITS, .reason = why);
        c->operation.told_wait = true;
    }
    return wait != SWITCHOVER_GOES;
}

static void give_up_waiting(struct core *c, enum switchover_wait wait)
{
    char why[TEXT_SIZE], detail[TEXT_SIZE * 2];
    switchover_wait_describe(c, wait, why, sizeof why);
    snprintf(detail, sizeof detail, "%s. Nothing was changed.", why);
    if (wait == SWITCHOVER_WAL || wait == SWITCHOVER_REPLAY)
        give_up(c, ANSWER_TARGET_BEHIND, detail,
                "Try again when the target has caught up, or choose another standby.");
    else
        give_up(c, ANSWER_OTHER_OPERATION, detail, "Try again when \"pgmesh status\" shows the standbys as "
                                                   "streaming.");
}

/* The checkpoint is written: nobody has noticed anything yet, and the target may have become unfit meanwhile. */
static void announce(struct core *c)
{
    struct operation *o = &c->operation;
    char detail[TEXT_SIZE * 2];
    if (operation_restarts(c)) {
        bool alone = o->command.target == MEMBER_NONE; /* a record needs a name to hold poolers back by */
        if (!alone && !propose_switchover(c))
            return;
        o->phase = alone ? OPERATION_STOP : OPERATION_RECORD;
        o->started = c->now;
        return;
    }
    if (catches_up(c))
        return;
    enum answer_code why = switchover_target_check(c, o->command.target, detail, sizeof detail);
    bool is_forced = switchover_is_forced(&o->command);
    if (!why && !is_forced && switchover_target_is_sick(c, o->command.target, is_named(c, &o->command), detail, sizeof detail))
        why = ANSWER_TARGET_UNFIT;
    if (!why && is_for_ailment(c) && !member_fitness_assess(c, member_index(c, o->command.target), 0).is_caught_up)
        why = ANSWER_TARGET_BEHIND;
    /* The slots were counted with the checkpoint.  If one is new, a rolling restart falls back to restarting in place. */
    const struct care *care = &decided(c)->care;
    if (!why && c->sample.slots_left > 0 && care->planned && care->work.kind != WORK_SWITCHOVER &&
        (uint32_t)o->command.id == care->work.id)
        why = ANSWER_TARGET_UNFIT;
    if (why) {
        give_up(c, why, detail, "Nothing was changed.");
        return;
    }
    if (!is_forced && switchover_target_is_closed(c, o->command.target, detail, sizeof detail)) { /* It was tested with the checkpoint. */
        give_up(c, ANSWER_TARGET_CLOSED, detail,
                "Check the target's firewall, pg_listen and TLS certificate. To switch over anyway, use --force.");
        return;
    }
    if (is_delayed(c) || takeover_waits(c, o->command.target))
        return; /* of all the waiting that a switchover needs, this nobody notices */
    if (!propose_switchover(c))
        return; /* in a moment */
    o->phase = OPERATION_RECORD;
    o->started = c->now; /* from now on poolers hold their clients back */
}

static void drive_checkpoint(struct core *c)
{
    const struct pg_goal *g = &c->goal;
    bool late =
        instant_elapsed_most(c->now, c->operation.started).ns > span_ms(c->set.switchover_timeout_ms).ns;
    bool written = g->kind == GOAL_PRIMARY && g->checkpoint && c->sample.goal_seq == g->seq &&
                   c->sample.progress == PG_GOAL_REACHED;
    enum answer_code waits = operation_restarts(c) ? ANSWER_NONE : takeover_waits(c, c->operation.command.target);
    if (!is_primary(c) || !lease_held(c) || late || decided(c)->term != c->operation.command.term) {
        enum switchover_wait wait = written && late && !operation_restarts(c) ? switchover_wait_check(c) : SWITCHOVER_GOES;
        if (wait != SWITCHOVER_GOES)
            give_up_waiting(c, wait);
        else if (written && waits)
            give_up(
                c, waits,
                "A member that has just started cannot take part in an election yet. Nothing was changed.",
                "Try again after the time that \"pgmesh status\" shows in the VOTE column.");
        else if (!fail_over_instead(c))
            give_up(c, ANSWER_CHECKPOINT_LATE, "Nothing was changed.",
                    choose_hint(c, "Raise switchover_timeout, or run CHECKPOINT first."));
    } else if (written) {
        announce(c);
    }
}

/* ---- in the record: poolers, the stop, the release --------------------------------------------------------------------- */

static void undo(struct core *c, enum answer_code code, const char *detail)
{
    struct operation o = c->operation;
    event_emit(c, EV_SWITCHOVER_UNDONE, .code = code);
    operation_answer(c, o.reply_to, &o.command, false, code, detail,
                     choose_hint(c, "This operation did not change the primary. Check \"pgmesh status\" and the "
                                    "primary's log before you try again."));
    c->operation.phase = OPERATION_UNDO;
    c->hold.restarted = true;
    c->hold.fine = c->now;
}

static void handover(struct core *c)
{
    int i = member_index(c, c->operation.command.target);
    if (!peer_fresh(c, i, span_ms(c->set.lease_ms)) || c->peers[i].beat.pg.lsn < c->operation.stop_lsn ||
        takeover_waits(c, c->operation.command.target) || takeover_needs_order(c))
        return;
    char reason[TEXT_SIZE];
    snprintf(reason, sizeof reason, RELEASE_PLANNED "%s",
             member_name(c, c->operation.command.who));
    c->operation.phase = OPERATION_RELEASED;
    release_term(c, c->operation.command.target, reason);
}

/* The record says "switchover" though none is under way here: clear it, once PostgreSQL runs. */
static void clear(struct core *c)
{
    struct record want = *decided(c);
    if (want.switchover_to == MEMBER_NONE || !lease_held(c) || c->sample.phase != PG_PRIMARY)
        return;
    want.version++;
    want.switchover_from = want.switchover_to = MEMBER_NONE;
    want.switchover_deadline_ms = 0;
    propose_change(c, &want);
}

/* What it was waiting for when its time was over. */
static enum answer_code missing(const struct core *c, char *detail, size_t size)
{
    const struct operation *o = &c->operation;
    enum answer_code waits = takeover_waits(c, o->command.target);
    lsn_t has = c->peers[member_index(c, o->command.target)].beat.pg.lsn;
    snprintf(detail, size, "%s", "");
    if (o->phase == OPERATION_RECORD)
        return ANSWER_VOTERS_NOT_AGREED_IN_TIME;
    if (o->phase == OPERATION_STOP) {
        if (c->sample.phase == PG_STOPPING && c->sample.detail[0])
            snprintf(detail, size, "PostgreSQL %s. ", c->sample.detail);
        return ANSWER_STOP_LATE;
    }
    if (waits)
        return waits;
    if (o->phase == OPERATION_HANDOVER && has < o->stop_lsn) {
        snprintf(detail, size, "The target lacks %llu bytes of WAL. ",
                 (unsigned long long)(o->stop_lsn - has));
        return ANSWER_WAL_LATE;
    }
    return ANSWER_SWITCHOVER_LATE;
}

static void undo_late(struct core *c)
{
    char why[TEXT_SIZE * 2], detail[TEXT_SIZE * 2];
    enum answer_code code = missing(c, why, sizeof why);
    snprintf(detail, sizeof detail, "%.130sThe switchover was rolled back; the primary is unchanged.", why);
    undo(c, code, detail);
}

static void add_awaited(char names[static TEXT_SIZE], const char *name)
{
    size_t used = strlen(names);
    if (used + 2 + strlen(name) < TEXT_SIZE)
        snprintf(names + used, TEXT_SIZE - used, "%s%.*s", used ? ", " : "", TEXT_SIZE - 3, name);
}

/* A released relay does not name its hosts. */
static void add_awaited_at(const struct core *c, int i, const struct relay_reports *relay, char names[static TEXT_SIZE])
{
    char hosts[TEXT_SIZE];
    snprintf(hosts, sizeof hosts, "%s%s", relay->n > 0 || c->members[i].role != ROLE_OBSERVER ? "the hosts of " : "",
             c->members[i].name);
    add_awaited(names, relay->n > 0 && relay->of[0].open_names[0] ? relay->of[0].open_names : hosts);
}

/* Has every pooler that an observer drives, or an application host of a relay, let its last transaction end?  A member that does not know of
 * this switchover yet is waited for as well.  `names` gets those who are waited for. */
static bool poolers_hold(const struct core *c, char names[static TEXT_SIZE])
{
    bool hold = true;
    for (int i = 0; i < c->hosts.n; i++)
        hold = hold && c->hosts.of[i].holding >= c->hosts.of[i].poolers;
    if (!hold)
        add_awaited_at(c, c->self_index, &c->hosts.relay, names);
    for (int i = 0; i < c->n_members; i++) {
        const struct heartbeat *h = &c->peers[i].beat;
        if (i == c->self_index || !peer_fresh(c, i, span_ms(c->set.lease_ms)) || h->pooler == POOLER_NONE)
            continue;
        if (h->pooler != POOLER_HELD || ballot_cmp(h->decided, decided_ballot(c)) != 0) {
            add_awaited_at(c, i, &h->relay, names);
            hold = false;
        }
    }
    return hold;
}

static void await_poolers(struct core *c)
{
    struct operation *o = &c->operation;
    char names[TEXT_SIZE] = "";
    int64_t waited = instant_elapsed_least(c->now, o->started).ns;
    bool hold = poolers_hold(c, names);
    if (!hold && waited > span_ms(NOTICEABLE_MS).ns)
        memcpy(o->awaited, names, sizeof o->awaited);
    if (!hold && waited <= span_ms(POOLERS_MS).ns)
        return;
    if (o->awaited[0] != '\0')
        event_emit(c, EV_SWITCHOVER_AWAITED, .reason = o->awaited);
    o->phase = OPERATION_STOP;
}

/* Readers of changes are told at once: what they miss until somebody looks is gone for them. */
static void finish_well(struct core *c)
{
    char detail[TEXT_SIZE * 2] = "";
    if (c->operation.has_killed) {
        operation_finish(c, true, ANSWER_SWITCHED_OVER, SWITCHOVER_KILLED_DETAIL, "");
        return;
    }

    uint32_t n = c->sample.slots_left;
    if (n > 0)
        snprintf(detail, sizeof detail,
                 "%u logical replication slot%s of %s did not move to the new primary.", (unsigned)n,
                 n == 1 ? "" : "s", member_name(c, c->self));
    size_t used = strlen(detail);
    if (c->operation.awaited[0] != '\0')
        snprintf(detail + used, sizeof detail - used, "%sThe switchover waited for the applications on %s.",
                 used ? " " : "", c->operation.awaited);
    operation_finish(
        c, true, ANSWER_SWITCHED_OVER, detail,
        n > 0 ? "Set up the subscribers of those slots again on the new primary (docs/guides/logical-replication.md)."
              : "");
}

static bool is_stopped(const struct core *c)
{
    return c->sample.phase == PG_DOWN && c->sample.confirmed_dead && /* known together with `clean`, later than DOWN */
           c->sample.goal_seq == c->goal.seq;
}

/* The primary's PostgreSQL stops, and starts again in the same term: what an undone switchover does, on purpose.  Nobody else is
 * asked for anything, so the lease goes on; if PostgreSQL does not come back, the term is given up as after a crash. */
static void drive_restart(struct core *c)
{
    struct operation *o = &c->operation;
    bool late = instant_elapsed_most(c->now, o->started).ns > span_ms(c->set.switchover_timeout_ms).ns;
    if (!is_primary(c) || !lease_held(c) || late) {
        undo(c, late ? ANSWER_STOP_LATE_RESTART : ANSWER_LEASE_LOST_RESTART,
             "");
        return;
    }
    if (o->phase == OPERATION_RECORD)
        propose_switchover(c);
    if (o->phase == OPERATION_POOLERS)
        await_poolers(c);
    if (o->phase != OPERATION_STOP || !is_stopped(c))
        return;
    event_emit(c, EV_RESTART, .reason = "PostgreSQL was stopped on request", .term = decided(c)->term);
    o->phase = OPERATION_UNDO;
    c->hold.restarted = true;
    c->hold.fine = c->now;
}

static void drive_announced(struct core *c)
{
    struct operation *o = &c->operation;
    bool late = instant_elapsed_most(c->now, o->started).ns > span_ms(c->set.switchover_timeout_ms).ns;
    if (o->phase == OPERATION_RELEASED) {
        int i = member_index(c, o->command.target);
        if (decided(c)->primary == o->command.target && c->peers[i].beat.pg.ready &&
            c->peers[i].beat.decided_term == decided(c)->term)
            finish_well(c);
        else if (decided(c)->term > o->command.term && decided(c)->primary != o->command.target)
            operation_finish(c, false, ANSWER_OTHER_TOOK_OVER, "", "\"pgmesh why\" shows the reason.");
        else if (instant_elapsed_most(c->now, o->started).ns >
                 span_ms(2 * (int64_t)c->set.switchover_timeout_ms).ns)
            operation_finish(c, false, ANSWER_TARGET_NOT_READY_IN_TIME, "",
                             "\"pgmesh status\" shows the current state of the cluster.");
        return;
    }
    if (!is_primary(c) || !lease_held(c)) {
        undo(c, ANSWER_LEASE_LOST, "The switchover was rolled back.");
        return;
    }
    int target = member_index(c, o->command.target);
    if (target < 0 || !peer_fresh(c, target, span_ms(c->set.lease_ms))) {
        undo(c, ANSWER_TARGET_LOST,
             "The switchover was rolled back; the primary is unchanged.");
        return;
    }
    if (late) {
        if (o->phase == OPERATION_HANDOVER || !fail_over_instead(c))
            undo_late(c);
        return;
    }
    if (o->phase == OPERATION_RECORD)
        propose_switchover(c); /* once more, where its ballot lost to a higher one */
    if (o->phase == OPERATION_POOLERS && !takeover_waits(c, o->command.target))
        await_poolers(c);
    if (o->phase == OPERATION_STOP && is_stopped(c)) {
        if (!c->sample.clean || c->sample.lsn == 0) {
            if (!is_for_ailment(c) || !fail_over_instead(c))
                undo(c, ANSWER_STOP_UNCLEAN, "");
            return;
        }
        o->stop_lsn = c->sample.lsn;
        o->phase = OPERATION_HANDOVER;
    }
    if (o->phase == OPERATION_HANDOVER)
        handover(c);
}

void switchover_drive(struct core *c)
{
    switch (c->operation.phase) {
    case OPERATION_NONE: clear(c); break;
    case OPERATION_CHECKPOINT: drive_checkpoint(c); break;
    case OPERATION_RECORD:
    case OPERATION_POOLERS:
    case OPERATION_STOP:
    case OPERATION_HANDOVER:
    case OPERATION_RELEASED:
        if (operation_restarts(c))
            drive_restart(c);
        else
            drive_announced(c);
        break;
    case OPERATION_UNDO: /* over once the hand runs it by the new goal: a stop may have been asked for a moment before */
        if (!is_primary(c) || (c->sample.phase == PG_PRIMARY && c->goal.kind == GOAL_PRIMARY &&
                               c->sample.goal_seq == c->goal.seq))
            memset(&c->operation, 0, sizeof c->operation);
        break;
    case OPERATION_WAIT_RECORD:
    case OPERATION_AMEND:
    case OPERATION_REINIT:
    case OPERATION_UPGRADE: break; /* other files' */
    }
}
