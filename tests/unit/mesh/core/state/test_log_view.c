/* Which base of the witness log no command may take away, and when a backup as the base would lose commits. */
// LINK: tests/unit/support/rig.c tests/unit/support/rig_word.c
#include "mesh/core/state/log_view.h"
#include "tests/unit/support/rig_log.h"

static const struct base_row {
    const char *name;
    enum durability durability;
    unsigned upsets;
    bool does_db3_stream, is_last;
    member_id base;
} last_bases[] = {
    {"a standby that is away", DURABILITY_STRICT, STANDBY_AWAY, false, true, DB2},
    {"commits may have one copy", DURABILITY_SYNC, STANDBY_AWAY, false, false, MEMBER_NONE},
    {"a backup can take its place", DURABILITY_STRICT, STANDBY_AWAY | BACKUP, false, false, MEMBER_NONE},
    {"so can a standby that catches up", DURABILITY_STRICT, STANDBY_AWAY, true, false, MEMBER_NONE},
    {"a backup during a clone", DURABILITY_STRICT, STANDBY_CLONED | BACKUP, false, true, MEMBER_NONE},
    {"commits wait already", DURABILITY_STRICT, STANDBY_AWAY | FULL, false, false, MEMBER_NONE},
};

START_TEST(the_last_base_is_not_removed)
{
    const struct base_row *row = &last_bases[_i];
    struct rig *r = start_whole(row->durability, NULL);
    member_id base = MEMBER_NONE;

    r->beat[DB2].pg.streaming = false;
    r->beat[DB3].pg.streaming = row->does_db3_stream;
    upset(r, row->upsets & ~FULL);
    run_obeying(r, 3000);
    upset(r, row->upsets);
    run_obeying(r, 200);
    EXPECT_INT(log_view_find_last_base(r->core, &base), row->is_last, row);
    EXPECT(!row->is_last || base == row->base, row);

    struct command command = rig_command(r, COMMAND_MEMBER_REMOVE, DB2);
    rig_submit(r, &command);
    run_obeying(r, 3000);
    EXPECT_INT(record_is_database(decided(r->core), DB2), row->base == DB2, row);
}
END_TEST

/* The news of an earlier term name a standby that may have diverged since. */
START_TEST(a_backup_is_the_last_base_until_a_new_primary_has_spoken)
{
    struct rig *r = rig_new(W1);
    member_id base = DB1;

    strict(&r->disk);
    r->disk.decided.proposal.record.sync[0] =
        (struct sync_set){.k = 1, .n = 1, .m = {{W1, witness_log_derive_dir(LOG_ID, 0)}}};
    r->accepted = r->disk.decided.proposal;
    r->beat[DB1].log = (struct log_news_list){1, {{.witness = W1, .report.base = {RIG_TERM - 1, DB2}}}};
    r->beat[DB1].allows_log = true;
    r->beat[DB2].pg.streaming = r->beat[DB3].pg.streaming = false;
    rig_start(r);
    rig_run(r, 200);
    ck_assert(log_view_find_last_base(r->core, &base) && base == MEMBER_NONE);

    r->beat[DB1].log.of[0].report.base.term = RIG_TERM;
    rig_run(r, 200);
    ck_assert(log_view_find_last_base(r->core, &base) && base == DB2);
}
END_TEST

START_TEST(a_standby_is_no_base_until_it_has_reached_the_log)
{
    struct rig *r = start_whole(DURABILITY_STRICT, NULL);
    struct wal_log_state *log = &get_log(r)->report.state;
    member_id base = DB1;

    r->beat[DB2].pg.streaming = r->beat[DB3].pg.streaming = false;
    upset(r, STANDBY_CLONED | BACKUP);
    run_obeying(r, 3000);
    log->begin = r->core->standing_in.order.base;

    r->beat[DB3].pg.streaming = true;
    r->beat[DB3].pg.lsn = ARCHIVED_LSN - 1;
    run_obeying(r, 200);
    ck_assert(log_view_find_last_base(r->core, &base) && base == MEMBER_NONE);

    r->beat[DB3].pg.lsn = ARCHIVED_LSN;
    run_obeying(r, 200);
    ck_assert(!log_view_find_last_base(r->core, &base));
}
END_TEST

static const struct lack_row {
    const char *name;
    long base, end, complete; /* in bytes after the fork */
    bool lacks_commits;
} lacks[] = {
    {"the log is filled from before the fork", -32, -16, -16, true},
    {"it has passed the fork", -32, 16, 16, false},
    {"it is filled again after the archive has passed the fork", 16, 32, 64, false},
    {"it is outdated by then", 16, -16, -16, false},
};

/* The former primary has nothing after the fork, so it must not be recommended once a restore would reach further. */
START_TEST(a_restore_is_discouraged_only_if_it_ends_before_the_fork)
{
    const struct lack_row *row = &lacks[_i];
    struct rig *r = rig_running(DB3);
    struct log_status status;

    rig_silence(r);
    rig_decide(r, rig_takeover(r, 20, DB2));
    const struct record *record = decided(r->core);
    lsn_t fork = witness_log_find_fork(record).lsn;

    offer_log(r);
    struct log_report *log = &get_log(r)->report;
    log->base =
        (struct log_base){.term = record->term, .at = witness_log_locate(record, fork + (lsn_t)row->base)};
    log->state.end = witness_log_locate(record, fork + (lsn_t)row->end);
    log->state.complete = witness_log_locate(record, fork + (lsn_t)row->complete);
    r->alive &= ~(1u << (DB2 - 1));
    rig_run(r, 1000);

    EXPECT(log_view_describe(r->core, &status), row);
    EXPECT_INT(status.lacks_commits, row->lacks_commits, row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("log_view");
    TCase *tcase = suite_case(suite, "last_base");

    tcase_set_timeout(tcase, 60);
    tcase_add_loop_test(tcase, the_last_base_is_not_removed, 0, ROWS(last_bases));
    tcase_add_test(tcase, a_backup_is_the_last_base_until_a_new_primary_has_spoken);
    tcase_add_test(tcase, a_standby_is_no_base_until_it_has_reached_the_log);
    tcase_add_loop_test(tcase, a_restore_is_discouraged_only_if_it_ends_before_the_fork, 0, ROWS(lacks));
    return suite_run(suite);
}
