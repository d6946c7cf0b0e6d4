/* Whose turn it is to copy an idle primary while copies fail: one in ten minutes, in an order that all agree on. */
// LINK: tests/unit/support/rig.c tests/unit/support/rig_word.c
#include "mesh/core/primary/clone_turn.h"
#include "tests/unit/support/rig_rows.h"
#include "tests/unit/support/suite.h"

enum { MINUTE = 60, NONE = 0 };

static void no_dir(struct durable *d)
{
    d->dir = 0;
}

static const struct row {
    const char *name;
    member_id self;
    int self_s, other_s; /* how long ago the copies of db2 and db3 began that fail; NONE: it has none */
    enum pg_phase other; /* its PostgreSQL */
    uint64_t other_term;
    int turn_s; /* from now; NONE: nobody has to wait */
} rows[] = {
    {"nothing fails", DB2, NONE, NONE, PG_ABSENT, RIG_TERM, NONE},
    {"the other one's failed: our first waits", DB2, NONE, 100, PG_ABSENT, RIG_TERM, 500},
    {"under another primary", DB2, NONE, 100, PG_ABSENT, RIG_TERM - 1, NONE},
    {"ours alone", DB2, 100, NONE, PG_ABSENT, RIG_TERM, 500},
    {"both: ours is older", DB2, 200, 100, PG_ABSENT, RIG_TERM, 500},
    {"both: ours is younger", DB2, 100, 200, PG_ABSENT, RIG_TERM, 500 + 2 * MINUTE},
    {"the older one serves with its former data", DB2, 100, 200, PG_RECOVERY, RIG_TERM, 500},
    {"at the same time: the lower id is first", DB2, 100, 100, PG_BUSY, RIG_TERM, 500},
    {"and the other one is second", DB3, 100, 100, PG_BUSY, RIG_TERM, 500 + 2 * MINUTE},
};

START_TEST(turns)
{
    const struct row *row = &rows[_i];
    member_id other = row->self == DB2 ? DB3 : DB2;
    struct rig *r = rig_running(row->self);
    r->beat[other].copy_ms = (uint32_t)row->other_s * 1000u;
    r->beat[other].decided_term = row->other_term;
    r->beat[other].pg.phase = row->other;
    rig_run(r, 100);
    if (row->self_s)
        r->pg.copy_paid = instant_sub(r->core->now, span_ms(row->self_s * INT64_C(1000)));
    rig_sample(r);
    instant turn = copy_turn(r->core);
    if (row->turn_s == NONE) {
        EXPECT(instant_is_never(turn), row);
        return;
    }
    int64_t latest = row->turn_s * INT64_C(1000), ms = span_to_ms(instant_elapsed_least(turn, r->core->now));
    ck_assert_msg(ms > latest - 200 && ms <= latest, "%s: in %lld ms", row->name, (long long)ms);
}
END_TEST

/* What the hand says of our own copy is in our heartbeats. */
START_TEST(the_others_are_told)
{
    struct heartbeat h;
    struct rig *r = rig_running(DB2);
    rig_run(r, 500);
    const struct rig_frame *f = rig_sent(r, FRAME_HEARTBEAT);
    ck_assert(f && wire_get_heartbeat(&h, f->body, f->len) && h.copy_ms == 0);
    r->pg.copy_paid = instant_sub(r->core->now, span_ms(7000));
    rig_sample(r);
    rig_run(r, 500);
    f = rig_sent(r, FRAME_HEARTBEAT);
    ck_assert(f && wire_get_heartbeat(&h, f->body, f->len));
    ck_assert_uint_ge(h.copy_ms, 7000);
    ck_assert_uint_le(h.copy_ms, 7500);
}
END_TEST

/* An operator's order reaches a hand that waits, and does not disturb one that copies. */
START_TEST(an_order_does_not_wait)
{
    struct rig *r = rig_running_with(DB2, no_dir);
    r->pg.phase = PG_ABSENT;
    r->pg.confirmed_dead = true;
    r->pg.upstream = MEMBER_NONE;
    rig_sample(r);
    ck_assert_int_eq(r->core->goal.kind, GOAL_CLONE);
    uint64_t seq = r->core->goal.seq;
    struct command m = rig_command(r, COMMAND_REINIT, DB2);
    rig_submit(r, &m);
    rig_sample(r);
    ck_assert_uint_eq(r->core->goal.copy_orders, 1);
    ck_assert_uint_gt(r->core->goal.seq, seq);
    seq = r->core->goal.seq;
    r->pg.phase = PG_BUSY;
    rig_sample(r);
    m = rig_command(r, COMMAND_REINIT, DB2);
    rig_submit(r, &m);
    rig_sample(r);
    ck_assert_uint_eq(r->core->goal.seq, seq);
}
END_TEST

START_TEST(a_synchronous_standby_is_not_cloned_from_a_lost_primary)
{
    struct rig *r = rig_running(DB2);
    r->alive &= ~(1U << (DB1 - 1));
    rig_wait(r, 2 * (int)r->core->set.lease_ms);

    struct command m = rig_command(r, COMMAND_REINIT, DB2);
    rig_submit(r, &m);
    rig_wait(r, 100);
    ck_assert(r->core->directory.reclone);
    ck_assert_uint_ne(r->core->disk.dir, 0);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("copy_turn");
    TCase *tcase = suite_case(suite, "copy_turn");
    tcase_add_loop_test(tcase, turns, 0, ROWS(rows));
    tcase_add_test(tcase, the_others_are_told);
    tcase_add_test(tcase, an_order_does_not_wait);
    tcase_add_test(tcase, a_synchronous_standby_is_not_cloned_from_a_lost_primary);
    return suite_run(suite);
}
