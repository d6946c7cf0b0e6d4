/* Each scheduled time gets one backup, whichever member is the primary. */
#include "mesh/io/backup/backup_ledger.h"
#include "tests/unit/support/suite.h"

enum { SINCE = 1000000, HOUR = 3600, FIRST = SINCE + HOUR };

static struct backup_schedules schedules;
static struct backup_runs db1, db2;

static void set_up(void)
{
    schedules.n = 2;
    schedules.of[0] = (struct backup_schedule){.id = 1, .valid = true, .every_s = HOUR, .since = SINCE};
    schedules.of[1] = (struct backup_schedule){.id = 2, .valid = true, .every_s = 100 * HOUR, .since = SINCE};
    db1.n = db2.n = 0;
    backup_ledger_align(&db1, &schedules);
    backup_ledger_align(&db2, &schedules);
}

static bool assign_due(struct backup_runs *runs, uint64_t term, uint64_t now)
{
    int due = backup_ledger_find_due(runs, &schedules, now);
    if (due >= 0)
        backup_ledger_assign(&schedules.of[due], &runs->of[due], term, now);
    return due >= 0;
}

START_TEST(a_new_primary_does_not_repeat_a_backup)
{
    ck_assert(!assign_due(&db1, 1, FIRST - 1));
    ck_assert(assign_due(&db1, 1, FIRST));
    backup_ledger_merge(&db2, &db1, true, 1);
    ck_assert(!assign_due(&db2, 2, FIRST + 5));
    backup_ledger_finish(&db1.of[0], 0, FIRST + 10);
    backup_ledger_merge(&db2, &db1, false, 2);
    ck_assert(!assign_due(&db2, 2, FIRST + 20));
    ck_assert(!assign_due(&db2, 2, FIRST - 20)); /* its clock is behind */
    ck_assert(assign_due(&db2, 2, FIRST + HOUR));
    ck_assert_uint_eq(db2.of[0].success.finished_at, FIRST + 10);
}
END_TEST

START_TEST(missed_times_are_made_up_for_once_and_in_turn)
{
    uint64_t now = SINCE + 250 * HOUR;
    for (int i = 0; i < 2; i++) {
        ck_assert(assign_due(&db1, 1, now));
        ck_assert_int_eq(backup_ledger_find_active(&db1), i);
        ck_assert(!assign_due(&db1, 1, now));
        backup_ledger_finish(&db1.of[i], 0, now);
    }
    ck_assert(!assign_due(&db1, 1, now + 1));
}
END_TEST

START_TEST(an_interrupted_backup_is_tried_five_times)
{
    for (int i = 0; i < BACKUP_ATTEMPTS_MAX; i++) {
        ck_assert(assign_due(&db1, 1, FIRST + 1));
        db1.of[0].state = BACKUP_INTERRUPTED;
    }
    ck_assert(!assign_due(&db1, 1, FIRST + 2));
    ck_assert(assign_due(&db1, 1, FIRST + HOUR));
    ck_assert_int_eq(db1.of[0].attempt, 1);
}
END_TEST

START_TEST(a_failure_is_retried_after_growing_pauses)
{
    static const uint64_t minutes[BACKUP_ATTEMPTS_MAX] = {0, 1, 6, 31, 156};
    schedules.n = db1.n = 1;
    schedules.of[0].every_s = 24 * HOUR;
    schedules.of[0].extra_at = FIRST;
    for (int i = 0; i < BACKUP_ATTEMPTS_MAX; i++) {
        uint64_t at = FIRST + 60 * minutes[i], term = 1 + (uint64_t)i; /* A new primary waits as well. */
        ck_assert(!assign_due(&db1, term, at - 1));
        ck_assert(assign_due(&db1, term, at));
        ck_assert_int_eq(db1.of[0].attempt, i + 1);
        backup_ledger_finish(&db1.of[0], 56, at + 1);
    }
    ck_assert_uint_eq(db1.of[0].success.serial, 0);
    ck_assert_uint_eq(backup_ledger_find_next(&schedules.of[0], &db1.of[0], FIRST + 3 * HOUR),
                      SINCE + 24 * HOUR);
}
END_TEST

START_TEST(a_retry_does_not_delay_the_next_regular_run)
{
    ck_assert(assign_due(&db1, 1, FIRST + HOUR - 10));
    backup_ledger_finish(&db1.of[0], 56, FIRST + HOUR - 9);
    ck_assert(assign_due(&db1, 1, FIRST + HOUR));
    ck_assert_int_eq(db1.of[0].attempt, 1);
}
END_TEST

START_TEST(only_the_primary_assigns)
{
    ck_assert(assign_due(&db1, 2, FIRST));
    backup_ledger_merge(&db2, &db1, false, 2);
    backup_ledger_merge(&db2, &db1, true, 1);
    ck_assert_int_eq(backup_ledger_find_active(&db2), -1);
    backup_ledger_merge(&db2, &db1, true, 2);
    ck_assert_int_eq(backup_ledger_find_active(&db2), 0);
}
END_TEST

START_TEST(an_old_primary_adds_only_its_success)
{
    ck_assert(assign_due(&db1, 1, FIRST));
    ck_assert(assign_due(&db2, 2, FIRST + 5));
    backup_ledger_finish(&db1.of[0], 0, FIRST + 6);
    backup_ledger_merge(&db2, &db1, false, 2);
    ck_assert_int_eq(db2.of[0].state, BACKUP_ASSIGNED);
    ck_assert_uint_eq(db2.of[0].success.finished_at, FIRST + 6);
}
END_TEST

START_TEST(a_wrong_clock_does_not_stop_later_backups)
{
    schedules.n = db1.n = 1;
    ck_assert(assign_due(&db1, 1, FIRST + 9000 * HOUR));
    backup_ledger_finish(&db1.of[0], 0, FIRST + 9000 * HOUR);
    ck_assert(assign_due(&db1, 2, FIRST));
    backup_ledger_finish(&db1.of[0], 0, FIRST + 1);
    ck_assert_uint_eq(db1.of[0].success.finished_at, FIRST + 1);
}
END_TEST

START_TEST(is_overdue_unless_it_runs_or_succeeds)
{
    ck_assert(!backup_ledger_is_overdue(&db1, &schedules, 0, FIRST + 600));
    ck_assert(backup_ledger_is_overdue(&db1, &schedules, 0, FIRST + 601));
    ck_assert(assign_due(&db1, 1, FIRST + 601));
    ck_assert(!backup_ledger_is_overdue(&db1, &schedules, 0, FIRST + 2 * HOUR));
    ck_assert(backup_ledger_is_overdue(&db1, &schedules, 0, FIRST + 25 * HOUR));
    backup_ledger_finish(&db1.of[0], 0, FIRST + 700);
    ck_assert(!backup_ledger_is_overdue(&db1, &schedules, 0, FIRST + HOUR));
}
END_TEST

START_TEST(survives_a_restart_and_a_removed_schedule)
{
    char text[BACKUP_LEDGER_TEXT], again[BACKUP_LEDGER_TEXT];
    backup_ledger_assign(&schedules.of[1], &db1.of[1], 7, FIRST);
    backup_ledger_finish(&db1.of[1], 0, FIRST + 9);
    backup_ledger_print(text, &db1);
    backup_ledger_parse(&db2, text);
    backup_ledger_print(again, &db2);
    ck_assert_str_eq(again, text);
    schedules.of[0] = schedules.of[--schedules.n];
    backup_ledger_align(&db2, &schedules);
    ck_assert_uint_eq(db2.of[0].success.duration_s, 9);
    backup_ledger_parse(&db2, "1 2 3");
    ck_assert_int_eq(db2.n, 0);
}
END_TEST

/* The data were replaced in term 4, which began timeline 5.  Timeline 7 forks from that at position 500, in term 6. */
static const struct record record = {
    .term = 7, .system_id = 42, .timeline = 7, .n_history = 2, .history = {{5, 0, 4}, {7, 500, 6}}};
static const struct {
    uint64_t term, system_id;
    uint32_t timeline;
    lsn_t lsn;
    bool has_gap;
    uint8_t test_status;
    uint64_t tested;
    enum backup_verdict verdict;
} backups[] = {
    {4, 42, 5, 500, .verdict = BACKUP_GOOD},
    {6, 42, 7, 900, .verdict = BACKUP_GOOD},
    {4, 42, 5, 501, .verdict = BACKUP_FORKED},
    {5, 42, 6, 400, .verdict = BACKUP_FORKED}, /* The cluster has abandoned timeline 6. */
    {6, 42, 8, 900, .verdict = BACKUP_FORKED}, /* A quorum recovery has forgotten timeline 8. */
    {3, 41, 4, 100, .verdict = BACKUP_REPLACED},
    {4, 41, 5, 100, .verdict = BACKUP_REPLACED},
    {3, 42, 5, 100, .verdict = BACKUP_REPLACED}, /* It began before the restore, and ended after it. */
    {4, 42, 5, 500, true, .verdict = BACKUP_GAP},
    {5, 42, 7, 900, true, .verdict = BACKUP_GAP}, /* It began before the promotion. */
    {6, 42, 7, 900, true, .verdict = BACKUP_GOOD},
    {6, 42, 7, 900, false, BACKUP_EXIT_UNRESTORABLE, 1, BACKUP_UNRESTORABLE},
    {6, 42, 7, 900, false, BACKUP_EXIT_UNRESTORABLE, 9, BACKUP_GOOD},
    {6, 42, 7, 900, false, BACKUP_EXIT_NO_ROOM, 1, BACKUP_GOOD},
    {6, 42, 7, 900, false, 1, 1, BACKUP_GOOD},
    /* Version 0.3 recorded no system identifier, and version 0.2 no position either. */
    {4, 0, 5, 500, .verdict = BACKUP_GOOD},
    {3, 0, 4, 100, .verdict = BACKUP_REPLACED},
    {6, 0, 0, 0, .verdict = BACKUP_GOOD},
    {5, 0, 0, 0, .verdict = BACKUP_FORKED},
};

static void judge_first(struct backup_runs *runs, const struct backup_run *test, bool has_gap)
{
    const struct backup_runs tests = {runs->n, {*test}};
    uint32_t gap = backup_ledger_find_gap(&record, (struct backup_archive){.has_gap = has_gap});

    runs->of[0].verdict = (uint8_t)backup_ledger_judge(&runs->of[0], test, &record, gap);
    schedules.of[0].is_owed = backup_ledger_find_owed(runs, &tests, &schedules, record.term, true) == 0;
}

START_TEST(a_backup_that_does_not_lead_to_the_present_is_repeated)
{
    const struct backup_run test = {.state = backups[_i].test_status ? BACKUP_FAILED : BACKUP_NEVER,
                                    .exit_status = backups[_i].test_status,
                                    .tested = backups[_i].tested};
    char text[BACKUP_LEDGER_TEXT];
    ck_assert_int_eq(backup_ledger_judge(&db1.of[0], &test, &record, record.timeline), BACKUP_NONE);
    ck_assert(assign_due(&db1, backups[_i].term, FIRST));
    backup_ledger_finish(&db1.of[0], 0, FIRST + 9);
    db1.of[0].attempt = BACKUP_ATTEMPTS_MAX;
    db1.of[0].success_term = backups[_i].system_id != 0 ? backups[_i].term : 0;
    db1.of[0].success_system_id = backups[_i].system_id;
    db1.of[0].success_timeline = backups[_i].timeline;
    db1.of[0].success_lsn = backups[_i].lsn;
    backup_ledger_print(text, &db1);
    backup_ledger_parse(&db2, text);
    judge_first(&db2, &test, backups[_i].has_gap);
    ck_assert_int_eq(db2.of[0].verdict, backups[_i].verdict);
    ck_assert(assign_due(&db2, record.term, FIRST + 10) == (backups[_i].verdict != BACKUP_GOOD));
    ck_assert(db2.of[0].is_repeat == (backups[_i].verdict != BACKUP_GOOD));

    /* The verdict outlasts its evidence, a restart, and what another member remembers. */
    backup_ledger_print(text, &db2);
    backup_ledger_parse(&db2, text);
    backup_ledger_merge(&db2, &db1, false, record.term);
    judge_first(&db2, &(struct backup_run){0}, false);
    ck_assert_int_eq(db2.of[0].verdict, backups[_i].verdict);
    backup_ledger_finish(&db2.of[0], 56, FIRST + 11);
    ck_assert(!assign_due(&db2, record.term, FIRST + 11));
}
END_TEST

START_TEST(a_missing_history_file_concerns_only_earlier_backups)
{
    struct record later = {.timeline = 8, .n_history = 3, .history = {{5, 0, 4}, {7, 500, 6}, {8, 900, 7}}};
    const struct backup_run test = {0};
    struct backup_run run = {
        .success.serial = 1, .success_term = 6, .success_timeline = 7, .success_lsn = 800};
    const struct backup_archive lacks_history = {.lacks_history = true};
    uint32_t gap = backup_ledger_find_gap(&later, lacks_history);
    ck_assert_int_eq(backup_ledger_judge(&run, &test, &later, gap), BACKUP_GOOD);
    ck_assert_uint_eq(
        backup_ledger_find_gap(&later, (struct backup_archive){.has_gap = true, .lacks_history = true}), 8);
    ck_assert_uint_eq(backup_ledger_find_gap(&later, (struct backup_archive){0}), 0);

    run = (struct backup_run){
        .success.serial = 1, .success_term = 4, .success_timeline = 5, .success_lsn = 400};
    ck_assert_int_eq(backup_ledger_judge(&run, &test, &later, gap), BACKUP_GAP);
    later.history[0].timeline = 6;
    run.success_timeline = 6;
    ck_assert_int_eq(backup_ledger_judge(&run, &test, &later, backup_ledger_find_gap(&later, lacks_history)),
                     BACKUP_GOOD);

    /* A restore may have skipped timelines before the first row. */
    run.success_timeline = 2;
    ck_assert_int_eq(backup_ledger_judge(&run, &test, &later, 0), BACKUP_GOOD);
    ck_assert_int_eq(backup_ledger_judge(&run, &test, &later, backup_ledger_find_gap(&later, lacks_history)),
                     BACKUP_GAP);
}
END_TEST

START_TEST(an_old_gap_concerns_only_earlier_backups)
{
    const struct record later = {
        .timeline = 8, .n_history = 3, .history = {{5, 0, 4}, {7, 500, 6}, {8, 900, 7}}};
    static const struct {
        struct backup_archive archive;
        uint32_t timeline;
    } gaps[] = {{{.gap_end = 400}, 7},
                {{.gap_end = 400, .has_gap = true}, 7},
                {{.gap_end = 800, .has_gap = true}, 8},
                {{.gap_end = 950, .has_gap = true}, 8},
                {{.gap_end = 400, .is_in_doubt = true}, 8}};

    for (size_t i = 0; i < sizeof gaps / sizeof *gaps; i++)
        ck_assert_uint_eq(backup_ledger_find_gap(&later, gaps[i].archive), gaps[i].timeline);
}
END_TEST

/* ---- restores ---- */

static const struct backup_runs no_tests = {2, {{0}}};

/* Records a physical backup of timeline 1 in term 1. */
static void take(int index, uint64_t at, lsn_t lsn)
{
    struct backup_run *run = &db1.of[index];

    backup_ledger_assign(&schedules.of[index], run, 1, at);
    backup_ledger_finish(run, 0, at);
    run->success_timeline = 1;
    run->success_lsn = lsn;
    run->success_system_id = 1;
    run->nature = BACKUP_PHYSICAL;
}

static int find_owed(uint64_t term)
{
    return backup_ledger_find_owed(&db1, &no_tests, &schedules, term, true);
}

/* Version 0.6 has carried this backup of timeline 1 over the restore that began term and timeline 2. */
START_TEST(reads_the_file_of_version_0_6)
{
    struct record made = {.term = 2, .system_id = 2, .timeline = 2, .n_history = 1, .history = {{2, 0, 2}}};

    backup_ledger_parse(&db1, "1 1 2 1003600 1 1 5 1 0 2 1003609 9 1\n1 500\n2 2 0 0\n2 0 1000000\n");
    ck_assert_uint_eq(backup_run_find_stand_in(&db1.of[0]), SINCE);
    ck_assert_uint_eq(db1.of[0].listed.at, 0);
    ck_assert_int_eq(backup_ledger_judge(&db1.of[0], &no_tests.of[0], &made, 0), BACKUP_GOOD);

    made.history[made.n_history++] = (struct history_row){3, 950, 3};
    made.timeline = made.term = 3;
    ck_assert_int_eq(backup_ledger_judge(&db1.of[0], &no_tests.of[0], &made, 0), BACKUP_GOOD);
    ck_assert_int_eq(backup_ledger_judge(&db1.of[0], &no_tests.of[0], &made, 3), BACKUP_GAP);
}
END_TEST

/* ---- repeats ---- */

/* The second schedule has the older backup. */
static const struct {
    bool can_keep;
    enum backup_verdict first, second;
    enum backup_nature second_nature;
    int owed;
    bool must_be_full; /* of the first */
} repeats[] = {
    {true, BACKUP_FORKED, BACKUP_GOOD, BACKUP_PHYSICAL, 0, false},
    {false, BACKUP_FORKED, BACKUP_GOOD, BACKUP_PHYSICAL, -1, false},
    {false, BACKUP_FORKED, BACKUP_GOOD, BACKUP_UNSEEN, 0, false},
    {false, BACKUP_UNRESTORABLE, BACKUP_GOOD, BACKUP_PHYSICAL, -1, false},
    {false, BACKUP_GOOD, BACKUP_UNRESTORABLE, BACKUP_PHYSICAL, 1, false},
    {false, BACKUP_GAP, BACKUP_GAP, BACKUP_PHYSICAL, 1, false},
    {true, BACKUP_UNRESTORABLE, BACKUP_GOOD, BACKUP_PHYSICAL, 0, false},
    {true, BACKUP_UNRESTORABLE, BACKUP_GOOD, BACKUP_UNSEEN, 0, true},
    {true, BACKUP_UNRESTORABLE, BACKUP_UNRESTORABLE, BACKUP_PHYSICAL, 1, true},
    {true, BACKUP_GAP, BACKUP_UNRESTORABLE, BACKUP_PHYSICAL, 1, true},
    {true, BACKUP_GAP, BACKUP_UNRESTORABLE, BACKUP_UNSEEN, 1, false},
};

START_TEST(a_repeat_costs_no_older_backup)
{
    take(1, FIRST, 500);
    take(0, FIRST + 1, 800);
    schedules.of[0].tool.can_keep = schedules.of[1].tool.can_keep = repeats[_i].can_keep;
    db1.of[0].verdict = (uint8_t)repeats[_i].first;
    db1.of[1].verdict = (uint8_t)repeats[_i].second;
    db1.of[1].nature = (uint8_t)repeats[_i].second_nature;

    ck_assert_int_eq(find_owed(2), repeats[_i].owed);
    ck_assert(backup_ledger_must_be_full(&db1, &schedules, 0) == repeats[_i].must_be_full);
}
END_TEST

START_TEST(a_retry_expires_only_if_its_run_would_have)
{
    for (int is_owed = 0; is_owed < 2; is_owed++) {
        set_up();
        schedules.of[0].is_owed = is_owed;
        ck_assert(assign_due(&db1, 1, is_owed ? SINCE + 1 : FIRST));
        schedules.of[0].is_owed = false;
        backup_ledger_finish(&db1.of[0], 56, db1.of[0].assigned_at);
        ck_assert(assign_due(&db1, 1, db1.of[0].assigned_at + 60));
        ck_assert_int_eq(db1.of[0].is_repeat, is_owed);

        backup_ledger_finish(&db1.of[0], 0, db1.of[0].assigned_at);
        ck_assert(assign_due(&db1, 1, FIRST + HOUR));
        ck_assert(!db1.of[0].is_repeat);
    }
}
END_TEST

static bool keeps_older(const struct backup_runs *tests, int index)
{
    return backup_ledger_must_keep_older(&db1, tests, &schedules, index, false);
}

/* Only the first schedule is tested.  The loop's index is the repository of the second. */
START_TEST(nothing_expires_between_damage_and_the_next_proof)
{
    struct backup_runs tests = {0}, heard;
    char text[BACKUP_LEDGER_TEXT];

    schedules.of[0].tool = (struct backup_tool){true, 1};
    schedules.of[1].tool = (struct backup_tool){true, _i};
    schedules.of[0].test_when[0] = '1';
    backup_ledger_align(&tests, &schedules);
    take(0, FIRST, 500);

    /* The first failure says nothing about the backup, and neither does the last. */
    static const uint8_t exits[] = {1, BACKUP_EXIT_UNRESTORABLE, BACKUP_EXIT_NO_ROOM};
    for (int i = 0; i < 3; i++) {
        backup_ledger_assign_test(&schedules.of[0], &tests.of[0], &db1.of[0], 1, FIRST);
        ck_assert(keeps_older(&tests, 0) == (i > 1));
        backup_ledger_finish(&tests.of[0], exits[i], FIRST);
        ck_assert(keeps_older(&tests, 0) == (i > 0));
        ck_assert(keeps_older(&tests, 1) == (i > 0 && _i == 1));
    }

    /* The doubt outlasts later backups and a restart, but not the removal of the tests. */
    take(0, FIRST + HOUR, 800);
    backup_ledger_print(text, &tests);
    backup_ledger_parse(&heard, text);
    ck_assert(keeps_older(&heard, 0));
    schedules.of[0].test_when[0] = '\0';
    ck_assert(!keeps_older(&heard, 0));
    schedules.of[0].test_when[0] = '1';

    /* A proof ends it, whatever another member remembers. */
    backup_ledger_assign_test(&schedules.of[0], &tests.of[0], &db1.of[0], 1, FIRST + HOUR);
    backup_ledger_finish(&tests.of[0], 0, FIRST + HOUR);
    backup_ledger_merge(&tests, &heard, true, 1);
    backup_ledger_merge(&heard, &tests, false, 1);
    ck_assert(!keeps_older(&tests, 0) && !keeps_older(&heard, 1));
}
END_TEST

START_TEST(only_the_first_backup_after_a_rebuild_expires_nothing)
{
    ck_assert(!backup_ledger_must_keep_older(&db1, &no_tests, &schedules, 0, false));
    ck_assert(backup_ledger_must_keep_older(&db1, &no_tests, &schedules, 0, true));
    take(0, FIRST, 500);
    ck_assert(!backup_ledger_must_keep_older(&db1, &no_tests, &schedules, 0, true));
}
END_TEST

/* The backup is in repository 2, and ended at the time FIRST and at position 500. */
static const struct {
    struct backup_damage damage;
    bool is_affected;
} damages[] = {
    {{0}, false},
    {{2, FIRST - 1, FIRST, 0}, true},
    {{2, FIRST, INT64_MAX, 0}, false},
    {{2, 0, FIRST - 1, 0}, false},
    {{1, 0, INT64_MAX, 0}, false},
    {{2, .wal_end = 501}, true},
    {{0, .wal_end = 501}, true},
    {{2, .wal_end = 500}, false},
    {{1, .wal_end = 501}, false},
};

START_TEST(damage_affects_the_backups_that_need_it)
{
    take(0, FIRST, 500);
    schedules.of[0].tool.repository = 2;
    ck_assert(backup_ledger_is_affected(&schedules.of[0], &db1.of[0], &damages[_i].damage) ==
              damages[_i].is_affected);

    db1.of[0].nature = BACKUP_UNSEEN;
    ck_assert(!backup_ledger_is_affected(&schedules.of[0], &db1.of[0], &damages[_i].damage));
}
END_TEST

START_TEST(the_nature_belongs_to_one_backup)
{
    take(0, FIRST, 500);
    db2 = db1;
    db2.of[0].nature = BACKUP_UNEXAMINED;
    backup_ledger_merge(&db1, &db2, false, 1);
    backup_ledger_merge(&db2, &db1, false, 1);
    ck_assert(db1.of[0].nature == BACKUP_PHYSICAL && db2.of[0].nature == BACKUP_PHYSICAL);

    ck_assert(assign_due(&db1, 1, FIRST + HOUR));
    backup_ledger_finish(&db1.of[0], 0, FIRST + HOUR);
    backup_ledger_merge(&db1, &db2, false, 1);
    ck_assert_int_eq(db1.of[0].nature, BACKUP_UNEXAMINED);
}
END_TEST

START_TEST(reads_the_file_of_version_0_5)
{
    backup_ledger_parse(&db1, "1 6 2 1003600 1 1 5 1 0 2 1003609 9 1\n7 900\n6 42 0 0\n");
    ck_assert_int_eq(backup_ledger_judge(&db1.of[0], &db2.of[0], &record, 0), BACKUP_GOOD);
    ck_assert_int_eq(db1.of[0].nature, BACKUP_UNEXAMINED);
}
END_TEST

START_TEST(failing_tests_do_not_use_up_the_retention)
{
    struct backup_run test = {.state = BACKUP_FAILED, .exit_status = BACKUP_EXIT_UNRESTORABLE};
    for (test.tested = 1; test.tested <= 2; test.tested++) {
        ck_assert(assign_due(&db1, record.term, FIRST + test.tested));
        backup_ledger_finish(&db1.of[0], 0, FIRST + test.tested);
        judge_first(&db1, &test, false);
        ck_assert_int_eq(db1.of[0].verdict, BACKUP_UNRESTORABLE);
    }
    ck_assert(!assign_due(&db1, record.term, FIRST + 9));
}
END_TEST

START_TEST(reads_the_file_of_version_0_3)
{
    backup_ledger_parse(&db1, "1 6 2 1003600 1 1 5 1 0 2 1003609 9 1\n7 900\n");
    ck_assert_uint_eq(db1.of[0].success_lsn, 900);
    ck_assert_int_eq(backup_ledger_judge(&db1.of[0], &db2.of[0], &record, 0), BACKUP_GOOD);
}
END_TEST

START_TEST(reads_the_file_of_version_0_2)
{
    backup_ledger_parse(&db1, "1 7 2 1003600 1 1 5 1 0 2 1003609 9 1\n");
    ck_assert_int_eq(db1.n, 1);
    ck_assert_uint_eq(db1.of[0].success.finished_at, FIRST + 9);
    ck_assert_uint_eq(db1.of[0].success_timeline, 0);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("backup_ledger");
    TCase *all = suite_case(suite, "all");
    tcase_add_checked_fixture(all, set_up, NULL);
    tcase_add_test(all, a_new_primary_does_not_repeat_a_backup);
    tcase_add_test(all, missed_times_are_made_up_for_once_and_in_turn);
    tcase_add_test(all, an_interrupted_backup_is_tried_five_times);
    tcase_add_test(all, a_failure_is_retried_after_growing_pauses);
    tcase_add_test(all, a_retry_does_not_delay_the_next_regular_run);
    tcase_add_test(all, only_the_primary_assigns);
    tcase_add_test(all, an_old_primary_adds_only_its_success);
    tcase_add_test(all, a_wrong_clock_does_not_stop_later_backups);
    tcase_add_test(all, is_overdue_unless_it_runs_or_succeeds);
    tcase_add_test(all, survives_a_restart_and_a_removed_schedule);
    tcase_add_loop_test(all, a_backup_that_does_not_lead_to_the_present_is_repeated, 0,
                        sizeof backups / sizeof *backups);
    tcase_add_test(all, a_missing_history_file_concerns_only_earlier_backups);
    tcase_add_test(all, an_old_gap_concerns_only_earlier_backups);
    tcase_add_test(all, reads_the_file_of_version_0_6);
    tcase_add_loop_test(all, a_repeat_costs_no_older_backup, 0, sizeof repeats / sizeof *repeats);
    tcase_add_test(all, a_retry_expires_only_if_its_run_would_have);
    tcase_add_loop_test(all, nothing_expires_between_damage_and_the_next_proof, 1, 3);
    tcase_add_test(all, only_the_first_backup_after_a_rebuild_expires_nothing);
    tcase_add_loop_test(all, damage_affects_the_backups_that_need_it, 0, sizeof damages / sizeof *damages);
    tcase_add_test(all, the_nature_belongs_to_one_backup);
    tcase_add_test(all, reads_the_file_of_version_0_5);
    tcase_add_test(all, failing_tests_do_not_use_up_the_retention);
    tcase_add_test(all, reads_the_file_of_version_0_3);
    tcase_add_test(all, reads_the_file_of_version_0_2);
    return suite_run(suite);
}
