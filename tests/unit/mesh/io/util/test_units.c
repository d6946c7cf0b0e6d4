/* Spans of time and sizes: each way to write one means the same. */
#include "mesh/io/util/units.h"
#include "tests/unit/support/draw.h"
#include "tests/unit/support/suite.h"

#include <ctype.h>

static const struct row {
    const char *name;
    bool time;
    long long bare, value;
} rows[] = {
    {"600ms", true, 0, 600},
    {"10 s", true, 0, 10000},
    {"1.5min", true, 0, 90000},
    {"1m", true, 0, 60000},
    {"1h", true, 0, 3600000},
    {"30 days", true, 0, 30LL * QUANTITY_D},
    {"2 weeks", true, 0, 14LL * QUANTITY_D},
    {"10S", true, 0, 10000},
    {" 5 Minutes ", true, 0, 300000},
    {"10\u00a0s", true, 0, 10000},
    {"0", true, 0, 0},
    {"60", true, 0, -1},
    {"60", true, QUANTITY_S, 60000},
    {"0.5", true, QUANTITY_S, 500},
    {".5", true, QUANTITY_S, 500},
    {"+5", true, QUANTITY_S, 5000},
    {"365", true, QUANTITY_D, 365LL * QUANTITY_D},
    {"1.000", true, QUANTITY_D, -1},
    {"64.000", false, 1024, -1},
    {"1M", true, 0, -1}, /* a month to some, a minute to others */
    {"1 M ", true, 0, -1},
    {"2kB", true, 1, -1},
    {"5parsec", true, 0, -1},
    {"5 s 3", true, 0, -1},
    {"1,5 s", true, 0, -1},
    {"0x10", true, QUANTITY_S, -1},
    {"-1", true, QUANTITY_S, -1},
    {"ten", true, QUANTITY_S, -1},
    {"infinity", true, QUANTITY_S, -1},
    {"nan", true, QUANTITY_S, -1},
    {"", true, QUANTITY_S, -1},
    {".", true, QUANTITY_S, -1},
    {"+", true, QUANTITY_S, -1},
    {"1048576", false, 1, 1048576},
    {"10MB", false, 1, 10485760},
    {"10 mb", false, 1, 10485760},
    {"16M", false, 1024, 16777216},
    {"2KiB", false, 1, 2048},
    {"1.5MB", false, 1, 1572864},
    {"2.GB", false, 1, 2147483648},
    {"16384", false, 1024, 16777216},
    {"1.5.5MB", false, 1, -1},
    {"5s", false, 1, -1},
    {"99999999999999999999", false, 1, -1},
    {"1125899906842624TB", false, 1, -1},
};

START_TEST(quantities)
{
    const struct row *row = &rows[_i];
    EXPECT_INT(row->time ? units_ms(row->name, row->bare) : units_bytes(row->name, row->bare), row->value,
               row);
}
END_TEST

static const struct unit {
    const char *names[4];
    long long factor;
    bool time;
} units[] = {
    {{"ms", "msec", "millisecond", "milliseconds"}, 1, true},
    {{"s", "sec", "secs", "seconds"}, QUANTITY_S, true},
    {{"min", "m", "minute", "minutes"}, QUANTITY_MIN, true},
    {{"h", "hour", "hours", "h"}, QUANTITY_H, true},
    {{"d", "day", "days", "d"}, QUANTITY_D, true},
    {{"kB", "KB", "k", "KiB"}, 1 << 10, false},
    {{"MB", "mb", "M", "MiB"}, 1 << 20, false},
    {{"GB", "gb", "G", "GiB"}, 1 << 30, false},
};

/* A number and its unit, with blanks, capital letters and decimals as people add them. */
START_TEST(spellings)
{
    static const char *const blanks[] = {"", " ", "  ", "\t", "\u00a0"};
    for (uint64_t seed = 0; seed < 5000; seed++) {
        struct draw d = {.state = seed};
        const struct unit *u = &units[draw_below(&d, ROWS(units))];
        long long n = (long long)draw_below(&d, 10000);
        char unit[16], text[64];
        snprintf(unit, sizeof unit, "%s", u->names[draw_below(&d, 4)]);
        for (char *c = unit; *c; c++)
            if (strlen(unit) > 1 && draw_below(&d, 3) == 0)
                *c = (char)toupper((unsigned char)*c);
        snprintf(text, sizeof text, "%s%lld%s%s%s%s", blanks[draw_below(&d, 5)], n,
                 draw_below(&d, 2) ? ".0" : "", blanks[draw_below(&d, 5)], unit, blanks[draw_below(&d, 5)]);
        long long got = u->time ? units_ms(text, 0) : units_bytes(text, 0);
        ck_assert_msg(got == n * u->factor, "seed %llu: \"%s\" is %lld, expected %lld",
                      (unsigned long long)seed, text, got, n * u->factor);
    }
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("quantity");
    TCase *tcase = suite_case(suite, "quantity");
    tcase_add_loop_test(tcase, quantities, 0, ROWS(rows));
    tcase_add_test(tcase, spellings);
    return suite_run(suite);
}
