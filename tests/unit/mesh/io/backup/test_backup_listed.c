/* A listing's verdict outlasts failed listings and a change of primary, and ends with whatever else speaks against it. */
#include "mesh/io/backup/backup_listed.h"
#include "tests/unit/support/suite.h"

enum { EARLY = 1000, OWN = 2000, LATE = 3000, NOW = 4000 };

static struct backup_schedules schedules;
static struct backup_runs runs, tests;
static struct record record;
static struct backup_knowledge known;
static struct backup_run *const run = &runs.of[0], *const test = &tests.of[0];

/* Each backup ends at the position that has the number of its time. */
static struct backup_found make_found(uint64_t at)
{
    return (struct backup_found){.ended_s = at,
                                 .full_began_s = at,
                                 .timeline = 1,
                                 .lsn = at,
                                 .has_files = at != 0,
                                 .is_good = at != 0};
}

static void back_up(uint64_t at)
{
    backup_ledger_assign(&schedules.of[0], run, record.term, at);
    backup_ledger_finish(run, 0, at);
    run->success_timeline = record.timeline;
    run->success_lsn = at;
}

static void set_up(void)
{
    schedules.n = 2;
    for (uint32_t i = 0; i < 2; i++)
        schedules.of[i] =
            (struct backup_schedule){.id = i + 1, .valid = true, .every_s = 100000, .tool = {true, 1}};
    runs.n = tests.n = 0;
    backup_ledger_align(&runs, &schedules);
    backup_ledger_align(&tests, &schedules);

    record = (struct record){.term = 1, .timeline = 1, .n_history = 1, .history = {{1, 0, 1}}};
    known = (struct backup_knowledge){.record = &record, .written = NOW};
    back_up(OWN);
}

static enum backup_verdict observe(void)
{
    return backup_ledger_judge(run, test, &record, known.gap);
}

/* These two do what the primary does. */
static void review(void)
{
    backup_listed_review(&runs, &tests, &schedules, 0, &known);
    run->verdict = observe() == BACKUP_NONE ? BACKUP_GOOD : (uint8_t)observe();
}

static void examine(enum backup_exam_outcome outcome, uint64_t own, uint64_t newest)
{
    struct backup_examination exam = {.of = {backup_listed_ask(&schedules.of[0], run)},
                                      .outcome = outcome,
                                      .at = NOW,
                                      .newest = make_found(newest)};

    exam.of[0].own = make_found(own);
    review();
    if (backup_listed_take(run, observe(), &record, &exam, 0) && observe() == BACKUP_GOOD)
        run->verdict = BACKUP_GAP;
    review();
}

static void list(uint64_t own, uint64_t newest)
{
    examine(BACKUP_EXAM_ANSWERED, own, newest);
}

static bool is_good(void)
{
    return backup_listed_judge(run, test, &record, known.gap) == BACKUP_GOOD;
}

static bool has_good(void)
{
    return backup_listed_has_good(run, test, &record, known.gap);
}

static bool is_owed(void)
{
    return backup_ledger_find_owed(&runs, &tests, &schedules, record.term, true) == 0;
}

/* ---- what can happen to the cluster ---- */

static void do_nothing(void)
{
}

static void promote_at(lsn_t fork)
{
    record.timeline++;
    record.history[record.n_history++] = (struct history_row){record.timeline, fork, ++record.term};
}

static void fail_over(void)
{
    promote_at(NOW);
}

static void fork_early(void)
{
    promote_at(EARLY + 1);
}

static void restore(void)
{
    record.timeline++;
    record.n_history = 1;
    record.history[0] = (struct history_row){record.timeline, 0, ++record.term};
}

static void leave_gap(void)
{
    fail_over();
    known.gap = record.timeline;
}

static void lose_wal(void)
{
    known.lost_end = NOW;
}

static void stop_archiving(void)
{
    known.lacks_archive = true;
}

static void disprove(struct backup_run *which)
{
    *which = (struct backup_run){
        .state = BACKUP_FAILED, .exit_status = BACKUP_EXIT_UNRESTORABLE, .assigned_at = NOW, .tested = 1};
}

static void fail_test(void)
{
    disprove(test);
}

static void fail_other_test(void)
{
    disprove(&tests.of[1]);
}

static void fail_listing(void)
{
    examine(BACKUP_EXAM_FAILED, 0, 0);
}

static void postpone_listing(void)
{
    examine(BACKUP_EXAM_POSTPONED, 0, 0);
}

static void change_tool(void)
{
    examine(BACKUP_EXAM_IMPOSSIBLE, 0, 0);
}

/* ---- the tests ---- */

static const struct {
    const char *name;
    void (*happen)(void);
    uint64_t own, newest; /* the good backups in the listing that follows */
    bool is_good, has_good;
    uint64_t stand_in;
} listings[] = {
    {"it is there", do_nothing, OWN, LATE, true, true, 0},
    {"the repository is empty", do_nothing, 0, 0, false, false, 0},
    {"a later backup has expired it", do_nothing, 0, LATE, true, true, LATE},
    {"only an earlier one is left", do_nothing, 0, EARLY, false, true, 0},
    {"a failover has discarded it", fork_early, 0, EARLY, false, true, 0},
    {"a restore has kept it", restore, OWN, OWN, true, true, 0},
    {"a restore has discarded it", restore, 0, EARLY, true, true, EARLY},
    {"an upgrade has left none", restore, 0, 0, false, false, 0},
    {"its names do not make up for a failed test", fail_test, OWN, LATE, false, false, 0},
    {"a backup after that test is a spare", fail_test, OWN, NOW + 1, false, true, 0},
    {"its names do not close a known gap", leave_gap, OWN, LATE, false, false, 0},
    {"another test leaves it good", fail_other_test, OWN, LATE, true, true, 0},
    {"but allows no stand-in", fail_other_test, 0, LATE, false, false, 0},
    {"a stand-in before unreadable WAL", lose_wal, 0, LATE, false, false, 0},
    {"and one after it", lose_wal, 0, NOW, true, true, NOW},
};

START_TEST(the_listing_decides)
{
    listings[_i].happen();
    list(listings[_i].own, listings[_i].newest);

    EXPECT_INT(is_good(), listings[_i].is_good, &listings[_i]);
    EXPECT_INT(is_owed(), !listings[_i].is_good, &listings[_i]);
    EXPECT_INT(has_good(), listings[_i].has_good, &listings[_i]);
    EXPECT_INT(backup_run_find_stand_in(run), listings[_i].stand_in, &listings[_i]);
}
END_TEST

static const struct {
    const char *name;
    void (*happen)(void);
    bool stays, is_seen_by_all; /* Every member sees the end, without the primary's help. */
} endings[] = {
    {"a failed listing", fail_listing, true, false},
    {"a postponed one", postpone_listing, true, false},
    {"a failover", fail_over, true, false},
    {"a fork", fork_early, false, true},
    {"replaced data", restore, false, true},
    {"a gap", leave_gap, false, true},
    {"unreadable WAL", lose_wal, false, false},
    {"no archive", stop_archiving, false, false},
    {"a failed test", fail_test, false, true},
    {"that of another schedule", fail_other_test, false, false},
    {"another tool", change_tool, false, false},
};

START_TEST(a_verdict_stays_until_something_speaks_against_it)
{
    char text[BACKUP_LEDGER_TEXT];

    /* The successor has heard it, and has restarted since. */
    struct backup_runs standby = runs;
    list(0, LATE);
    backup_ledger_merge(&standby, &runs, true, 1);
    backup_ledger_print(text, &standby);
    backup_ledger_parse(&runs, text);

    endings[_i].happen();
    EXPECT(!endings[_i].is_seen_by_all || !has_good(), &endings[_i]);
    review();
    backup_ledger_merge(&runs, &standby, false, record.term);
    EXPECT_INT(is_good(), endings[_i].stays, &endings[_i]);
    EXPECT_INT(has_good(), endings[_i].stays, &endings[_i]);
    EXPECT(!endings[_i].stays || run->listed.at == NOW, &endings[_i]);
}
END_TEST

START_TEST(a_successor_remembers_damage_that_no_listing_shows)
{
    (_i == 0 ? lose_wal : fail_other_test)();
    review();

    known.lost_end = 0;
    tests.of[1] = (struct backup_run){0};
    fail_over();
    list(0, LATE);
    ck_assert(!has_good());
}
END_TEST

START_TEST(a_repository_that_is_put_back_is_good_again)
{
    list(0, 0);
    ck_assert_str_ne(backup_ledger_explain(run, BACKUP_GAP), backup_ledger_explain(&runs.of[1], BACKUP_GAP));
    list(OWN, OWN);
    ck_assert(is_good() && !is_owed());

    /* A member of 0.6 sees only this. */
    ck_assert_int_eq(run->verdict, BACKUP_GAP);
}
END_TEST

START_TEST(a_primary_of_version_0_6_ends_the_verdict)
{
    list(0, LATE);
    struct backup_runs older = runs;
    older.of[0].listed = (struct backup_listed){0};

    backup_ledger_merge(&runs, &older, false, 1);
    ck_assert(has_good());
    backup_ledger_merge(&runs, &older, true, 1);
    ck_assert(!has_good() && !is_good());
}
END_TEST

/* Somebody may have emptied the repository just after one backup, but not after each. */
START_TEST(backups_that_are_never_good_are_not_repeated_forever)
{
    list(OWN, OWN);
    list(0, 0);
    schedules.of[0].is_owed = true;
    for (int i = 1; i <= BACKUP_NEVER_GOOD_MAX; i++) {
        ck_assert(is_owed());
        back_up(LATE + (uint64_t)i);
        list(0, 0);
    }
    ck_assert(!is_owed());

    back_up(NOW);
    list(NOW, NOW);
    list(0, 0);
    ck_assert(is_owed());
}
END_TEST

START_TEST(a_script_is_judged_by_listings_once_its_backup_has_been_found)
{
    schedules.of[0].tool = (struct backup_tool){0};
    list(0, LATE);
    ck_assert(is_good() && !has_good() && run->listed.at == 0);

    if (_i == 1)
        list(OWN, OWN);
    restore();
    list(0, EARLY);
    ck_assert_int_eq(is_good(), _i);
    ck_assert_int_eq(is_owed(), !_i);
}
END_TEST

/* In the second case, the schedule has changed to another tool. */
START_TEST(a_script_that_succeeds_without_its_backup_is_noticed)
{
    char text[BACKUP_LEDGER_TEXT];

    schedules.of[0].tool = (struct backup_tool){0};
    list(OWN, OWN);
    backup_ledger_print(text, &runs);
    backup_ledger_parse(&runs, text);

    if (_i == 1)
        snprintf(schedules.of[0].command, sizeof schedules.of[0].command, "pg_dump");
    list(OWN, OWN);
    back_up(LATE);
    list(0, 0);
    ck_assert_int_eq(is_good(), _i);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("backup_listed");
    TCase *all = suite_case(suite, "all");

    tcase_add_checked_fixture(all, set_up, NULL);
    tcase_add_loop_test(all, the_listing_decides, 0, ROWS(listings));
    tcase_add_loop_test(all, a_verdict_stays_until_something_speaks_against_it, 0, ROWS(endings));
    tcase_add_loop_test(all, a_successor_remembers_damage_that_no_listing_shows, 0, 2);
    tcase_add_test(all, a_repository_that_is_put_back_is_good_again);
    tcase_add_test(all, a_primary_of_version_0_6_ends_the_verdict);
    tcase_add_test(all, backups_that_are_never_good_are_not_repeated_forever);
    tcase_add_loop_test(all, a_script_is_judged_by_listings_once_its_backup_has_been_found, 0, 2);
    tcase_add_loop_test(all, a_script_that_succeeds_without_its_backup_is_noticed, 0, 2);
    return suite_run(suite);
}
