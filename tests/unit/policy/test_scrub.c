/* When a server scrubs, and whose turn it is. */
#include "policy/scrub.h"
#include "tests/unit/support/suite.h"

enum { DAY = 86400, WEEK = 7 * DAY };

static const struct row {
    const char *name;
    struct scrub_facts facts; /* every, uptime, age, has_checksums, has_turn, is_wanted, is_held */
    enum scrub_state state;
} rows[] = {
    {"off", {0, DAY, WEEK, true, true, true, false}, SCRUB_OFF},
    {"off, without checksums", {0, DAY, WEEK, false, true, true, false}, SCRUB_OFF},
    {"without checksums", {WEEK, DAY, WEEK, false, true, true, false}, SCRUB_NO_CHECKSUMS},
    {"not due", {WEEK, DAY, WEEK - 1, true, true, false, false}, SCRUB_IDLE},
    {"a restart makes none due", {WEEK, 0, DAY, true, true, false, true}, SCRUB_IDLE},
    {"due", {WEEK, DAY, WEEK, true, true, false, false}, SCRUB_RUNNING},
    {"due, in another's turn", {WEEK, DAY, WEEK, true, false, false, false}, SCRUB_WAITING},
    {"due, during a backup", {WEEK, DAY, WEEK, true, true, false, true}, SCRUB_PAUSED},
    {"due, just after a start", {WEEK, 59, WEEK, true, true, false, false}, SCRUB_PAUSED},
    {"a short interval shortens that wait", {1, 1, 1, true, true, false, false}, SCRUB_RUNNING},
    {"a query found damage", {WEEK, DAY, 60, true, true, true, false}, SCRUB_RUNNING},
    {"again, just after a scrub", {WEEK, DAY, 59, true, true, true, false}, SCRUB_IDLE},
    {"the clock was set back", {WEEK, -DAY, -DAY, true, true, false, false}, SCRUB_RUNNING},
};

START_TEST(decides)
{
    const struct row *r = &rows[_i];
    EXPECT_INT(scrub_decide(&r->facts), r->state, r);
}
END_TEST

START_TEST(exactly_one_of_two_has_the_turn)
{
    for (unsigned a = SCRUB_WAITING; a <= SCRUB_RUNNING; a++) {
        for (unsigned b = 0; b <= SCRUB_RUNNING; b++)
            ck_assert(scrub_yields(a, 1, b, 2) != scrub_yields(b, 2, a, 1));
        ck_assert(!scrub_yields(a, 2, SCRUB_PAUSED, 1));
    }
    ck_assert(!scrub_yields(SCRUB_RUNNING, 2, SCRUB_WAITING, 1));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("scrub");
    TCase *t = suite_case(suite, "scrub");
    tcase_add_loop_test(t, decides, 0, ROWS(rows));
    tcase_add_test(t, exactly_one_of_two_has_the_turn);
    return suite_run(suite);
}
