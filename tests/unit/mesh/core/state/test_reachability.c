/* Which failed connection tests count against a standby, and what follows from them. */
// LINK: tests/unit/support/rig.c tests/unit/support/rig_word.c
#include "mesh/core/commands/successor.h"
#include "mesh/core/state/members.h"
#include "tests/unit/support/rig.h"
#include "tests/unit/support/suite.h"

static void fail_test(struct rig *r, struct connect_failures *list)
{
    connect_test_record(list, DB2, CONNECT_REFUSED, r->core->now);
    rig_wait(r, 300);
}

static const struct row {
    const char *name;
    member_id from;
    bool has_restarted, is_primary_unhealthy, is_observer_cut_off, is_refused;
} rows[] = {
    {"the primary cannot connect", DB1, .is_refused = true},
    {"the standby has restarted since", DB1, .has_restarted = true},
    {"the primary's own certificate has expired", DB1, .is_primary_unhealthy = true},
    {"only another standby cannot connect", DB3, .is_refused = false},
    {"no observer can connect", APP1, .is_refused = true},
    {"the observer cannot use the primary either", APP1, .is_observer_cut_off = true},
};

START_TEST(planned_change)
{
    const struct row *row = &rows[_i];
    struct rig *r = rig_running(DB1);

    r->pg.preflight = row->is_primary_unhealthy ? PREFLIGHT_CERTIFICATE_EXPIRED : 0;
    r->beat[APP1].sql_seen_ms = row->is_observer_cut_off ? EVIDENCE_NEVER : 100;
    fail_test(r, row->from == DB1 ? &r->pg.connect_failures : &r->beat[row->from].connect_failures);
    r->beat[DB2].pg.streaming = !row->has_restarted;
    rig_wait(r, 300);
    r->beat[DB2].pg.streaming = true;
    rig_wait(r, 300);
    ck_assert_msg(successor_choose(r->core) == (row->is_refused ? DB3 : DB2), "%s", row->name);

    struct command command = rig_command(r, COMMAND_SWITCHOVER, DB2);
    rig_submit(r, &command);
    rig_wait(r, 500);
    r->pg.progress = PG_GOAL_REACHED;
    rig_wait(r, 100);
    ck_assert_msg(decided(r->core)->switchover_to == (row->is_refused ? MEMBER_NONE : DB2), "%s", row->name);
}
END_TEST

START_TEST(failover_stays_possible)
{
    struct rig *r = rig_running(DB2);

    fail_test(r, &r->beat[DB1].connect_failures);
    ck_assert(member_report(r->core, r->core->self_index).preflight & PREFLIGHT_UNREACHABLE);
    ck_assert_int_eq(database_bar(r->core, r->core->self_index), BAR_NONE);
}
END_TEST

START_TEST(a_closed_port_is_reported_after_the_promotion_until_somebody_connects)
{
    struct rig *r = rig_running(DB2);

    fail_test(r, &r->beat[DB1].connect_failures);
    r->beat[APP1].sql_seen_ms = EVIDENCE_NEVER;
    rig_silence(r);
    rig_decide(r, rig_takeover(r, 20, DB2));
    r->pg.phase = PG_PRIMARY;
    r->pg.timeline = decided(r->core)->timeline;
    r->pg.answering = true;
    rig_wait(r, 500);
    ck_assert(member_report(r->core, r->core->self_index).preflight & PREFLIGHT_PORT_CLOSED);

    if (_i == 0) {
        r->beat[APP1].sql_seen_ms = 10;
    } else {
        r->pg.n_standbys = 1;
        r->pg.standbys[0].id = DB3;
        r->pg.standbys[0].streaming = true;
    }
    rig_wait(r, 200);
    ck_assert(!(member_report(r->core, r->core->self_index).preflight & PREFLIGHT_PORT_CLOSED));
}
END_TEST

static const struct address_row {
    const char *name;
    enum virtual_address_state own;
    bool has_other, is_never_promoted, is_lacking;
} address_rows[] = {
    {"no server has an address", VIRTUAL_ADDRESS_NOT_SET, .is_lacking = false},
    {"only another server has one", VIRTUAL_ADDRESS_NOT_SET, .has_other = true, .is_lacking = true},
    {"it is not checked yet", VIRTUAL_ADDRESS_UNCHECKED, .has_other = true},
    {"it works", VIRTUAL_ADDRESS_USABLE, .has_other = true},
    {"the interface is missing", VIRTUAL_ADDRESS_UNUSABLE, .is_lacking = true},
    {"the server is never promoted", VIRTUAL_ADDRESS_NOT_SET, .has_other = true, .is_never_promoted = true},
};

START_TEST(virtual_address)
{
    const struct address_row *row = &address_rows[_i];
    struct rig *r = rig_running(DB2);

    r->pg.virtual_address = row->own;
    r->beat[DB1].has_virtual_address = row->has_other;
    r->core->set.candidate = !row->is_never_promoted;
    rig_wait(r, 300);

    bool is_lacking = member_report(r->core, r->core->self_index).preflight & PREFLIGHT_NO_VIRTUAL_ADDRESS;
    ck_assert_msg(is_lacking == row->is_lacking, "%s", row->name);
    ck_assert(row->is_never_promoted || database_bar(r->core, r->core->self_index) == BAR_NONE);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("reachability");
    TCase *all = tcase_create("all");

    tcase_add_loop_test(all, planned_change, 0, sizeof rows / sizeof *rows);
    tcase_add_test(all, failover_stays_possible);
    tcase_add_loop_test(all, a_closed_port_is_reported_after_the_promotion_until_somebody_connects, 0, 2);
    tcase_add_loop_test(all, virtual_address, 0, sizeof address_rows / sizeof *address_rows);
    suite_add_tcase(s, all);
    return suite_run(s);
}
