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
    struct problem why = {0};
    scratch_text("pg_controldata", "pg_controldata (PostgreSQL) 18.1");
    ck_assert(pg_install_check_initdb(scratch, &why));
    scratch_text("pg_controldata", "pg_controldata (PostgreSQL) 19beta1");
    ck_assert(!pg_install_check_initdb(scratch, &why));
    ck_assert_ptr_nonnull(strstr(why.hint, "pg_allow_untested"));
    int newest = pg_install_newest();
    if (newest == 0)
        return;
    ck_assert(pg_install_programs(out, "auto", "/nowhere"));
    snprintf(wanted, sizeof wanted, "%d/bin", newest);
    ck_assert_ptr_nonnull(strstr(out, wanted));
}
END_TEST

static void install(const char *folder, const char *version)
{
    char command[512];
    snprintf(command, sizeof command,
             "cd '%s' && mkdir -p %s && cd %s && install /dev/null postgres && "
             "printf '%%8180s pg_controldata (PostgreSQL) %s' '' >pg_controldata",
             scratch, folder, folder, version);
    ck_assert_int_eq(system(command), 0); /* NOLINT(*-command-processor): the test is the only input */
}

static const struct folder_row {
    const char *name, *bin_dir;
    int major;
    const char *found;
} folder_rows[] = {
    {"a minor version is no major one", "15.19/bin", 15, "15.19/bin"},
    {"an older minor version stays", "15.15/bin", 15, "15.15/bin"},
    {"the newest minor of another major", "15.19/bin", 17, "17.10/bin"},
    {"the old programs are gone", "16.4/bin", 17, "17.10/bin"},
    {"another number in the path", "pg15/build-24", 15, "pg15/build-24"},
    {"... and another major", "pg15/build-24", 17, "pg17/build-24"},
    {"a name that says nothing", "current", 17, "current"},
    {"a name that says the wrong thing", "pg15/build-24", 24, NULL},
    {"not installed", "15.19/bin", 18, NULL},
};

START_TEST(folder_of_a_version)
{
    const struct folder_row *row = &folder_rows[_i];
    char out[FILE_PATH_SIZE];
    static const char *const all[][2] = {{"15.19/bin", "15.19"},    {"15.15/bin", "15.15"},
                                         {"17.9/bin", "17.9"},      {"17.10/bin", "17.10"},
                                         {"pg15/build-24", "15.2"}, {"pg15/build-15", "15.1"},
                                         {"pg17/build-24", "17.2"}, {"current", "17.2"}};
    for (size_t i = 0; i < sizeof all / sizeof *all; i++)
        install(all[i][0], all[i][1]);
    EXPECT_INT(pg_install_of(out, scratch_path(row->bin_dir), row->major), row->found != NULL, row);
    if (row->found)
        ck_assert_str_eq(out, scratch_path(row->found));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("installed");
    TCase *all = suite_case(suite, "all");
    tcase_add_checked_fixture(all, scratch_open, scratch_close);
    tcase_add_loop_test(all, version_of_a_directory, 0, ROWS(version_rows));
    tcase_add_test(all, programs);
    tcase_add_loop_test(all, folder_of_a_version, 0, ROWS(folder_rows));
    return suite_run(suite);
}
