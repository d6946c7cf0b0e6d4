/* What operators plan, and the record keeps: restarts in turn, orders for a given time, maintenance. */
// LINK: tests/unit/support/rig.c tests/unit/support/rig_word.c tests/sim/sign_sim.c
#include "tests/unit/support/rig_work.h"
#include "tests/unit/support/suite.h"
#include "mesh/core/commands/successor.h"
#include "policy/warm.h"

/* ---- in turn ---------------------------------------------------------------------------------------------------------------- */

START_TEST(standbys_in_turn_and_a_switchover)
{
    struct rig *r = order(running(), COMMAND_RESTART, MEMBER_NONE, 0);
    ck_assert(r->answer.done);
    ck_assert_int_eq(work(r)->turn, DB2);
    wait(r, 1000);
    ck_assert(!confirms(r, DB2) && confirms(r, DB3));
    back(r, DB2);
    wait(r, 2000);
    ck_assert_int_eq(work(r)->turn, DB3);
    ck_assert(confirms(r, DB2) && !confirms(r, DB3));
    back(r, DB3);
    wait(r, 2000);
    ck_assert_int_eq(work(r)->turn, DB1);
    ck_assert(r->core->goal.checkpoint);
    run(r, PG_PRIMARY); /* the checkpoint is written */
    rig_wait(r, 200);
    ck_assert_int_eq(r->core->goal.kind, GOAL_SHUTDOWN);
    ck_assert(r->core->goal.upstream == DB2 || r->core->goal.upstream == DB3);
    run(r, PG_DOWN);
    rig_run(r, 100);
    ck_assert_int_eq(rig_count(r, FRAME_RELEASE) > 0, 1);
    ck_assert_int_eq(r->core->directory.restarted, work(r)->id); /* whoever is primary now sees it */
}
END_TEST

/* The wait ends when the cache is warm enough, when warming pauses or ends, and otherwise after a minute. */
START_TEST(a_restart_waits_for_a_cold_successor_but_not_for_ever)
{
    static const struct warm_report later[] = {{WARM_READING, 89, 0},
                                               {WARM_READING, 90, 0},
                                               {WARM_READING, -1, 0},
                                               {WARM_PAUSED, 10, 0},
                                               {WARM_IDLE, 10, 0}};
    struct rig *r = order(running(), COMMAND_RESTART, MEMBER_NONE, 0);
    r->beat[DB2].warm = r->beat[DB3].warm = warm_pack_report((struct warm_report){WARM_READING, 10, 0});

    wait(r, 1000);
    back(r, DB2);
    wait(r, 2000);
    back(r, DB3);
    wait(r, 4000);
    ck_assert(work(r)->turn == DB1 && !r->core->goal.checkpoint);

    r->beat[DB2].warm = r->beat[DB3].warm = warm_pack_report(later[_i]);
    wait(r, 500);
    ck_assert(r->core->goal.checkpoint == (_i > 0));
    for (int ms = 0; ms < WARM_WAIT_MS && !r->core->goal.checkpoint; ms += 500)
        wait(r, 500);
    ck_assert(r->core->goal.checkpoint && r->core->operation.command.kind == COMMAND_SWITCHOVER);
}
END_TEST

START_TEST(the_primary_alone_restarts_in_its_term)
{
    struct rig *r = order(running(), COMMAND_RESTART, DB1, 0);
    ck_assert_int_eq(work(r)->turn, DB1);
    ck_assert(r->core->goal.checkpoint);
    run(r, PG_PRIMARY);
    rig_wait(r, 200);
    ck_assert_int_eq(r->core->goal.kind, GOAL_SHUTDOWN);
    ck_assert(decided(r->core)->switchover_to != MEMBER_NONE); /* poolers hold their clients back */
    run(r, PG_DOWN);
    rig_run(r, 100);
    ck_assert_int_eq(r->core->goal.kind, GOAL_PRIMARY);
    ck_assert(lease_held(r->core));
    run(r, PG_PRIMARY);
    wait(r, 500);
    ck_assert_int_eq(decided(r->core)->term, RIG_TERM);
    ck_assert_int_eq(decided(r->core)->switchover_to, MEMBER_NONE);
    ck_assert(!decided(r->core)->has_care);
    ck_assert_int_eq(rig_count(r, FRAME_RELEASE), 0);
}
END_TEST

/* max_connections went down: a standby that took over would have as much as before, and all others with it.  In the
 * other rounds, a switchover would lose a logical slot, which in the last round is found only with the checkpoint. */
START_TEST(what_went_down_moves_no_primary)
{
    struct rig *r = running();
    r->pg.restart_here = _i == 0;
    r->pg.preflight |= _i == 1 ? PREFLIGHT_SLOTS : 0;
    r->beat[DB2].pg.preflight = r->beat[DB3].pg.preflight = _i == 2 ? PREFLIGHT_SLOTS : 0;
    rig_sample(r);
    order(r, COMMAND_RESTART, MEMBER_NONE, 0);
    wait(r, 1000);
    back(r, DB2);
    wait(r, 2000);
    back(r, DB3);
    wait(r, 2000);
    ck_assert_int_eq(work(r)->turn, DB1);
    if (_i == 3) {
        r->pg.slots_left = 1;
        run(r, PG_PRIMARY);
        wait(r, 2000);
    }
    run(r, PG_PRIMARY);
    rig_wait(r, 200);
    ck_assert_int_eq(r->core->goal.kind, GOAL_SHUTDOWN);
    run(r, PG_DOWN);
    rig_run(r, 100);
    ck_assert_int_eq(r->core->goal.kind, GOAL_PRIMARY);
    ck_assert_int_eq(rig_count(r, FRAME_RELEASE), 0);
}
END_TEST

static const struct lowered_row {
    const char *name;
    member_id target;
    bool is_lowered, is_behind, becomes_pending, waits, has_second_round;
} lowered_rows[] = {
    {"the standbys follow", MEMBER_NONE, true, .becomes_pending = true, .waits = true,
     .has_second_round = true},
    {"also after a slow replay", MEMBER_NONE, true, true, true, .waits = true, .has_second_round = true},
    {"they have values of their own", MEMBER_NONE, true, .waits = true},
    {"only the primary was named", DB1, true, .becomes_pending = true, .waits = true},
    {"nothing was lowered", DB1, false, .waits = false},
};

START_TEST(standbys_take_a_lower_limit_after_the_primary)
{
    const struct lowered_row *row = &lowered_rows[_i];
    struct rig *r = running();
    r->pg.restart_here = row->is_lowered;
    r->pg.preflight |= PREFLIGHT_RESTART;
    rig_sample(r);

    order(r, row->target == MEMBER_NONE ? COMMAND_RESTART_PENDING : COMMAND_RESTART, row->target, 0);
    uint32_t id = work(r)->id;
    run(r, PG_PRIMARY);
    rig_wait(r, 200);
    run(r, PG_DOWN);
    rig_run(r, 100);
    r->pg.restart_here = false;
    r->pg.preflight &= ~(uint64_t)PREFLIGHT_RESTART;
    r->beat[DB2].pg.replay_lsn = r->pg.lsn;
    r->beat[DB3].pg.replay_lsn = r->pg.lsn - row->is_behind;
    run(r, PG_PRIMARY);
    for (int s = 0; s < (row->is_behind ? 20 : 2); s++) {
        rig_clear(r);
        wait(r, 1000);
    }
    EXPECT_INT(decided(r->core)->care.planned, row->waits, row);

    r->beat[DB3].pg.replay_lsn = r->pg.lsn;
    r->beat[DB2].pg.preflight = r->beat[DB3].pg.preflight = row->becomes_pending ? PREFLIGHT_RESTART : 0;
    for (int s = 0; s < (row->becomes_pending ? 1 : 15); s++) {
        rig_clear(r);
        wait(r, 1000);
    }
    EXPECT_INT(decided(r->core)->care.planned, row->has_second_round, row);
    if (!row->has_second_round)
        return;

    ck_assert_uint_eq(work(r)->id, id ^ WORK_SECOND_ROUND);
    back(r, DB2);
    wait(r, 2000);
    back(r, DB3);
    wait(r, 2000);
    ck_assert(!decided(r->core)->care.planned);
}
END_TEST

START_TEST(nobody_is_next_before_the_former_confirms)
{
    struct rig *r = order(running(), COMMAND_RESTART, MEMBER_NONE, 0);
    wait(r, 1000);
    ck_assert_int_eq(work(r)->turn, DB2);
    for (int i = 0; i < r->pg.n_standbys; i++)
        r->pg.standbys[i].streaming = r->pg.standbys[i].id != DB2;
    rig_sample(r);
    back(r, DB2);
    wait(r, 3000);
    ck_assert_int_eq(work(r)->turn, MEMBER_NONE);
    ck_assert(confirms(r, DB3));
}
END_TEST

static void strict_and_db3_rests(struct durable *d)
{
    strict(d), only_db2(d);
    d->decided.proposal.record.care.resting[d->decided.proposal.record.care.n_resting++] = DB3;
    record_settle_care(&d->decided.proposal.record);
}

START_TEST(one_that_is_not_heard_is_not_waited_for)
{
    struct rig *r = running();
    r->alive &= ~(1u << (DB3 - 1));
    wait(r, 2000);
    order(r, COMMAND_RESTART, DB3, 0);
    ck_assert(!r->answer.done && !decided(r->core)->has_care);
    ck_assert_str_eq(r->answer.text, "the target is not heard");
}
END_TEST

START_TEST(strict_commits_would_wait_and_so_nobody_restarts)
{
    struct rig *r = rig_running_with(DB1, strict_and_db3_rests);
    for (int id = 1; id <= APP1; id++)
        r->beat[id].reads = FRAME_VERSION_SITES;
    wait(r, 100);
    order(r, COMMAND_RESTART, MEMBER_NONE, 0);
    ck_assert(r->answer.done);
    wait(r, 1000);
    ck_assert_int_eq(work(r)->state, WORK_STOPPED);
    ck_assert_str_eq(work(r)->why, "restarting the next standby would leave too few synchronous standbys");
}
END_TEST

START_TEST(the_only_remote_standby_restarts_unless_commits_need_its_site)
{
    bool is_strict = _i == 1;
    struct rig *r = order(running(), COMMAND_SITES_TWO, MEMBER_NONE, 0);
    wait(r, 2000);
    if (is_strict)
        order(r, COMMAND_STRICT, MEMBER_NONE, 0);
    wait(r, 2000);
    ck_assert(!confirms(r, DB2) && confirms(r, DB3));

    order(r, COMMAND_RESTART, DB3, 0);
    wait(r, 2000);
    ck_assert(r->answer.done != is_strict && confirms(r, DB2) != is_strict && confirms(r, DB3) == is_strict);
}
END_TEST

START_TEST(the_successor_is_one_that_has_the_virtual_address)
{
    struct rig *r = running();
    member_id holder = _i == 0 ? DB2 : DB3;

    r->beat[holder].has_virtual_address = 1;
    wait(r, 500);
    ck_assert_int_eq(successor_choose(r->core), holder);
}
END_TEST

START_TEST(the_cause_of_a_failed_restart_is_logged_in_full)
{
    static const char cause[] = "could not access file \"/usr/lib/postgresql/15/lib/pg_stat_statements.so\": "
                                "No such file or directory";
    struct rig *r = order(running(), COMMAND_RESTART, MEMBER_NONE, 0);
    snprintf(r->beat[DB2].trouble, sizeof r->beat[DB2].trouble, "%s", cause);
    r->beat[DB2].pg.streaming = false;
    r->beat[DB2].pg.phase = PG_DOWN;
    back(r, DB2);
    wait(r, 22000);
    ck_assert_ptr_nonnull(strstr(r->events, cause));
}
END_TEST

START_TEST(it_stops_at_one_that_does_not_come_back)
{
    struct rig *r = order(running(), COMMAND_RESTART, MEMBER_NONE, 0);
    snprintf(r->beat[DB2].trouble, sizeof r->beat[DB2].trouble, "out of memory");
    r->beat[DB2].pg.streaming = false;
    r->beat[DB2].pg.phase = PG_DOWN;
    back(r, DB2);
    wait(r, 22000);
    ck_assert_int_eq(work(r)->state, WORK_STOPPED);
    ck_assert_str_eq(work(r)->why, "db2 failed to restart: out of memory");
    ck_assert_int_eq(work(r)->n_left, 3);
    wait(r, 1000);
    ck_assert_int_eq(work(r)->turn, DB2);
    order(r, COMMAND_CANCEL, MEMBER_NONE, 0);
    ck_assert(r->answer.done && !decided(r->core)->has_care);
}
END_TEST

/* A standby's own part. */
static void our_turn(struct durable *d)
{
    struct record *x = &d->decided.proposal.record;
    x->care.planned = true;
    x->care.work = (struct work){
        .kind = WORK_RESTART, .state = WORK_GOES, .id = 7, .by = OP, .turn = DB2, .n_left = 1, .left = {DB2}};
    record_settle_care(x);
}
static void our_turn_outside(struct durable *d)
{
    only_db3(d), our_turn(d);
}

START_TEST(a_standby_leaves_the_sync_set_first)
{
    struct rig *r = rig_running_with(DB2, our_turn);
    rig_wait(r, 500);
    ck_assert_int_eq(r->core->goal.kind, GOAL_FOLLOW);
    r = rig_running_with(DB2, our_turn_outside);
    rig_wait(r, 500);
    ck_assert_int_eq(r->core->goal.kind, GOAL_SHUTDOWN);
    r->pg.upstream = MEMBER_NONE;
    run(r, PG_DOWN);
    ck_assert_int_eq(r->core->goal.kind, GOAL_FOLLOW);
    run(r, PG_RECOVERY);
    rig_wait(r, 500);
    ck_assert_int_eq(r->core->goal.kind, GOAL_FOLLOW); /* once */
    ck_assert_int_eq(r->core->directory.restarted, 7);
}
END_TEST

/* ---- at a given time ---------------------------------------------------------------------------------------------------------- */

START_TEST(it_waits_for_its_time)
{
    struct rig *r = order(running(), COMMAND_SWITCHOVER_AT, DB2, 5);
    ck_assert(r->answer.done);
    wait(r, 3000);
    ck_assert_int_eq(work(r)->state, WORK_WAITS);
    ck_assert(!r->core->goal.checkpoint);
    wait(r, 3000);
    ck_assert(r->core->goal.checkpoint);
    run(r, PG_PRIMARY);
    rig_wait(r, 200);
    ck_assert_int_eq(decided(r->core)->switchover_to, DB2);
    ck_assert_int_eq(work(r)->state, WORK_GOES); /* in one record: begun once */
}
END_TEST

static const struct revoked_row {
    const char *name;
    enum command_kind kind;
    uint64_t in_s;
    bool is_forgotten, has_expired;
} revoked_rows[] = {
    {"a switchover", COMMAND_SWITCHOVER_AT, .in_s = 3},
    {"a restart", COMMAND_RESTART, .in_s = 3},
    {"a restart that has begun", COMMAND_RESTART, .in_s = 0},
    {"the roster was compacted", COMMAND_SWITCHOVER_AT, .in_s = 3, .is_forgotten = true},
    {"the key has merely expired", COMMAND_SWITCHOVER_AT, .in_s = 3, .has_expired = true},
};

START_TEST(a_revocation_cancels_it)
{
    const struct revoked_row *row = &revoked_rows[_i];
    struct rig *r = order(running(), row->kind, MEMBER_NONE, row->in_s);
    struct member *by = &r->core->members[member_index(r->core, work(r)->by)];

    by->expired = row->has_expired;
    by->revoked = !row->has_expired && !row->is_forgotten;
    if (row->is_forgotten)
        by->id += 100;
    wait(r, 4000);

    EXPECT_INT(work(r)->state == WORK_STOPPED && strstr(work(r)->why, "revoked") != NULL, !row->has_expired,
               row);
    EXPECT_INT(r->core->goal.checkpoint, row->has_expired, row);
    EXPECT(confirms(r, DB2) && confirms(r, DB3), row);
}
END_TEST

START_TEST(not_while_somebody_is_missing)
{
    struct rig *r = order(running(), COMMAND_SWITCHOVER_AT, MEMBER_NONE, 4);
    r->alive &= ~(1u << (DB3 - 1));
    wait(r, 10000);
    ck_assert_int_eq(work(r)->state, WORK_WAITS);
    wait(r, 300000);
    ck_assert_int_eq(work(r)->state, WORK_STOPPED);
    ck_assert_str_eq(work(r)->why, "db3 is not voting");
    ck_assert_int_eq(decided(r->core)->primary, DB1);
}
END_TEST

START_TEST(observe_only_is_named_as_the_reason)
{
    struct rig *r = order(running(), COMMAND_SWITCHOVER_AT, _i ? DB2 : MEMBER_NONE, 4);
    observe_everywhere(r);
    wait(r, 310000);
    ck_assert_int_eq(work(r)->state, WORK_STOPPED);
    ck_assert_str_eq(work(r)->why, "automatic failover is off");
}
END_TEST

/* A server that does not start again would be replaced by nobody, and the one who ordered it sleeps. */
START_TEST(not_while_failover_is_paused)
{
    struct rig *r = order(running(), COMMAND_RESTART, MEMBER_NONE, 5);
    struct command m = rig_command(r, COMMAND_PAUSE, MEMBER_NONE);
    rig_submit(r, &m);
    wait(r, 10000);
    ck_assert(decided(r->core)->paused);
    ck_assert_int_eq(work(r)->state, WORK_WAITS);
    order(r, COMMAND_CANCEL, MEMBER_NONE, 0);
    order(r, COMMAND_RESTART, MEMBER_NONE, 0); /* somebody is there */
    ck_assert_int_eq(work(r)->state, WORK_GOES);
}
END_TEST

static void we_are_meant(struct durable *d)
{
    struct record *x = &d->decided.proposal.record;
    x->care.planned = true;
    x->care.work = (struct work){
        .kind = WORK_SWITCHOVER, .state = WORK_WAITS, .id = 7, .by = OP, .at = RIG_WALL_S, .target = DB1};
    record_settle_care(x);
}

/* A failover has done before what was planned. */
START_TEST(the_target_is_the_primary_already)
{
    struct rig *r = rig_running_with(DB1, we_are_meant);
    wait(r, 500);
    ck_assert(!decided(r->core)->has_care);
}
END_TEST

static void meant_for_db2(struct durable *d)
{
    we_are_meant(d);
    struct work *k = &d->decided.proposal.record.care.work;
    k->state = WORK_GOES;
    k->turn = DB3; /* it was the primary */
    k->target = DB2;
}

START_TEST(another_one_than_was_meant)
{
    struct rig *r = rig_running_with(DB1, meant_for_db2);
    wait(r, 500);
    ck_assert_int_eq(work(r)->state, WORK_STOPPED);
    ck_assert_str_eq(work(r)->why, "another member became the primary");
}
END_TEST

START_TEST(one_at_a_time)
{
    struct rig *r = order(running(), COMMAND_SWITCHOVER_AT, DB2, 50);
    order(r, COMMAND_RESTART, MEMBER_NONE, 0);
    ck_assert(!r->answer.done);
    ck_assert_str_eq(r->answer.text, "a planned order is not done yet");
    order(r, COMMAND_CANCEL, MEMBER_NONE, 0);
    order(r, COMMAND_RESTART, DB3, 0);
    ck_assert(r->answer.done);
    ck_assert_int_eq(work(r)->turn, DB3);
    ck_assert_int_eq(work(r)->n_left, 1);
}
END_TEST

/* ---- maintenance -------------------------------------------------------------------------------------------------------------- */

START_TEST(nothing_rests_on_one_in_maintenance)
{
    struct rig *r = order(running(), COMMAND_REST, DB3, 0);
    ck_assert(r->answer.done && record_rests(decided(r->core), DB3));
    wait(r, 1000);
    ck_assert(confirms(r, DB2) && !confirms(r, DB3));
    struct command m = rig_command(r, COMMAND_SWITCHOVER, DB3);
    rig_submit(r, &m);
    ck_assert_str_eq(r->answer.detail, "The target is in maintenance mode.");
    order(r, COMMAND_REST_END, DB3, 0);
    wait(r, 2000);
    ck_assert(confirms(r, DB3) && !decided(r->core)->has_care);
    order(r, COMMAND_REST, DB1, 0);
    ck_assert_str_eq(r->answer.text, "the primary cannot be put into maintenance");
}
END_TEST

/* ---- what must not stay for ever ---------------------------------------------------------------------------------------------- */

static struct work planned_work(enum work_state state, member_id turn, uint64_t ago_s)
{
    return (struct work){.kind = WORK_RESTART,
                         .state = state,
                         .id = 7,
                         .by = OP,
                         .at = RIG_WALL_S - ago_s,
                         .turn = turn,
                         .n_left = 2,
                         .left = {DB3, DB1}};
}
static void work_waits(struct durable *d)
{
    struct record *x = &d->decided.proposal.record;
    x->care.planned = true;
    x->care.work = planned_work(WORK_WAITS, MEMBER_NONE, 0);
    x->care.work.at += 100;
    x->care.resting[x->care.n_resting++] = DB3;
    record_settle_care(x);
}
static void begun_hours_ago(struct durable *d)
{
    struct record *x = &d->decided.proposal.record;
    x->care.planned = true;
    x->care.work = planned_work(WORK_GOES, MEMBER_NONE, 14400);
    record_settle_care(x);
}
static void primary_in_turn(struct durable *d)
{
    struct record *x = &d->decided.proposal.record;
    x->care.planned = true;
    x->care.work = planned_work(WORK_GOES, DB1, 0);
    record_settle_care(x);
}
static void we_rest(struct durable *d)
{
    struct record *x = &d->decided.proposal.record;
    x->care.resting[x->care.n_resting++] = DB2;
    record_settle_care(x);
}

/* A member that is off since before our agent was started may read no such record: it cannot read the present one either. */
START_TEST(an_end_needs_nobody)
{
    struct rig *r = rig_running_with(DB1, work_waits);
    order(r, COMMAND_RESTART, DB2, 0);
    ck_assert_str_eq(r->answer.text, "not every member knows this order");
    order(r, COMMAND_CANCEL, MEMBER_NONE, 0);
    ck_assert(r->answer.done && !decided(r->core)->care.planned);
    order(r, COMMAND_REST_END, DB3, 0);
    ck_assert(r->answer.done && !decided(r->core)->has_care);
}
END_TEST

/* All hosts lost their power in the night, and are back in the morning. */
START_TEST(nothing_goes_on_hours_later)
{
    struct rig *r = rig_running_with(DB1, begun_hours_ago);
    wait(r, 1000);
    ck_assert_int_eq(work(r)->state, WORK_STOPPED);
    ck_assert_int_eq(work(r)->turn, MEMBER_NONE);
}
END_TEST

START_TEST(the_primary_waits_for_its_turn_no_longer_than_others)
{
    struct rig *r = rig_running_with(DB1, primary_in_turn);
    for (int i = 0; i < r->pg.n_standbys; i++)
        r->pg.standbys[i].flush_lsn = 0;
    r->pg.answering = false;
    r->core->set.answer_timeout_ms = 1000000000;
    r->core->set.start_timeout_ms = 10000;
    wait(r, 12000);
    ck_assert(!r->core->hold.ready);
    ck_assert_int_eq(work(r)->state, WORK_STOPPED);
}
END_TEST

/* An observer is not in the record otherwise, so its removal is no change of it. */
START_TEST(one_that_was_revoked_rests_no_more)
{
    struct rig *r = order(running(), COMMAND_REST, APP1, 0);
    ck_assert(r->answer.done && record_rests(decided(r->core), APP1));
    r->core->members[member_index(r->core, APP1)].revoked = true;
    wait(r, 500);
    ck_assert(!decided(r->core)->has_care);
}
END_TEST

START_TEST(what_is_lacking_meanwhile_is_told)
{
    struct rig *r = order(running(), COMMAND_REST, DB3, 0);
    ck_assert_str_eq(r->answer.detail, "");
    order(r, COMMAND_REST, DB2, 0);
    ck_assert_str_eq(r->answer.detail, "No automatic failover is possible until the maintenance ends.");
    order(r, COMMAND_REST, W1, 0);
    ck_assert(r->answer.done && strstr(r->answer.detail, "the cluster loses its quorum") != NULL);
}
END_TEST

/* The only one that is left is in maintenance: nobody could end that, for there is no primary. */
START_TEST(a_person_may_promote_one_in_maintenance)
{
    struct rig *r = rig_running_with(DB2, we_rest);
    for (int id = DB3; id <= W2; id++)
        r->beat[id].verdict = VERDICT_GONE;
    rig_silence(r);
    rig_run(r, 2000);
    ck_assert_int_eq(rig_count(r, FRAME_PREPARE), 0);
    ck_assert(!rig_said(r, "+operator-needed")); /* db3 could */
    r->alive &= ~(1u << (DB3 - 1));
    rig_run(r, 2000);
    ck_assert(rig_said(r, "+operator-needed"));
    r->alive |= 1u << (DB3 - 1);
    rig_run(r, 500);
    struct command m = rig_command(r, COMMAND_FAILOVER, DB2);
    m.allow_data_loss = true;
    r->voting = 1u << (DB3 - 1) | 1u << (W1 - 1) | 1u << (W2 - 1);
    rig_submit(r, &m);
    rig_run(r, 100);
    r->pg.sealed = true;
    r->pg.progress = PG_GOAL_REACHED;
    rig_wait(r, 1000);
    ck_assert_int_eq(decided(r->core)->primary, DB2);
}
END_TEST

static Suite *suite(void)
{
    Suite *s = suite_create("work");
    TCase *turn = tcase_create("in turn"), *time = tcase_create("at a given time"),
          *rest = tcase_create("maintenance"), *ends = tcase_create("ends");
    suite_add_tcase(s, turn);
    suite_add_tcase(s, time);
    suite_add_tcase(s, rest);
    suite_add_tcase(s, ends);
    tcase_add_test(turn, standbys_in_turn_and_a_switchover);
    tcase_add_loop_test(turn, a_restart_waits_for_a_cold_successor_but_not_for_ever, 0, 5);
    tcase_add_test(turn, the_primary_alone_restarts_in_its_term);
    tcase_add_loop_test(turn, what_went_down_moves_no_primary, 0, 4);
    tcase_add_loop_test(turn, standbys_take_a_lower_limit_after_the_primary, 0, ROWS(lowered_rows));
    tcase_add_test(turn, nobody_is_next_before_the_former_confirms);
    tcase_add_test(turn, one_that_is_not_heard_is_not_waited_for);
    tcase_add_test(turn, strict_commits_would_wait_and_so_nobody_restarts);
    tcase_add_loop_test(turn, the_only_remote_standby_restarts_unless_commits_need_its_site, 0, 2);
    tcase_add_loop_test(turn, the_successor_is_one_that_has_the_virtual_address, 0, 2);
    tcase_add_test(turn, it_stops_at_one_that_does_not_come_back);
    tcase_add_test(turn, the_cause_of_a_failed_restart_is_logged_in_full);
    tcase_add_test(turn, a_standby_leaves_the_sync_set_first);
    tcase_add_test(time, it_waits_for_its_time);
    tcase_add_loop_test(time, a_revocation_cancels_it, 0, sizeof revoked_rows / sizeof *revoked_rows);
    tcase_add_test(time, not_while_somebody_is_missing);
    tcase_add_loop_test(time, observe_only_is_named_as_the_reason, 0, 2);
    tcase_add_test(time, not_while_failover_is_paused);
    tcase_add_test(time, the_target_is_the_primary_already);
    tcase_add_test(time, another_one_than_was_meant);
    tcase_add_test(time, one_at_a_time);
    tcase_add_test(rest, nothing_rests_on_one_in_maintenance);
    tcase_add_test(rest, one_that_was_revoked_rests_no_more);
    tcase_add_test(rest, what_is_lacking_meanwhile_is_told);
    tcase_add_test(rest, a_person_may_promote_one_in_maintenance);
    tcase_add_test(ends, an_end_needs_nobody);
    tcase_add_test(ends, nothing_goes_on_hours_later);
    tcase_add_test(ends, the_primary_waits_for_its_turn_no_longer_than_others);
    return s;
}

int main(void)
{
    return suite_run(suite());
}
