/* Where PostgreSQL's programs are, by the version of the data directory. */
#define _GNU_SOURCE
#include "mesh/io/system/pg_install.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

static const struct version_row {
    const char *name, *text;
    int major;
} version_rows[] = {{"15", "15\n", 15},
                    {"without a line end", "17", 17},
                    {"before 10", "9.6\n", 9},
                    {"empty", "", 0},
                    {"rubbish", "x\n", 0}};

START_TEST(version_of_a_directory)
{
    const struct version_row *row = &version_rows[_i];
    scratch_text("PG_VERSION", row->text);
    EXPECT_INT(pg_install_version_of(scratch), row->major, row);
}
END_TEST

START_TEST(programs)
{
    char out[FILE_PATH_SIZE], wanted[64];
    ck_assert(!pg_install_programs(out, scratch, "/nowhere"));
    ck_assert_str_eq(out, scratch); /* what is set is never replaced */
    scratch_write("postgres", "#!\n", 3, 0755);
    ck_assert(pg_install_programs(out, scratch, "/nowhere"));
    scratch_text("PG_VERSION", "39\n");
    ck_assert(!pg_install_programs(out, "auto", scratch) || strcmp(out, "/usr/bin") == 0);
    int newest = pg_install_newest();
    if (newest == 0)
        return;
    ck_assert(pg_install_programs(out, "auto", "/nowhere"));
    snprintf(wanted, sizeof wanted, "%d/bin", newest);
    ck_assert_ptr_nonnull(strstr(out, wanted));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("installed");
    TCase *all = suite_case(suite, "all");
    tcase_add_checked_fixture(all, scratch_open, scratch_close);
    tcase_add_loop_test(all, version_of_a_directory, 0, ROWS(version_rows));
    tcase_add_test(all, programs);
    return suite_run(suite);
}
