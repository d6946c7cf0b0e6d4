/* Why pg_upgrade failed, from what it prints and logs. */
// LINK: tests/unit/support/hand_path.c node/pg/upgrade/pg_upgrade_logs.c
#define _GNU_SOURCE
#include "node/pg/upgrade/pg_upgrade_logs.h"

#include "node/pg/server/pg_process.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

bool pg_process_remove_tree(const char *path)
{
    ck_abort_msg("explaining a failure removes \"%s\"", path);
    return false;
}

#define BEGINNING \
    "Performing Consistency Checks\n-----------------------------\n" \
    "Checking cluster versions                                     ok\n"
#define CONSULT \
    "\n*failure*\n\nConsult the last few lines of \"@\" for\nthe probable cause of the failure.\nFailure, exiting\n"

/* The @ in `output` stands for the path of `log`, which is followed by a statement of 100 kB. */
static const struct row {
    const char *name, *output, *log, *fact, *detail;
} rows[] = {
    {"a limit, without the word fatal",
     BEGINNING "Checking for new cluster configuration for subscriptions      \n"
               "\"max_active_replication_origins\" (10) must be greater than or equal to the number of "
               "subscriptions (11) on the old cluster\nFailure, exiting\n",
     "",
     "pg_upgrade reports a problem: \"max_active_replication_origins\" (10) must be greater than or equal to the number "
     "of subscriptions (11) on the old cluster",
     ""},
    {"a check that lists objects",
     BEGINNING "Checking for valid logical replication slots                  fatal\n\n"
               "Your installation contains logical replication slots that cannot be\nupgraded.  A list is in "
               "the file:\n    @\nFailure, exiting\n",
     "The slot \"cdc\" has not consumed the WAL yet\n",
     "pg_upgrade reports a problem: Your installation contains logical replication slots that cannot be upgraded",
     "The slot \"cdc\" has not consumed the WAL yet"},
    {"a dump with a long statement", BEGINNING "Creating dump of database schemas      " CONSULT,
     "pg_dump: error: query failed: ERROR:  out of shared memory\npg_dump: detail: Query was: LOCK TABLE",
     "pg_upgrade failed: out of shared memory", ""},
    {"a restore of a function that mentions an error", BEGINNING "Restoring database schemas      " CONSULT,
     "pg_restore: from TOC entry 217; 1259 16385 FUNCTION f() app\n"
     "pg_restore: error: could not execute query: ERROR:  type \"abstime\" does not exist\n"
     "Command was: CREATE FUNCTION f()\n-- ERROR:  not this one\n",
     "pg_upgrade failed: type \"abstime\" does not exist (FUNCTION f() app)", ""},
    {"a server that does not start", BEGINNING CONSULT,
     "FATAL:  lock file \"postmaster.pid\" already exists\nFATAL:  could not access file \"caf\xe9\"\n",
     "pg_upgrade failed: could not access file \"caf?\"", ""},
    {"nothing at all", "", "", "pg_upgrade reports a problem: no reason was given", ""},
};

START_TEST(explains)
{
    const struct row *row = &rows[_i];
    static char log[100000];
    char output[2048];
    struct problem why = {0};
    const char *at = strchr(row->output, '@');
    ck_assert_int_eq(mkdir(scratch_path("pg_upgrade_output.d"), 0700), 0);
    snprintf(log, sizeof log, "%s%*s", row->log, (int)sizeof log, "");
    scratch_text("pg_upgrade_output.d/a.log", log);
    snprintf(output, sizeof output, "%.*s%s%s", (int)strcspn(row->output, "@"), row->output,
             at ? scratch_path("pg_upgrade_output.d/a.log") : "", at ? at + 1 : "");
    pg_upgrade_logs_explain(output, &why);
    ck_assert_str_eq(why.fact, row->fact);
    ck_assert_str_eq(why.detail, row->detail);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_upgrade_logs");
    TCase *all = suite_case(suite, "all");
    tcase_add_checked_fixture(all, scratch_open, scratch_close);
    tcase_add_loop_test(all, explains, 0, ROWS(rows));
    return suite_run(suite);
}
