/* Both modes of the reader follow the same includes, and only the strict one stops at an error. */
#define _GNU_SOURCE
#include "mesh/io/config/pgconf.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

static void assert_flattened(const char *expected)
{
    char *text = pgconf_flatten(scratch_path("postgresql.conf"));
    ck_assert_str_eq(text, expected);
    free(text);
}

START_TEST(both_modes_follow_includes)
{
    struct pgconf c = {0};
    struct problem err = {0};
    ck_assert_int_eq(mkdir(scratch_path("conf.d"), 0700), 0);
    scratch_text("conf.d/2.conf", "port = 3");
    scratch_text("conf.d/1.conf", "port = 2\n");
    scratch_text("it's.conf", "work_mem = 1MB\n");
    scratch_text("postgresql.conf",
                 "port = 1\nINCLUDE 'it''s.conf'\ninclude_if_exists = none\ninclude_dir = 'conf.d' # last\n");
    assert_flattened("port = 1\nwork_mem = 1MB\nport = 2\nport = 3\n");
    ck_assert_msg(pgconf_read(&c, scratch_path("postgresql.conf"), &err), "%s", err.fact);
    ck_assert_str_eq(pgconf_value(&c, "port", ""), "3");
    ck_assert_str_eq(pgconf_value(&c, "work_mem", ""), "1MB");
    pgconf_close(&c);
}
END_TEST

START_TEST(only_the_strict_mode_stops_at_an_error)
{
    struct pgconf c = {0};
    struct problem err = {0};
    ck_assert_ptr_null(pgconf_flatten(scratch_path("postgresql.conf")));
    ck_assert_int_eq(mkfifo(scratch_path("pipe"), 0600), 0);
    scratch_text("postgresql.conf", "a = 'open\ninclude 'none'\ninclude 'pipe'\n# \xe4\nport = 1\n");
    assert_flattened(
        "a = 'open\n# could not be included: none\n# could not be included: pipe\n# \xe4\nport = 1\n");
    scratch_text("postgresql.conf", "a = 'open\nport = 1\n");
    ck_assert(!pgconf_read(&c, scratch_path("postgresql.conf"), &err) && c.n == 0);
    pgconf_close(&c);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pgconf");
    TCase *tcase = suite_case(suite, "includes");
    tcase_add_checked_fixture(tcase, scratch_open, scratch_close);
    tcase_add_test(tcase, both_modes_follow_includes);
    tcase_add_test(tcase, only_the_strict_mode_stops_at_an_error);
    return suite_run(suite);
}
