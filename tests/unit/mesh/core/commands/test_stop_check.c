/* No command stops a server that would not come back. */
// LINK: tests/unit/support/rig.c tests/unit/support/rig_word.c
#include "tests/unit/support/rig_work.h"
#include "tests/unit/support/suite.h"
#include "mesh/wire/stop_risk.h"

static void report(struct rig *r, member_id id, uint64_t findings)
{
    if (id == r->self)
        r->pg.preflight |= findings;
    else
        r->beat[id].pg.preflight |= findings;
    wait(r, 100);
}

#define BAD_FILES       PREFLIGHT_CONFIGURATION
#define BAD_CERTIFICATE PREFLIGHT_CERTIFICATE_REFUSED
#define EXPIRED         PREFLIGHT_CERTIFICATE_EXPIRED
/* db1 is the primary, and a parameter is pending on db2. */
static const struct stop_row {
    const char *name;
    enum command_kind kind;
    member_id target, server;
    uint64_t findings;
    bool is_forced, is_refused;
} stop_rows[] = {
    {"all, with bad files on the last standby", COMMAND_RESTART, MEMBER_NONE, DB3, BAD_FILES,
     .is_refused = true},
    {"all, with a bad certificate on the primary", COMMAND_RESTART, MEMBER_NONE, DB1, BAD_CERTIFICATE,
     .is_refused = true},
    {"the primary alone", COMMAND_RESTART, DB1, DB1, BAD_FILES, .is_refused = true},
    {"a standby alone", COMMAND_RESTART, DB2, DB2, BAD_CERTIFICATE, .is_refused = true},
    {"the same by force", COMMAND_RESTART, DB2, DB2, BAD_CERTIFICATE, .is_forced = true},
    {"another standby", COMMAND_RESTART, DB2, DB3, BAD_FILES, .is_refused = false},
    {"a pending one", COMMAND_RESTART_PENDING, MEMBER_NONE, DB2, BAD_CERTIFICATE, .is_refused = true},
    {"another than the pending one", COMMAND_RESTART_PENDING, MEMBER_NONE, DB1, BAD_FILES,
     .is_refused = false},
    {"a standby that could not reconnect", COMMAND_RESTART, DB2, DB1, EXPIRED, .is_refused = true},
    {"a standby whose own certificate has expired", COMMAND_RESTART, DB2, DB2, EXPIRED, .is_refused = false},
    {"a restart that is the remedy", COMMAND_RESTART, DB2, DB2,
     PREFLIGHT_PROGRAM_REPLACED | PREFLIGHT_PARAMETERS_PUT_BACK | PREFLIGHT_RELOAD, .is_refused = false},
    {"a switchover stops the primary", COMMAND_SWITCHOVER, DB2, DB1, BAD_FILES, .is_refused = true},
    {"which would load its certificate", COMMAND_SWITCHOVER, DB2, DB1, BAD_CERTIFICATE, .is_refused = true},
    {"a switchover by force", COMMAND_SWITCHOVER, DB2, DB1, BAD_FILES, .is_forced = true},
    {"it does not stop the target", COMMAND_SWITCHOVER, DB2, DB2, BAD_CERTIFICATE, .is_refused = false},
    {"it is the remedy for an expired certificate", COMMAND_SWITCHOVER, DB2, DB1, BAD_CERTIFICATE | EXPIRED,
     .is_refused = false},
    {"and for damaged pages", COMMAND_SWITCHOVER, DB2, DB1, BAD_FILES | PREFLIGHT_CHECKSUM,
     .is_refused = false},
};

START_TEST(no_command_stops_a_server_that_would_not_come_back)
{
    const struct stop_row *row = &stop_rows[_i];
    struct rig *r = running();
    report(r, DB2, PREFLIGHT_RESTART);
    report(r, row->server, row->findings);

    struct command m = rig_command(r, row->kind, row->target);
    if (row->is_forced)
        strcpy(m.why, STOP_RISK_ACCEPTED_WHY);
    rig_submit(r, &m);
    wait(r, 300);

    bool has_begun =
        r->core->goal.checkpoint || (decided(r->core)->care.planned && work(r)->state == WORK_GOES);
    EXPECT_INT(has_begun, !row->is_refused, row);
    EXPECT_INT(answer_code_of_sentence(r->answer.text) == ANSWER_STOP_UNSAFE, row->is_refused, row);
}
END_TEST

START_TEST(a_stopped_server_has_nothing_to_lose)
{
    struct rig *r = running();
    r->beat[DB3].pg.phase = PG_DOWN;
    r->beat[DB3].pg.streaming = false;
    report(r, DB3, BAD_FILES);
    ck_assert(order(r, COMMAND_RESTART, DB3, 0)->answer.done);
}
END_TEST

/* The primary's files go bad during the first standby's turn, or during the last one's. */
START_TEST(a_rolling_restart_stops_before_a_server_that_would_not_come_back)
{
    struct rig *r = order(running(), COMMAND_RESTART, MEMBER_NONE, 0);
    wait(r, 1000);
    if (_i == 1) {
        back(r, DB2);
        wait(r, 2000);
    }
    report(r, DB1, BAD_FILES);
    back(r, work(r)->turn);
    wait(r, 2000);

    ck_assert(work(r)->state == WORK_STOPPED && work(r)->n_left == 2 - _i && !r->core->goal.checkpoint);
    ck_assert_str_eq(work(r)->why, "db1 would not start again with its current configuration");
}
END_TEST

/* It may be corrected before its time, and for five minutes after that. */
START_TEST(a_scheduled_operation_waits_for_the_correction)
{
    struct rig *r = running();
    report(r, DB1, BAD_CERTIFICATE);
    ck_assert(order(r, _i == 2 ? COMMAND_SWITCHOVER_AT : COMMAND_RESTART, _i == 1 ? DB1 : MEMBER_NONE, 2)
                  ->answer.done);
    wait(r, 4000);
    ck_assert(work(r)->state == WORK_WAITS && !r->core->goal.checkpoint);
    ck_assert_ptr_nonnull(strstr(r->core->tending.why, "db1 would load"));

    r->pg.preflight = 0;
    wait(r, 500);
    ck_assert(work(r)->state == WORK_GOES || r->core->goal.checkpoint);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("stop_check");
    TCase *t = suite_case(s, "stop_check");

    tcase_add_loop_test(t, no_command_stops_a_server_that_would_not_come_back, 0, ROWS(stop_rows));
    tcase_add_test(t, a_stopped_server_has_nothing_to_lose);
    tcase_add_loop_test(t, a_rolling_restart_stops_before_a_server_that_would_not_come_back, 0, 2);
    tcase_add_loop_test(t, a_scheduled_operation_waits_for_the_correction, 0, 3);
    return suite_run(s);
}
