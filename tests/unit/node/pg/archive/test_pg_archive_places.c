/* When every destination of an archive_command has a refused file.  In the rows, %s is the test's directory. */
// LINK: node/pg/archive/pg_archive_places.c
#define _GNU_SOURCE
#include "mesh/io/system/run.h"
#include "node/pg/archive/pg_archive_places.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#define FIRST "test ! -f %s/a/%f && cp %p %s/a/%f"

static const struct row {
    const char *name, *command;
    const char *second; /* the refused file's contents in the second destination, or NULL */
    bool have;
    const char *lacking;
} rows[] = {
    {"one destination", FIRST, NULL, true, ""},
    {"a script", "push %p %f", NULL, true, ""},
    {"uses that make no copy", "if [ -s %p ]; then " FIRST " && /usr/bin/cmp %p %s/a/%f; fi", NULL, true, ""},
    {"both have it", FIRST " && cp %p %s/b/%f.tmp && mv %s/b/%f.tmp '%s/b/%f'", "old", true, ""},
    {"a directory", FIRST " && cp %p %s/b", "old", true, ""},
    {"the second lacks it", FIRST " && cp %p %s/b/%f", NULL, false, "refused"},
    {"the second has a part", FIRST " && cp %p %s/b/%f", "o", false, "refused"},
    {"a copy of the copy", FIRST " && cp %s/a/%f %s/b/%f", NULL, false, "refused"},
    {"another host", FIRST " && scp %p offsite:%s/b/%f", "old", false, ""},
};

START_TEST(needs_a_copy_in_each_destination)
{
    const struct row *row = &rows[_i];
    const char *directory = scratch;
    char command[1024], lacking[FILE_PATH_SIZE];

    ck_assert(mkdir(scratch_path("pg_wal"), 0700) == 0 && mkdir(scratch_path("a"), 0700) == 0 &&
              mkdir(scratch_path("b"), 0700) == 0);
    scratch_text("pg_wal/accepted", "new");
    scratch_text("a/accepted", "new");
    scratch_text("b/accepted", "new");
    scratch_text("pg_wal/refused", "old");
    scratch_text("a/refused", "old");
    if (row->second)
        scratch_text("b/refused", row->second);

    ck_assert(run_expand_command(command, sizeof command, row->command, "s", &directory));
    EXPECT_INT(pg_archive_places_have(command, scratch, "accepted", "refused", lacking), row->have, row);
    EXPECT(strcmp(basename(lacking), row->lacking) == 0, row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("archive places");
    TCase *all = suite_case(suite, "all");

    tcase_add_checked_fixture(all, scratch_open, scratch_close);
    tcase_add_loop_test(all, needs_a_copy_in_each_destination, 0, ROWS(rows));
    return suite_run(suite);
}
