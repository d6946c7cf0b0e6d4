/* When a schedule is due, and what its parameter may contain. */
#include "mesh/io/backup/backup_schedule.h"
#include "mesh/io/util/timestamp.h"
#include "tests/unit/support/suite.h"

#include <string.h>

static uint64_t parse_time(const char *text)
{
    int64_t us = 0;
    ck_assert(timestamp_parse(&us, text, NULL));
    return (uint64_t)(us / 1000000);
}

/* 2026-11-21 is a Saturday. */
static const struct {
    const char *name, *next;
} times[] = {
    {"* * * * *", "2026-11-21 18:05Z"},       {"4 18 * * *", "2026-11-22 18:04Z"},
    {"*/20 * * * *", "2026-11-21 18:20Z"},    {"0 2 * * sun", "2026-11-22 02:00Z"},
    {"0 2 * * 7", "2026-11-22 02:00Z"},       {"0 2 * * Mon-Sat", "2026-11-23 02:00Z"},
    {"0 2 * * sat-sun", "2026-11-22 02:00Z"}, {" 0  1,19-23/2 * * * ", "2026-11-21 19:00Z"},
    {"0 0 1 * tue", "2026-11-24 00:00Z"},     {"0 0 1 jan *", "2027-01-01 00:00Z"},
    {"0 0 29 2 *", "2028-02-29 00:00Z"},
};

START_TEST(finds_the_next_time)
{
    struct cron cron;
    EXPECT(cron_parse(&cron, times[_i].name, NULL), &times[_i]);
    EXPECT_INT(cron_find_next(&cron, parse_time("2026-11-21 18:04Z")), parse_time(times[_i].next),
               &times[_i]);
}
END_TEST

static const struct {
    const char *name, *error;
} mistakes[] = {
    {"", "five fields"},
    {"0 2 * *", "five fields"},
    {"0 2 * * * *", "five fields"},
    {"60 * * * *", "invalid minute"},
    {"02:00", "invalid minute"},
    {"*/0 * * * *", "invalid minute"},
    {"1, * * * *", "invalid minute"},
    {"0 5-2 * * *", "invalid hour"},
    {"0 0 0 * *", "invalid day of month"},
    {"0 0 * * sunday", "invalid day of week"},
    {"0 0 30 feb *", "never matches"},
};

START_TEST(explains_a_mistake)
{
    struct cron cron;
    struct problem why = {0};
    EXPECT(!cron_parse(&cron, mistakes[_i].name, &why), &mistakes[_i]);
    EXPECT(strstr(why.fact, mistakes[_i].error) != NULL, &mistakes[_i]);
}
END_TEST

START_TEST(is_stored_as_a_parameter_that_runs_a_program)
{
    struct backup_schedule typed = {.on_standby = true, .now = true, .since = 1000}, read;
    struct config_parameter p;
    ck_assert(backup_schedule_set_name(&typed, "full", NULL));
    ck_assert(backup_schedule_set_times(&typed, true, "6h", NULL));
    ck_assert(backup_schedule_set_command(&typed, "a 'b';on=primary;run=c", NULL));
    ck_assert(backup_schedule_write(&typed, &p, NULL));
    ck_assert(parameter_runs_program(p.name) && parameter_barred(p.name) == NULL);
    ck_assert(backup_schedule_read(&read, &p) && read.valid && read.on_standby);
    ck_assert_str_eq(read.command, typed.command);
    ck_assert_uint_eq(backup_schedule_find_next(&read, 0), 1000);
    ck_assert_uint_eq(backup_schedule_find_next(&read, 1003), 1000 + 6 * 3600);
}
END_TEST

START_TEST(only_such_a_parameter_is_a_schedule)
{
    struct backup_schedule s;
    struct config_parameter p = {"pgmesh.backup_full_commands", "every=1h;on=primary;since=1;now=1;run=true"};
    ck_assert(!backup_schedule_read(&s, &p));
    p = (struct config_parameter){"pgmesh.backup_full_command", "true"};
    ck_assert(backup_schedule_read(&s, &p) && !s.valid);
    ck_assert_uint_eq(backup_schedule_find_next(&s, 0), 0);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("backup_schedule");
    TCase *all = suite_case(suite, "all");
    tcase_add_loop_test(all, finds_the_next_time, 0, ROWS(times));
    tcase_add_loop_test(all, explains_a_mistake, 0, ROWS(mistakes));
    tcase_add_test(all, is_stored_as_a_parameter_that_runs_a_program);
    tcase_add_test(all, only_such_a_parameter_is_a_schedule);
    return suite_run(suite);
}
