/* A time to come as people type it, by the clock of their terminal. */
// LINK: mesh/io/util/local_time.c mesh/io/util/timestamp.c mesh/io/util/clock.c mesh/io/util/text.c mesh/io/util/problem.c
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "mesh/io/util/local_time.h"
#include "tests/unit/support/suite.h"

/* 2026-11-21 21:30:00 UTC, an hour and a half before midnight in Berlin. */
enum { NOW = 1795296600, HOUR = 3600 };

static const struct row {
    const char *name, *typed;
    int64_t in_s; /* -1: refused */
} rows[] = {
    {"later today", "23:00", HOUR / 2},
    {"tomorrow", "02:00", 3 * HOUR + HOUR / 2},
    {"this very minute: tomorrow", "22:30", (int64_t)24 * HOUR},
    {"a day", "2026-11-22 02:00", 3 * HOUR + HOUR / 2},
    {"as in ISO 8601", "2026-11-22T02:00", 3 * HOUR + HOUR / 2},
    {"another zone", "2026-11-22 02:00Z", 4 * HOUR + HOUR / 2},
    {"summer time is another offset", "2027-07-01 00:00+02", 221 * (int64_t)24 * HOUR + HOUR / 2},
    {"over", "2026-11-21 22:00", -1},
    {"too far", "2028-01-01 00:00", -1},
    {"no such day", "2027-02-30 02:00", -1},
    {"no such hour", "25:00", -1},
    {"words", "tonight", -1},
    {"nothing", "", -1},
};

START_TEST(typed)
{
    const struct row *row = &rows[_i];
    struct problem err = {0};
    uint64_t at = 0;
    setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
    tzset();
    EXPECT_INT(local_time_parse(&at, row->typed, NOW, &err), row->in_s >= 0, row);
    if (row->in_s >= 0)
        EXPECT_INT((int64_t)at - NOW, row->in_s, row);
    else
        EXPECT(err.fact[0] != '\0' && err.hint[0] != '\0', row);
}
END_TEST

START_TEST(its_zone_is_named)
{
    char text[LOCAL_TIME_SIZE];
    setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
    tzset();
    ck_assert_str_eq(local_time_print(text, NOW), "2026-11-21 22:30 CET");
}
END_TEST

static Suite *suite(void)
{
    Suite *s = suite_create("local_time");
    TCase *c = tcase_create("typed and read");
    suite_add_tcase(s, c);
    tcase_add_loop_test(c, typed, 0, sizeof rows / sizeof rows[0]);
    tcase_add_test(c, its_zone_is_named);
    return s;
}

int main(void)
{
    return suite_run(suite());
}
