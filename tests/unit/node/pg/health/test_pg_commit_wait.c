/* Commits wait when one and the same transaction has waited for long, not when somebody always does. */
// LINK: node/pg/health/pg_commit_wait.c
#include "node/pg/health/pg_commit_wait.h"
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
    bool waits = false;
    instant now = {.boot_ns = 1000000000, .raw_ns = 1000000000};
    for (int i = 0; i < ROWS(row->oldest); i++, now = instant_add(now, span_ms(400)))
        waits = pg_commit_wait_is_long(&c, row->oldest[i], now, 1000);
    EXPECT_INT(waits, row->waits, row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_commits");
    TCase *tcase = suite_case(suite, "pg_commits");
    tcase_add_loop_test(tcase, the_same_one_has_waited, 0, ROWS(looks));
    return suite_run(suite);
}
