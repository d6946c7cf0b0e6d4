/* A moment as people type it. */
#include <string.h>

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
    {"2026-11-21 19:04:00.123 CET", "2026-11-21 18:04:00.123000+00", NULL},
    {"2026-11-21 13:04:00 EST", "2026-11-21 18:04:00.000000+00", NULL},
    {"2026-11-21 19:04:00 Europe/Berlin", "2026-11-21 18:04:00.000000+00", NULL},
    {"2026-07-21 20:04 Europe/Berlin", "2026-07-21 18:04:00.000000+00", NULL},
    {"2026-11-21 15:04 America/Argentina/Buenos_Aires", "2026-11-21 18:04:00.000000+00", NULL},
    {"2026-11-21T18:04:00,123456789+00:00", "2026-11-21 18:04:00.123456+00", NULL},
    {"2026-11-21 18:04:00 +0000 UTC", "2026-11-21 18:04:00.000000+00", NULL},
    {"2026-11-22 02:04:00 +0800 CST", "2026-11-21 18:04:00.000000+00", NULL},
    {"2026-11-21 21:04:00 +0300 +03", "2026-11-21 18:04:00.000000+00", NULL},
    {"2026-11-21 15:04:00 -03", "2026-11-21 18:04:00.000000+00", NULL},
    {"Sat Nov 21 18:04:00 UTC 2026", "2026-11-21 18:04:00.000000+00", NULL},
    {"Sat Nov 21 06:04:00 PM UTC 2026", "2026-11-21 18:04:00.000000+00", NULL},
    {"Sat 21 Nov 2026 07:04:00 PM CET", "2026-11-21 18:04:00.000000+00", NULL},
    {"Sun Nov 22 12:04:00 AM +06 2026", "2026-11-21 18:04:00.000000+00", NULL},
    {"Sat, 21 Nov 2026 19:04:00 +0100", "2026-11-21 18:04:00.000000+00", NULL},
    {"Sat 2026-11-21 18:04:00 UTC", "2026-11-21 18:04:00.000000+00", NULL},
    {"Sun Nov  1 18:04:00 UTC 2026", "2026-11-01 18:04:00.000000+00", NULL},
    {"  2026-11-21  18:04:00+00 \n", "2026-11-21 18:04:00.000000+00", NULL},
    {"'2026-11-21 18:04:00+00'", "2026-11-21 18:04:00.000000+00", NULL},
    {"\u201c2026-11-21\u00a018:04 UTC\u201d", "2026-11-21 18:04:00.000000+00", NULL},
    {"2026-11-21 8:04:00-10", "2026-11-21 18:04:00.000000+00", NULL},
    {"2026-11-21 19:04:00+1", "2026-11-21 18:04:00.000000+00", NULL},
    {"2026-10-25 02:30 +01 Europe/Berlin", "2026-10-25 01:30:00.000000+00", NULL},
    {"2026-11-21 18:04:00", NULL, "has no time zone"},
    {"2026-11-21 18:04:00 ", NULL, "has no time zone"},
    {"2026-11-21", NULL, "has no time of day"},
    {"2026-02-30 18:04:00+00", NULL, "has a date that does not exist"},
    {"2026-13-01 18:04:00+00", NULL, "has a date that does not exist"},
    {"1969-01-01 18:04Z", NULL, "is before 1970"},
    {"2026-11-21 25:04:00+00", NULL, "has a time of day that does not exist"},
    {"2026-11-21 18:04 PM UTC", NULL, "has a time of day that does not exist"},
    {"Fri Nov 21 18:04:00 UTC 2026", NULL, "has the wrong day of the week for its date"},
    {"2026-11-21 18:04:00+01:", NULL, "has an invalid offset from UTC: +01:"},
    {"2026-11-21 18:04:00+530", NULL, "has an invalid offset from UTC: +530"},
    {"2026-11-21 18:04:00+16", NULL, "has an invalid offset from UTC: +16"},
    {"2026-11-21 18:04 CST", NULL, "is ambiguous, because its zone can mean any of -06,-05,+08"},
    {"2026-11-21 18:04 IST", NULL, "is ambiguous, because its zone can mean any of +05:30,+02,+01"},
    {"2026-11-21 18:04 UTC+1", NULL, "is ambiguous, because programs disagree on the sign in UTC+1"},
    {"2026-10-25 02:30 Europe/Berlin", NULL,
     "is ambiguous, because the clocks showed it twice in Europe/Berlin"},
    {"2026-03-29 02:30 Europe/Berlin", NULL,
     "does not exist, because the clocks skipped it in Europe/Berlin"},
    {"2026-11-21 18:04 Europe/Bonn", NULL, "has an unknown time zone: Europe/Bonn"},
    {"2026-11-21 18:04 XYZ", NULL, "has an unknown time zone: XYZ"},
    {"2026-11-21 18:04 +02 CET", NULL, "has an offset that contradicts +01"},
    {"2026-11-21 18:04.5+00", NULL, "is not a valid time"},
    {"2026-11-21 18:04:00+01'; x", NULL, "is not a valid time"},
    {"11/12/2026 18:04 UTC", NULL, "is not a valid time"},
    {"21-11-2026 18:04 UTC", NULL, "is not a valid time"},
    {"Nov 21 18:04:00 UTC", NULL, "is not a valid time"},
    {"2026-11-21 18:04 19:04 UTC", NULL, "is not a valid time"},
    {"2026-11-21 18:04 CET UTC", NULL, "is not a valid time"},
    {"2026-11-21 오후 6:04:00 KST", NULL, "is not a valid time"},
    {"2026-11-21 下午6:04:00 +08", NULL, "is not a valid time"},
    {"2026-11-21 06:04:00 μμ EET", NULL, "is not a valid time"},
    {"2026-11-21 １6:04 UTC", NULL, "is not a valid time"},
    {"2026-11-21 6:04\u202fPM UTC", "2026-11-21 18:04:00.000000+00", NULL},
    {"now", NULL, "is not a valid time"},
    {"", NULL, "is not a valid time"},
};

START_TEST(moments)
{
    struct problem err = {0};
    char printed[MOMENT_TEXT_SIZE];
    int64_t at = 0;
    bool good = timestamp_parse_typed(&at, rows[_i].name, &err);
    EXPECT_INT(good, rows[_i].refused == NULL, &rows[_i]);
    if (good)
        EXPECT_TEXT(timestamp_print(printed, at), rows[_i].printed, &rows[_i]);
    else
        EXPECT_TEXT(strrchr(err.fact, '"') + 2, rows[_i].refused, &rows[_i]);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("moment");
    tcase_add_loop_test(suite_case(suite, "moments"), moments, 0, ROWS(rows));
    return suite_run(suite);
}
