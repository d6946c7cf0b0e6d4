/* Commits wait when one and the same transaction has waited for long, not when somebody always does. */
// LINK: node/pg/plan/pg_commit_wait.c
#include "node/pg/plan/pg_commit_wait.h"
#include "tests/unit/support/suite.h"

static const struct look_row {
    const char *name, *oldest[4]; /* seen every 400 ms, with a limit of a second */
    bool waits;
} looks[] = {
    {"nobody", {"", "", "", ""}, false},
    {"another one each time", {"1/10", "2/11", "3/12", "4/13"}, false},
    {"the same session, committing again and again", {"1/10", "1/11", "1/12", "1/13"}, false},
    {"the same one for 1.2 s", {"1/10", "1/10", "1/10", "1/10"}, true},
    {"for 0.8 s", {"", "1/10", "1/10", "1/10"}, false},
    {"confirmed at last", {"1/10", "1/10", "1/10", ""}, false},
    {"twice, with a pause", {"1/10", "1/10", "", "1/10"}, false},
};

START_TEST(the_same_one_has_waited)
{
    const struct look_row *row = &looks[_i];
    struct pg_commits c = {0};
    instant now = {.boot_ns = 1000000000, .raw_ns = 1000000000};
    for (int i = 0; i < ROWS(row->oldest); i++, now = instant_add(now, span_ms(400)))
        pg_commit_wait_note(&c, row->oldest[i], 100, now);
    EXPECT_INT(c.waited_ms > 1000, row->waits, row);
}
END_TEST

/* While the primary's host is paused no standby could confirm anything. */
START_TEST(a_pause_of_the_primary_is_not_held_against_a_standby)
{
    struct pg_commits c = {0};
    instant now = {.boot_ns = 1000000000, .raw_ns = 1000000000};
    pg_commit_wait_note(&c, "1/10", 100, now);
    pg_commit_wait_note(&c, "1/10", 200, instant_add(now, span_ms(60000)));
    ck_assert_uint_le(c.waited_ms, 1000);
    ck_assert_uint_eq(c.lsn, 100);
}
END_TEST

START_TEST(a_freeze_or_a_stall_of_the_primary_is_excused)
{
    static const struct {
        uint32_t epoch;
        bool silent;
        uint32_t waited_ms;
    } steps[] = {{0, false, 0},   {0, false, 400}, {0, true, 400}, {0, true, 400},
                 {0, false, 800}, {2, false, 0},   {2, false, 400}};
    struct pg_commits c = {0};
    instant now = {.boot_ns = 1000000000, .raw_ns = 1000000000};
    for (int i = 0; i < ROWS(steps); i++, now = instant_add(now, span_ms(400))) {
        pg_commit_wait_excuse(&c, steps[i].epoch, steps[i].silent, now);
        pg_commit_wait_note(&c, "1/10", 100, now);
        ck_assert_uint_eq(c.waited_ms, steps[i].waited_ms);
    }
}
END_TEST

START_TEST(only_a_standby_that_flushes_nothing_is_waited_for)
{
    static const struct {
        lsn_t primary, standby;
        uint32_t epoch, waited_ms;
    } steps[] = {{10, 10, 0, 0},   {10, 10, 0, 0},  {90, 10, 0, 0}, {90, 20, 0, 0},  {90, 30, 0, 0},
                 {90, 30, 0, 100}, {95, 0, 0, 200}, {95, 0, 2, 0},  {95, 0, 2, 100}, {95, 95, 2, 0}};
    struct pg_flush_wait w = {0};
    instant now = {.boot_ns = 1000000000, .raw_ns = 1000000000};
    for (int i = 0; i < ROWS(steps); i++, now = instant_add(now, span_ms(100)))
        ck_assert_uint_eq(
            pg_commit_wait_for_flush(&w, steps[i].primary, steps[i].standby, steps[i].epoch, now),
            steps[i].waited_ms);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_commits");
    TCase *tcase = suite_case(suite, "pg_commits");
    tcase_add_loop_test(tcase, the_same_one_has_waited, 0, ROWS(looks));
    tcase_add_test(tcase, a_pause_of_the_primary_is_not_held_against_a_standby);
    tcase_add_test(tcase, a_freeze_or_a_stall_of_the_primary_is_excused);
    tcase_add_test(tcase, only_a_standby_that_flushes_nothing_is_waited_for);
    return suite_run(suite);
}
