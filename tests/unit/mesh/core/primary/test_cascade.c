/* When db3 streams through db2, in a region of their own, and when it returns to the primary. */
// LINK: tests/unit/support/rig.c tests/unit/support/rig_word.c tests/sim/sign_sim.c
#include "mesh/core/primary/cascade.h"
#include "mesh/core/state/members.h"
#include "tests/unit/support/rig_rows.h"
#include "tests/unit/support/suite.h"

enum { FAR_BYTES = 100 << 20 };

static void make_async(struct durable *d)
{
    d->decided.proposal.record.durability = DURABILITY_ASYNC;
    memset(d->decided.proposal.record.sync, 0, sizeof d->decided.proposal.record.sync);
}

static struct rig *start_leaf(void)
{
    struct rig *r = rig_running_with(DB3, make_async);
    strcpy(r->core->members[member_index(r->core, DB2)].site, "b");
    regions_parse(&r->core->roster.regions, "a=eu b=us");
    r->beat[DB1].roster_reads = ROSTER_READS;
    rig_wait(r, 200);
    ck_assert_uint_eq(r->core->goal.feeder, DB2);
    ck_assert(rig_said(r, "+upstream"));
    r->pg.upstream = DB2;
    r->pg.goal_seq = r->core->goal.seq;
    rig_wait(r, 200);
    return r;
}

static void fall_behind(struct rig *r)
{
    r->beat[DB1].pg.lsn += FAR_BYTES;
    rig_wait(r, 55000);
    ck_assert_uint_eq(r->core->goal.feeder, DB2);
    rig_wait(r, 10000);
    ck_assert_uint_eq(r->core->goal.feeder, MEMBER_NONE);
    r->pg.upstream = DB1;
}

START_TEST(a_slow_feeder_is_left_until_it_has_caught_up)
{
    struct rig *r = start_leaf();
    fall_behind(r);
    r->pg.lsn += FAR_BYTES;
    rig_wait(r, 70000);
    ck_assert_uint_eq(r->core->goal.feeder, MEMBER_NONE);
    r->beat[DB2].pg.lsn += FAR_BYTES - 1;
    rig_wait(r, 200);
    ck_assert_uint_eq(r->core->goal.feeder, DB2);
}
END_TEST

START_TEST(a_second_stream_that_gains_nothing_is_given_up)
{
    struct rig *r = start_leaf();
    fall_behind(r);
    rig_wait(r, 70000);
    ck_assert_uint_eq(r->core->goal.feeder, DB2);
}
END_TEST

START_TEST(failover_slots_are_copied_from_the_primary)
{
    struct rig *r = start_leaf();
    r->pg.copies_slots = true;
    rig_wait(r, 100);
    r->pg.upstream = DB1;
    rig_clear(r);
    rig_wait(r, 1000);
    ck_assert_uint_eq(r->core->goal.feeder, MEMBER_NONE);
    ck_assert(!rig_said(r, "+upstream"));
}
END_TEST

START_TEST(nobody_cascades_under_a_released_primary)
{
    struct rig *r = start_leaf();
    r->beat[DB1].roster_reads = ROSTER_READS_HOSTS;
    rig_wait(r, 200);
    ck_assert_uint_eq(r->core->goal.feeder, MEMBER_NONE);
}
END_TEST

/* The simulator covers the timeline that a certificate is yet to explain. */
START_TEST(a_stray_timeline_is_rewound_after_a_seal)
{
    struct rig *r = start_leaf();
    r->pg.upstream = MEMBER_NONE;
    r->pg.timeline = RIG_TIMELINE + 1;
    rig_sample(r);
    ck_assert_int_eq(r->core->goal.kind, GOAL_SEAL);
    r->pg.sealed = true;
    r->pg.goal_seq = r->core->goal.seq;
    rig_sample(r);
    ck_assert_int_eq(r->core->goal.kind, GOAL_SEAL);
    rig_wait(r, 200);
    ck_assert_int_eq(r->core->goal.kind, GOAL_REWIND);
}
END_TEST

START_TEST(a_region_rewinds_one_standby_at_a_time_but_not_for_ever)
{
    struct rig *r = start_leaf();
    r->pg.upstream = MEMBER_NONE;
    r->pg.timeline = r->beat[DB2].pg.timeline = RIG_TIMELINE + 1;
    rig_sample(r);
    r->pg.sealed = true;
    r->pg.goal_seq = r->core->goal.seq;
    rig_wait(r, 2000);
    ck_assert_int_eq(r->core->goal.kind, GOAL_SEAL);

    r->beat[DB2].rewinding = true;
    r->beat[DB2].pg.timeline = RIG_TIMELINE;
    rig_wait(r, 2000);
    ck_assert_int_eq(r->core->goal.kind, GOAL_SEAL);

    bool hangs = _i == 1;
    r->beat[DB2].rewinding = hangs;
    rig_wait(r, hangs ? 300000 : 200);
    ck_assert_int_eq(r->core->goal.kind, GOAL_REWIND);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("cascade");
    TCase *tcase = suite_case(suite, "cascade");
    tcase_set_timeout(tcase, 120);
    tcase_add_test(tcase, a_slow_feeder_is_left_until_it_has_caught_up);
    tcase_add_test(tcase, a_second_stream_that_gains_nothing_is_given_up);
    tcase_add_test(tcase, failover_slots_are_copied_from_the_primary);
    tcase_add_test(tcase, nobody_cascades_under_a_released_primary);
    tcase_add_test(tcase, a_stray_timeline_is_rewound_after_a_seal);
    tcase_add_loop_test(tcase, a_region_rewinds_one_standby_at_a_time_but_not_for_ever, 0, 2);
    return suite_run(suite);
}
