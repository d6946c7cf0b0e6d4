/* A moment as people type it. */
#include "mesh/io/util/timestamp.h"
#include "tests/unit/support/suite.h"

static const struct {
    const char *name, *printed, *refused;
} rows[] = {
    {"2026-11-21 18:04:00+00", "2026-11-21 18:04:00.000000+00", NULL},
    {"2026-11-21T18:04:00Z", "2026-11-21 18:04:00.000000+00", NULL},
    {"2026-11-21 18:04 UTC", "2026-11-21 18:04:00.000000+00", NULL},
    {"2026-11-21 18:04 utc", "2026-11-21 18:04:00.000000+00", NULL},
    {"2026-11-21 18:04 GMT", "2026-11-21 18:04:00.000000+00", NULL},
    {"2026-11-21 18:04:07.25+01", "2026-11-21 17:04:07.250000+00", NULL},
    {"2026-11-21 18:04:07.1234567 -0330", "2026-11-21 21:34:07.123456+00", NULL},
    {"2026-03-01 00:10+05:30", "2026-02-28 18:40:00.000000+00", NULL},
    {"2026-11-21 18:04:00", NULL, "\"2026-11-21 18:04:00\" has no time zone"},
    {"2026-11-21 18:04:00 ", NULL, "\"2026-11-21 18:04:00 \" has no time zone"},
    {"2026-11-21", NULL, "\"2026-11-21\" is not a valid time"},
    {"2026-02-30 18:04:00+00", NULL, "\"2026-02-30 18:04:00+00\" is not a valid time"},
    {"2026-11-21 18:04.5+00", NULL, "\"2026-11-21 18:04.5+00\" is not a valid time"},
    {"2026-13-01 18:04:00+00", NULL, "\"2026-13-01 18:04:00+00\" is not a valid time"},
    {"2026-11-21 25:04:00+00", NULL, "\"2026-11-21 25:04:00+00\" is not a valid time"},
    {"2026-11-21 18:04:00+0", NULL, "\"2026-11-21 18:04:00+0\" is not a valid time"},
    {"2026-11-21 18:04:00+01:", NULL, "\"2026-11-21 18:04:00+01:\" is not a valid time"},
    {"2026-11-21 18:04:00+01'; x", NULL, "\"2026-11-21 18:04:00+01'; x\" is not a valid time"},
    {"2026-11-21 18:04:00 CET", NULL, "\"2026-11-21 18:04:00 CET\" is not a valid time"},
    {"now", NULL, "\"now\" is not a valid time"},
    {"", NULL, "\"\" is not a valid time"},
};

START_TEST(moments)
{
    struct problem err = {0};
    char printed[MOMENT_TEXT_SIZE];
    int64_t at = 0;
    bool good = timestamp_parse(&at, rows[_i].name, &err);
    EXPECT_INT(good, rows[_i].refused == NULL, &rows[_i]);
    if (good)
        EXPECT_TEXT(timestamp_print(printed, at), rows[_i].printed, &rows[_i]);
    else
        EXPECT_TEXT(err.fact, rows[_i].refused, &rows[_i]);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("moment");
    tcase_add_loop_test(suite_case(suite, "moments"), moments, 0, ROWS(rows));
    return suite_run(suite);
}
