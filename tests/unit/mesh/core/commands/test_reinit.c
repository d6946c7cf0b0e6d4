/* A standby that is to be cloned goes on acknowledging commits until the witness can, but never waits in vain. */
// LINK: tests/unit/support/rig.c tests/unit/support/rig_word.c
#include "tests/unit/support/rig.h"
#include "tests/unit/support/suite.h"

enum { ARCHIVED_LSN = 0x480 };

static void list_witness(struct durable *d)
{
    d->decided.proposal.record.sync[0] =
        (struct sync_set){.k = 1, .n = 2, .m = {{DB2, 102}, {W1, witness_log_derive_dir(7, 0)}}};
}

static struct rig *start_standby(void)
{
    struct rig *r = rig_running_with(DB2, list_witness);

    r->beat[W1].log = (struct log_news_list){1, {{.witness = W1, .dir = witness_log_derive_dir(7, 0)}}};
    r->beat[W1].log.of[0].report.state.begin.lsn = RIG_LSN;
    r->beat[DB1].log = (struct log_news_list){1, {{.witness = W1, .backup_reach.lsn = ARCHIVED_LSN}}};
    r->beat[DB1].log.of[0].report.base = (struct log_base){.member = DB2, .at.lsn = RIG_LSN};
    return r;
}

static void order_reinit(struct rig *r)
{
    rig_wait(r, 200);
    struct command command = rig_command(r, COMMAND_REINIT, DB2);
    rig_clear(r);
    rig_submit(r, &command);
}

static bool has_begun(const struct rig *r)
{
    return r->answer.final && r->answer.done && r->core->directory.reclone;
}

START_TEST(waits_until_the_witness_stands_in)
{
    struct rig *r = start_standby();
    struct log_news *primary = &r->beat[DB1].log.of[0];

    order_reinit(r);
    primary->stands_in = true;
    rig_wait(r, 500);
    ck_assert(r->core->log_news.of[0].is_leaving && !r->core->directory.reclone);

    /* The log has yet to be reset to the new base. */
    primary->report.base = (struct log_base){.at.lsn = ARCHIVED_LSN};
    rig_wait(r, 500);
    ck_assert(!r->core->directory.reclone);

    r->beat[W1].log.of[0].report.state.begin.lsn = ARCHIVED_LSN;
    rig_wait(r, 100);
    ck_assert(has_begun(r) && r->core->log_news.of[0].is_leaving);
}
END_TEST

START_TEST(does_not_wait_for_a_log_that_cannot_help)
{
    struct rig *r = start_standby();
    struct log_news *primary = &r->beat[DB1].log.of[0];

    if (_i == 0)
        primary->backup_reach.lsn = 0;
    else if (_i == 1)
        primary->obstacle = LOG_FULL;
    else
        r->pg.upstream = MEMBER_NONE;
    order_reinit(r);
    ck_assert(has_begun(r));
}
END_TEST

START_TEST(gives_up_waiting_for_a_slow_witness)
{
    struct rig *r = start_standby();

    order_reinit(r);
    rig_wait(r, 29000);
    ck_assert(!r->core->directory.reclone);
    rig_wait(r, 1500);
    ck_assert(has_begun(r));
}
END_TEST

START_TEST(keeps_the_data_if_the_primary_is_lost_meanwhile)
{
    struct rig *r = start_standby();

    order_reinit(r);
    rig_silence(r);
    ck_assert(r->answer.final && !r->answer.done);
    ck_assert(!r->core->directory.reclone && !r->core->log_news.of[0].is_leaving);
}
END_TEST

/* The clone is refused only while it would cost a standby that works. */
START_TEST(spares_a_standby_that_would_not_start_again)
{
    struct rig *r = rig_running(DB2);

    r->pg.preflight = PREFLIGHT_CONFIGURATION | (_i == 1 ? PREFLIGHT_CHECKSUM : 0);
    r->pg.upstream = _i == 2 ? MEMBER_NONE : DB1;
    order_reinit(r);
    ck_assert(r->answer.final && has_begun(r) == (_i != 0));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("reinit");
    TCase *tcase = suite_case(suite, "reinit");

    tcase_set_timeout(tcase, 60);
    tcase_add_loop_test(tcase, spares_a_standby_that_would_not_start_again, 0, 3);
    tcase_add_test(tcase, waits_until_the_witness_stands_in);
    tcase_add_loop_test(tcase, does_not_wait_for_a_log_that_cannot_help, 0, 3);
    tcase_add_test(tcase, gives_up_waiting_for_a_slow_witness);
    tcase_add_test(tcase, keeps_the_data_if_the_primary_is_lost_meanwhile);
    return suite_run(suite);
}
