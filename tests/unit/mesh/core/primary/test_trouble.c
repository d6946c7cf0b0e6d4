/* A bad day, as one core sees it: what it waits for, and what it tells the others. */
// LINK: tests/unit/support/rig.c tests/unit/support/rig_word.c tests/sim/sign_sim.c
#include "mesh/core/consensus/heartbeat.h"
#include "mesh/core/consensus/takeover.h"
#include "mesh/core/primary/sick_standbys.h"
#include "mesh/core/state/vote_file.h"
#include "mesh/core/trouble/trouble_news.h"
#include "policy/give_up.h"
#include "tests/unit/support/rig.h"
#include "tests/unit/support/suite.h"

#include <stdio.h>

/* The rig keeps only a few hundred frames. */
static void wait_long(struct rig *r, int ms)
{
    for (; ms > 0; ms -= 1000) {
        r->n_sent = r->handled = 0;
        rig_wait(r, ms < 1000 ? ms : 1000);
    }
}

static bool is_spared(const struct rig *r)
{
    return !instant_due_any(r->core->now, r->stay_frozen);
}

START_TEST(a_primary_without_a_lease_is_spared_for_a_bounded_time)
{
    struct rig *r = rig_running(DB1);
    ck_assert(!is_spared(r));
    r->alive = 0;
    r->pg.frozen = true;
    wait_long(r, GIVE_UP_FROZEN_MS);
    ck_assert(is_spared(r));
    wait_long(r, 1300);
    ck_assert(!is_spared(r));
    ck_assert_int_eq(r->core->goal.kind, GOAL_KEEP);
}
END_TEST

START_TEST(it_is_shut_down_cleanly_if_the_voters_were)
{
    struct rig *r = rig_running(DB1);
    r->beat[DB2].farewell = r->beat[W1].farewell = r->beat[W2].farewell = 1;
    rig_wait(r, 100);
    r->alive = 0;
    r->pg.frozen = true;
    wait_long(r, GIVE_UP_FROZEN_MS);
    ck_assert_int_eq(r->core->goal.kind, GOAL_KEEP);
    wait_long(r, 1000);
    ck_assert(r->core->goal.kind == GOAL_DOWN && r->core->goal.gently && is_spared(r));
}
END_TEST

START_TEST(a_shared_stall_must_be_over_before_the_primary_gives_up)
{
    struct rig *r = rig_running(DB1);
    r->pg.answering = false;
    r->beat[DB2].disk_ms = 5000;
    wait_long(r, 5000);
    r->beat[DB2].disk_ms = 1;
    wait_long(r, 2800);
    ck_assert(r->core->hold.asking);
    wait_long(r, 400);
    ck_assert(rig_said(r, "+primary-failing"));
    struct heartbeat h;
    heartbeat_describe_self(r->core, &h);
    ck_assert_str_eq(h.failing, TROUBLE_NO_ANSWER);
}
END_TEST

START_TEST(the_voters_must_be_able_to_store_their_votes)
{
    struct rig *r = rig_running(DB1);
    r->pg.answering = false;
    r->beat[W1].disk_ms = r->beat[W2].disk_ms = 5000;
    r->beat[DB3].votes = false;
    wait_long(r, 5000);
    ck_assert(r->core->hold.asking);
}
END_TEST

START_TEST(a_dead_data_disk_does_not_void_the_vote)
{
    struct rig *r = rig_running(DB1);
    r->alive &= ~(1U << (W1 - 1) | 1U << (W2 - 1));
    r->pg.answering = false;
    r->pg.disk_test_ms = 5000;
    wait_long(r, 3500);
    ck_assert(rig_said(r, "+primary-failing"));
}
END_TEST

START_TEST(a_stall_that_is_over_is_forgotten)
{
    struct rig *r = rig_running(W1);
    r->core->vote_file.stores_later = true;
    r->beat[DB1].ailing = 1;
    wait_long(r, 3000);
    ck_assert_uint_gt(vote_file_measure_disks(r->core), 2000);
    r->beat[DB1].ailing = 0;
    vote_file_note_stored(r->core, &r->core->vote_file.newest);
    wait_long(r, 2000);
    r->beat[DB1].ailing = 1;
    wait_long(r, 200);
    ck_assert(vote_file_is_pending(r->core));
    ck_assert_uint_le(vote_file_measure_disks(r->core), 200);
}
END_TEST

START_TEST(the_reason_in_a_heartbeat_is_logged_and_damps)
{
    struct rig *r = rig_running(DB2);
    snprintf(r->beat[DB1].failing, sizeof r->beat[DB1].failing, "%s", TROUBLE_NO_ANSWER);
    rig_run(r, 300);
    ck_assert(rig_said(r, "+gives-up: primary=db1 term=3 reason=PostgreSQL does not answer"));
    ck_assert_uint_eq(trouble_news_count_repeats(r->core), 1);
    r->us += 1000LL * GIVE_UP_DAMPED_MS;
    rig_tick(r);
    ck_assert_uint_eq(trouble_news_count_repeats(r->core), 0);
}
END_TEST

START_TEST(a_lost_host_does_not_damp)
{
    struct rig *r = rig_running(DB2);
    rig_silence(r);
    rig_decide(r, rig_takeover(r, 20, DB2));
    ck_assert_uint_eq(decided(r->core)->term, RIG_TERM + 1);
    ck_assert_uint_eq(trouble_news_count_repeats(r->core), 0);
}
END_TEST

/* The loop's index says whether the lease returned between the pause and the failover. */
START_TEST(a_pause_is_blamed_only_for_the_failover_that_it_caused)
{
    struct rig *r = rig_running(DB1);
    r->us += 1200000;
    rig_tick(r);
    if (_i == 1)
        rig_wait(r, 300);
    rig_decide(r, rig_takeover(r, 20, DB2));
    ck_assert_uint_eq(decided(r->core)->term, RIG_TERM + 1);
    ck_assert(rig_said(r, "+was-paused: primary=db1 term=3 paused_ms=1200 lease_ms=1600") == (_i == 0));
}
END_TEST

START_TEST(no_loss_is_suggested_while_the_primary_recovers)
{
    struct rig *r = rig_running(DB2);
    r->alive &= ~(1U << (DB3 - 1));
    r->promising = 1U << (W1 - 1) | 1U << (W2 - 1);
    r->beat[DB1].pg.phase = PG_STARTING;
    r->beat[DB1].request_term = 0;
    r->beat[W1].verdict = r->beat[W2].verdict = VERDICT_RELEASED;
    rig_release(r, DB1, RIG_TERM, DB1);
    wait_long(r, 9500);
    ck_assert(rig_said(r, "+recovery-awaited: member=db1"));
    ck_assert(!rig_said(r, "+operator-needed"));
    r->alive &= ~(1U << (DB1 - 1));
    wait_long(r, 3000);
    ck_assert(rig_said(r, "+operator-needed"));
}
END_TEST

/* PostgreSQL works, and answers once in five seconds. */
static void limp(struct rig *r, int seconds)
{
    r->pg.busy = true;
    for (; seconds > 0 && !r->core->hold.failing; seconds -= 5) {
        r->pg.answering = false;
        wait_long(r, 4700);
        r->pg.answering = true;
        wait_long(r, 300);
    }
}

START_TEST(a_reload_does_not_lengthen_a_freeze)
{
    struct rig *r = rig_running(DB1);
    r->alive = 0;
    r->pg.frozen = true;
    wait_long(r, 2000);
    ck_assert(is_spared(r));
    r->pg.frozen_ms = GIVE_UP_FROZEN_MS;
    wait_long(r, 1300);
    ck_assert(!is_spared(r));
}
END_TEST

START_TEST(a_primary_that_is_mostly_late_gives_up)
{
    struct rig *r = rig_running(DB1);
    limp(r, 25);
    ck_assert(r->core->hold.asking);
    limp(r, 20);
    ck_assert_ptr_eq(r->core->hold.failing, TROUBLE_OFTEN_LATE);
    ck_assert_uint_eq(trouble_news_count_repeats(r->core), 1);
}
END_TEST

START_TEST(lateness_is_not_chased)
{
    struct rig *r = rig_running(DB1);
    r->core->news.repeats = 1;
    r->core->news.silent_at = r->core->now;
    limp(r, 70);
    ck_assert(r->core->hold.asking);
}
END_TEST

START_TEST(shared_lateness_is_not_held_against_the_primary)
{
    struct rig *r = rig_running(DB1);
    r->beat[DB2].disk_ms = 1500;
    limp(r, 50);
    r->beat[DB2].disk_ms = 1;
    limp(r, 20);
    ck_assert(r->core->hold.asking);
}
END_TEST

START_TEST(disks_that_are_late_in_turn_cause_no_failover)
{
    struct rig *r = rig_running(DB1);
    for (int i = 0; i < 5; i++) {
        limp(r, 15);
        r->beat[DB2].disk_ms = 700;
        wait_long(r, 500);
        r->beat[DB2].disk_ms = 1;
    }
    ck_assert(r->core->hold.asking);
}
END_TEST

static const uint64_t harmless_findings[] = {PREFLIGHT_DISK_UNTESTED, PREFLIGHT_NO_VIRTUAL_ADDRESS,
                                             PREFLIGHT_UNREACHABLE, PREFLIGHT_LOG_UNWRITABLE};

START_TEST(a_finding_does_not_delay_the_replacement_of_a_silent_primary)
{
    struct rig *r = rig_running(DB1);
    r->pg.answering = false;
    r->beat[DB2].pg.preflight = r->beat[DB3].pg.preflight = harmless_findings[_i];
    wait_long(r, 3500);
    ck_assert_ptr_eq(r->core->hold.failing, TROUBLE_NO_ANSWER);
}
END_TEST

/* Either the test write waits for the WAL's disk, or commits wait for a vote that cannot be stored. */
START_TEST(a_sick_disk_gets_a_minute_if_every_standby_has_a_closed_port)
{
    struct rig *r = rig_running(DB1);
    uint32_t *waited_ms = _i == 0 ? &r->pg.disk_test_ms : &r->core->disks.state_ms;
    r->pg.answering = _i != 0;
    r->beat[DB2].pg.preflight = r->beat[DB3].pg.preflight = PREFLIGHT_UNREACHABLE;

    for (int seconds = 1; seconds <= 65; seconds++) {
        *waited_ms += 1000;
        wait_long(r, 1000);
        ck_assert(r->core->hold.asking || seconds >= 60);
    }
    ck_assert_ptr_nonnull(r->core->hold.failing);
}
END_TEST

START_TEST(a_limping_primary_is_not_replaced_by_one_without_the_virtual_address)
{
    struct rig *r = rig_running(DB1);
    r->beat[DB2].pg.preflight = r->beat[DB3].pg.preflight = PREFLIGHT_NO_VIRTUAL_ADDRESS;
    limp(r, 50);
    ck_assert(r->core->hold.asking);

    r->beat[DB2].pg.preflight = r->beat[DB3].pg.preflight = PREFLIGHT_DISK_UNTESTED;
    limp(r, 10);
    ck_assert_ptr_eq(r->core->hold.failing, TROUBLE_OFTEN_LATE);
}
END_TEST

/* Commits go on for that long, while the standbys are `lag_bytes` behind and the test of a disk waits. */
static void commit_beside_stall(struct rig *r, int seconds, uint32_t *waited_ms, lsn_t lag_bytes)
{
    for (; seconds > 0; seconds--) {
        *waited_ms += 1000;
        if (r->pg.lsn < r->beat[DB2].pg.lsn + lag_bytes)
            r->pg.lsn = r->beat[DB2].pg.lsn + lag_bytes;
        r->pg.lsn += 8192;
        r->beat[DB2].pg.lsn = r->beat[DB3].pg.lsn = r->pg.lsn - lag_bytes;
        for (int i = 0; i < r->pg.n_standbys; i++)
            r->pg.standbys[i].flush_lsn = r->pg.lsn;
        wait_long(r, 1000);
    }
}

START_TEST(a_primary_that_cannot_switch_over_stays_while_applications_commit)
{
    struct rig *r = rig_running(DB1);
    commit_beside_stall(r, 65, _i == 0 ? &r->core->disks.state_ms : &r->pg.disk_test_ms, 0);
    ck_assert(r->core->hold.asking);
    ck_assert(!rig_said(r, "+primary-ailing"));

    /* Now only the test writes go on.  Applications may be idle, but a hung data disk is the likelier reason. */
    for (int i = 0; i < 6; i++) {
        r->beat[DB2].pg.lsn = r->beat[DB3].pg.lsn = r->pg.lsn += 400;
        for (int k = 0; k < r->pg.n_standbys; k++)
            r->pg.standbys[k].flush_lsn = r->pg.lsn;
        wait_long(r, 1000);
    }
    ck_assert_pstr_eq(r->core->hold.failing, _i == 0 ? NULL : "the data or WAL disk does not answer");
}
END_TEST

START_TEST(a_stall_that_blocks_no_commit_leads_to_one_switchover)
{
    struct rig *r = rig_running(DB1);
    commit_beside_stall(r, 59, &r->core->disks.log_ms, 0);
    commit_beside_stall(r, 6, &r->core->disks.log_ms, 1 << 20);
    ck_assert(!rig_said(r, "+primary-ailing"));

    commit_beside_stall(r, 1, &r->core->disks.log_ms, 0);
    ck_assert(rig_said(r, "+primary-ailing: reason=the log disk does not answer to=db"));
    ck_assert_int_eq(r->core->operation.phase, OPERATION_CHECKPOINT);

    /* The checkpoint never ends. */
    commit_beside_stall(r, 11, &r->core->disks.log_ms, 0);
    for (int i = 0; i < 3; i++) {
        ck_assert_int_eq(r->core->operation.phase, OPERATION_NONE);
        commit_beside_stall(r, 1, &r->core->disks.log_ms, 0);
    }
    ck_assert(r->core->hold.asking);
}
END_TEST

START_TEST(in_async_mode_a_silent_primary_stays_while_its_wal_arrives)
{
    struct rig *r = rig_running(DB1);
    uint32_t unused_ms = 0;
    r->core->disk.decided.proposal.record.durability = DURABILITY_ASYNC;
    r->pg.answering = false;
    commit_beside_stall(r, 10, &unused_ms, 0);
    ck_assert(r->core->hold.asking);

    wait_long(r, 3000);
    ck_assert_ptr_eq(r->core->hold.failing, TROUBLE_NO_ANSWER);
}
END_TEST

START_TEST(in_async_mode_it_also_stays_while_only_its_own_wal_grows)
{
    struct rig *r = rig_running(DB1);
    r->core->disk.decided.proposal.record.durability = DURABILITY_ASYNC;
    r->pg.answering = false;
    for (int i = 0; i < 10; i++) {
        r->pg.lsn += 8192;
        wait_long(r, 1000);
    }
    ck_assert(r->core->hold.asking);

    wait_long(r, 3000);
    ck_assert_ptr_eq(r->core->hold.failing, TROUBLE_NO_ANSWER);
}
END_TEST

START_TEST(a_standby_is_not_counted_on_between_two_stalled_writes)
{
    struct rig *r = rig_running(DB1);
    r->beat[DB2].pg.preflight = PREFLIGHT_STATE_DISK;
    for (int i = 0; i < 15; i++) {
        r->beat[DB2].disk_ms = (uint32_t)(i % 5 * 1000);
        wait_long(r, 1000);
        ck_assert_int_eq(sick_standbys_is_unsealable(r->core, DB2), i >= 4);
    }

    /* It counts again as soon as the disk is repaired, or when that has been merely slow for a minute. */
    r->beat[DB2].pg.preflight = _i == 0 ? 0 : PREFLIGHT_STATE_DISK;
    r->beat[DB2].disk_ms = 1500;
    wait_long(r, _i == 0 ? 100 : 62000);
    ck_assert(!sick_standbys_is_unsealable(r->core, DB2));
}
END_TEST

START_TEST(a_crash_and_a_switchover_count_on_the_same_seals_as_the_forecast)
{
    struct rig *r = rig_running(DB1);
    r->beat[DB3].pg.priority = 0;
    r->beat[DB3].pg.lsn++;
    rig_wait(r, 100);
    ck_assert(takeover_possible(r->core) && takeover_expected(r->core));

    r->beat[DB2].pg.preflight = PREFLIGHT_STATE_UNWRITABLE;
    rig_wait(r, 100);
    ck_assert(!takeover_expected(r->core));
}
END_TEST

START_TEST(reads_alone_excuse_a_silent_primary_briefly_and_only_while_they_go_on)
{
    struct rig *r = rig_running(DB1);
    r->pg.answering = false;
    r->pg.loaded = true;
    wait_long(r, _i == 0 ? 12000 : 4000);
    ck_assert(r->core->hold.asking);

    r->pg.loaded = _i == 0;
    wait_long(r, 3500);
    ck_assert_ptr_eq(r->core->hold.failing, TROUBLE_NO_ANSWER);
}
END_TEST

START_TEST(in_async_mode_a_limping_primary_is_switched_over)
{
    struct rig *r = rig_running(DB1);
    r->core->disk.decided.proposal.record.durability = DURABILITY_ASYNC;
    for (int i = 0; i < 9; i++) {
        r->beat[DB2].pg.lsn = r->beat[DB3].pg.lsn = ++r->pg.lsn;
        limp(r, 5);
    }
    ck_assert(r->core->hold.asking);
    ck_assert(rig_said(r, "+primary-ailing: reason=PostgreSQL has been too slow"));
}
END_TEST

START_TEST(a_lasting_trouble_costs_the_voters_few_writes)
{
    struct rig *r = rig_running(W1);
    r->core->vote_file.stores_later = true;
    r->beat[DB1].ailing = 1;

    int writes = 0;
    for (int ms = 0; ms < 60000; ms += 200) {
        wait_long(r, 200);
        if (vote_file_is_pending(r->core)) {
            vote_file_note_stored(r->core, &r->core->vote_file.newest);
            writes += ms >= 30000;
        }
    }
    ck_assert(writes > 0 && writes < 10);
}
END_TEST

START_TEST(the_target_of_a_forced_switchover_is_learned_from_a_heartbeat)
{
    struct rig *r = rig_running(DB2);
    snprintf(r->beat[DB1].failing, sizeof r->beat[DB1].failing, TROUBLE_FORCED "db3");
    rig_run(r, 300);
    ck_assert_int_eq(trouble_news_find_heir(r->core, RIG_TERM), DB3);
    ck_assert_int_eq(trouble_news_find_heir(r->core, RIG_TERM + 1), MEMBER_NONE);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("trouble");
    TCase *t = suite_case(s, "bad day");
    tcase_add_test(t, a_primary_without_a_lease_is_spared_for_a_bounded_time);
    tcase_add_test(t, it_is_shut_down_cleanly_if_the_voters_were);
    tcase_add_test(t, a_shared_stall_must_be_over_before_the_primary_gives_up);
    tcase_add_test(t, the_voters_must_be_able_to_store_their_votes);
    tcase_add_test(t, a_dead_data_disk_does_not_void_the_vote);
    tcase_add_test(t, a_stall_that_is_over_is_forgotten);
    tcase_add_test(t, the_reason_in_a_heartbeat_is_logged_and_damps);
    tcase_add_test(t, a_lost_host_does_not_damp);
    tcase_add_loop_test(t, a_pause_is_blamed_only_for_the_failover_that_it_caused, 0, 2);
    tcase_add_test(t, no_loss_is_suggested_while_the_primary_recovers);
    tcase_add_test(t, a_reload_does_not_lengthen_a_freeze);
    tcase_add_test(t, a_primary_that_is_mostly_late_gives_up);
    tcase_add_test(t, lateness_is_not_chased);
    tcase_add_test(t, shared_lateness_is_not_held_against_the_primary);
    tcase_add_loop_test(t, a_finding_does_not_delay_the_replacement_of_a_silent_primary, 0, 4);
    tcase_add_loop_test(t, a_sick_disk_gets_a_minute_if_every_standby_has_a_closed_port, 0, 2);
    tcase_add_test(t, a_limping_primary_is_not_replaced_by_one_without_the_virtual_address);
    tcase_add_loop_test(t, a_primary_that_cannot_switch_over_stays_while_applications_commit, 0, 2);
    tcase_add_test(t, a_stall_that_blocks_no_commit_leads_to_one_switchover);
    tcase_add_test(t, in_async_mode_a_silent_primary_stays_while_its_wal_arrives);
    tcase_add_test(t, in_async_mode_it_also_stays_while_only_its_own_wal_grows);
    tcase_add_loop_test(t, a_standby_is_not_counted_on_between_two_stalled_writes, 0, 2);
    tcase_add_test(t, a_crash_and_a_switchover_count_on_the_same_seals_as_the_forecast);
    tcase_add_loop_test(t, reads_alone_excuse_a_silent_primary_briefly_and_only_while_they_go_on, 0, 2);
    tcase_add_test(t, in_async_mode_a_limping_primary_is_switched_over);
    tcase_add_test(t, disks_that_are_late_in_turn_cause_no_failover);
    tcase_add_test(t, a_lasting_trouble_costs_the_voters_few_writes);
    tcase_add_test(t, the_target_of_a_forced_switchover_is_learned_from_a_heartbeat);
    return suite_run(s);
}
