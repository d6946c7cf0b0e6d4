/* Which folder an archive_command could not write to, out of what it really says. */
// LINK: node/pg/archive/pg_sandbox.c
#define _GNU_SOURCE
#include "node/pg/archive/pg_sandbox.h"
#include "node/pg/server/pg_log.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#include <string.h>

/* Not called here. */
void pg_log_read_newest(struct hand *h, bool collected, char text[static PG_LOG_NEWEST])
{
    (void)h, (void)collected;
    text[0] = '\0';
}

/* A sandbox in which these are there, and may not be written to. */
static bool is_read_only(const char *folder)
{
    return strcmp(folder, "/usr/lib") == 0 || strcmp(folder, "/usr") == 0;
}

static const struct {
    const char *name, *log, *folder; /* "": none */
} rows[] = {
    {"nothing was written", "", ""},
    {"cp", "cp: cannot create regular file '/usr/lib/000000010000000000000001': Read-only file system\n",
     "/usr/lib"},
    {"cp, in German",
     "cp: reguläre Datei '/usr/lib/0001' kann nicht angelegt werden: Das Dateisystem ist nur lesbar\n",
     "/usr/lib"},
    {"pgBackRest, which makes folders",
     "ERROR: [047]: unable to create path '/usr/pgm/archive/orders/15-1': [30] Read-only file system\n",
     "/usr"},
    {"in double quotes", "rsync: mkstemp \"/usr/lib/.0001.aXb\" failed: Read-only file system (30)",
     "/usr/lib"},
    {"the last one counts",
     "cp: '/usr/lib/1': no\n2026-12-23 LOG:  done\ncp: '/usr/pgm/1': no\n2026-12-23 LOG:  done\n", "/usr"},
    {"a folder that can be written", "cp: cannot create regular file '/tmp/1': No space left on device\n",
     ""},
    {"no path", "sh: 1: it's not found: 'relative/path', \"\", '/'\n", ""},
    {"a quote that nobody closes", "cp: cannot stat '/usr/lib/0001\n", ""},
    {"the end of a line that was cut", "/usr/lib/1' failed\ncp: 'x'\n", ""},
};

START_TEST(finds_the_folder)
{
    char folder[FILE_PATH_SIZE] = "";
    bool found = pg_sandbox_find(rows[_i].log, is_read_only, folder);
    EXPECT_INT(found, rows[_i].folder[0] != '\0', &rows[_i]);
    EXPECT_TEXT(found ? folder : "", rows[_i].folder, &rows[_i]);
}
END_TEST

START_TEST(takes_no_path_that_is_too_long)
{
    static char log[2 * FILE_PATH_SIZE];
    char folder[FILE_PATH_SIZE];
    snprintf(log, sizeof log, "'/usr/lib/%0*d'", FILE_PATH_SIZE, 0);
    ck_assert(!pg_sandbox_find(log, is_read_only, folder));
}
END_TEST

static bool is_below_scratch(const char *folder)
{
    return strncmp(folder, scratch, strlen(scratch)) == 0 && folder[strlen(scratch)] == '/';
}

START_TEST(names_the_top_of_a_repository)
{
    static const char *const levels[] = {"repo", "repo/archive", "repo/archive/main"};
    char log[FILE_PATH_SIZE], folder[FILE_PATH_SIZE];
    scratch_open();
    for (int i = 0; i < ROWS(levels); i++) {
        ck_assert_int_eq(mkdir(scratch_path(levels[i]), 0750), 0);
        ck_assert(geteuid() != 0 || chown(scratch_path(levels[i]), 1, 1) == 0);
    }
    snprintf(log, sizeof log, "unable to open '%s': Read-only file system",
             scratch_path("repo/archive/main/1"));
    ck_assert(pg_sandbox_find(log, is_below_scratch, folder));
    ck_assert_str_eq(folder, scratch_path("repo"));
    scratch_close();
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_sandbox");
    TCase *find = suite_case(suite, "find");
    tcase_add_loop_test(find, finds_the_folder, 0, ROWS(rows));
    tcase_add_test(find, takes_no_path_that_is_too_long);
    tcase_add_test(find, names_the_top_of_a_repository);
    return suite_run(suite);
}
