/* A switchover waits for the target's WAL and replay, and for rewinds, before it stops any write. */
// LINK: tests/unit/support/rig.c tests/unit/support/rig_word.c
#include "mesh/core/commands/switchover.h"
#include "mesh/core/core.h"
#include "tests/unit/support/rig_rows.h"
#include "tests/unit/support/suite.h"

enum { MB = 1 << 20 };

/* The checkpoint is written, and the target has so many megabytes to replay. */
static struct rig *order_switchover(int backlog_mb, bool rewinding)
{
    struct rig *r = rig_running(DB1);
    r->beat[DB2].pg.replay_lsn = r->pg.lsn;
    r->beat[DB2].pg.lsn = r->pg.lsn += (lsn_t)backlog_mb * MB;
    r->beat[DB3].rewinding = rewinding;
    rig_wait(r, 100);
    struct command m = rig_command(r, COMMAND_SWITCHOVER, DB2);
    rig_submit(r, &m);
    r->pg.progress = PG_GOAL_REACHED;
    rig_wait(r, 200);
    return r;
}

static bool is_announced(const struct rig *r)
{
    return decided(r->core)->switchover_to == DB2;
}

START_TEST(it_goes_on_when_replay_has_caught_up)
{
    struct rig *r = order_switchover(100, false);
    rig_wait(r, 2000);
    ck_assert(!is_announced(r) && rig_said(r, "+switchover-waits"));
    r->beat[DB2].pg.replay_lsn = r->beat[DB2].pg.lsn;
    rig_wait(r, 200);
    ck_assert(is_announced(r));
}
END_TEST

/* The target always has 8 MB to replay, and needs 0.2 s or 2 s for them. */
START_TEST(a_steady_backlog_counts_by_its_time)
{
    struct rig *r = order_switchover(8, false);
    for (int i = 0; i < 2 && !is_announced(r); i++) {
        rig_wait(r, _i ? 2000 : 200);
        r->beat[DB2].pg.replay_lsn = r->beat[DB2].pg.lsn;
        r->beat[DB2].pg.lsn = r->pg.lsn += (lsn_t)8 * MB;
        rig_wait(r, 200);
    }
    ck_assert_int_eq(is_announced(r), _i == 0);
}
END_TEST

START_TEST(it_goes_on_when_the_rewind_has_finished)
{
    struct rig *r = order_switchover(0, true);
    ck_assert(!is_announced(r));
    r->beat[DB3].rewinding = false;
    rig_wait(r, 200);
    ck_assert(is_announced(r));
}
END_TEST

START_TEST(it_is_refused_when_the_time_is_over)
{
    struct rig *r = order_switchover(_i ? 0 : 100, _i != 0);
    for (int i = 0; i < 200 && r->answers == 0; i++) {
        rig_clear(r);
        rig_wait(r, 100);
    }
    ck_assert(r->answers == 1 && !r->answer.done && !is_announced(r));
    ck_assert_ptr_nonnull(strstr(r->answer.detail, _i ? "db3 is being rewound" : "db2 has 100 MB"));
    ck_assert_int_eq(r->core->goal.kind, GOAL_PRIMARY);
}
END_TEST

/* The target lacks so much WAL at first, and each second it receives, and the primary writes, so much more. */
static const struct lag_row {
    const char *name;
    int lacks_kb, receives_kb, writes_kb;
    int announced_by_ms; /* 0: it is refused */
    bool is_forced, departs;
} lag_rows[] = {
    {"a narrow link after a batch job", 14000, 500, 0, .announced_by_ms = 0},
    {"a link that carries nothing", 4000, 0, 0, .announced_by_ms = 0},
    {"a narrow link that will do", 4000, 500, 0, .announced_by_ms = 6000},
    {"a busy standby whose heartbeat is old", 10000, 50000, 50000, .announced_by_ms = 1500},
    {"a steady lag of four seconds", 8000, 2000, 2000, .announced_by_ms = 8500},
    {"a small lag", 900, 0, 0, .announced_by_ms = 300},
    {"--force", 14000, 500, 0, .announced_by_ms = 1500, .is_forced = true},
    {"a primary that stops anyway", 14000, 500, 0, .announced_by_ms = 1500, .departs = true},
};

START_TEST(writes_go_on_while_the_target_lacks_wal)
{
    const struct lag_row *row = &lag_rows[_i];
    struct rig *r = rig_running(DB1);
    struct pg_report *target = &r->beat[DB2].pg;

    r->beat[DB3].pg.priority = 0;
    r->pg.lsn += (lsn_t)row->lacks_kb * 1024;
    rig_wait(r, 100);

    struct command m = rig_command(r, COMMAND_SWITCHOVER, DB2);
    if (row->is_forced)
        strcpy(m.why, SWITCHOVER_FORCED_WHY);
    if (row->departs)
        core_step(r->core, &(struct event){.kind = EVENT_DEPARTURE, .now = r->core->now}, r->fx);
    else
        rig_submit(r, &m);
    r->pg.progress = PG_GOAL_REACHED;

    int limit_ms = row->announced_by_ms > 0 ? row->announced_by_ms : 20000;
    for (int ms = 0; ms < limit_ms && r->answers == 0 && !is_announced(r); ms += 100) {
        r->pg.lsn += (lsn_t)row->writes_kb * 1024 / 10;
        target->replay_lsn = target->lsn += (lsn_t)row->receives_kb * 1024 / 10;
        rig_clear(r);
        rig_wait(r, 100);
    }

    ck_assert_msg(is_announced(r) == (row->announced_by_ms > 0), "%s", row->name);
    if (row->announced_by_ms == 0)
        ck_assert_msg(strstr(r->answer.detail, "MB of WAL to receive") != NULL, "%s", row->name);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("switchover_wait");
    TCase *waits = suite_case(suite, "waits");
    tcase_add_test(waits, it_goes_on_when_replay_has_caught_up);
    tcase_add_loop_test(waits, a_steady_backlog_counts_by_its_time, 0, 2);
    tcase_add_test(waits, it_goes_on_when_the_rewind_has_finished);
    tcase_add_loop_test(waits, it_is_refused_when_the_time_is_over, 0, 2);
    tcase_add_loop_test(waits, writes_go_on_while_the_target_lacks_wal, 0, ROWS(lag_rows));
    return suite_run(suite);
}
