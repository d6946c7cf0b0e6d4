/* Cancelled waits for a standby are found in every format of PostgreSQL's log, and exactly once. */
// LINK: node/pg/health/pg_cancel_count.c
#include "node/pg/health/pg_cancel_count.h"
#include "node/preload/commit_library.h"
#include "tests/unit/support/suite.h"

#define CANCELLED  "canceling wait for synchronous replication due to user request"
#define TERMINATED "canceling the wait for synchronous replication and terminating connection"

static const struct text_row {
    const char *name, *text;
    int count, held;
} texts[] = {
    {"stderr", "2026-01-01 10:00:00 UTC [7] WARNING:  " CANCELLED "\n", 1, 0},
    {"a terminated session", "[7] WARNING:  " TERMINATED "\n", 1, 0},
    {"verbose", "WARNING:  01000: " CANCELLED "\nWARNING:  57P01: " TERMINATED "\n", 2, 0},
    {"csvlog", "3/9,741,WARNING,01000,\"" CANCELLED "\",\"The transaction\"\n", 1, 0},
    {"csvlog, terminated", "3/9,741,WARNING,57P01,\"" TERMINATED "\"\n", 1, 0},
    {"jsonlog", "{\"error_severity\":\"WARNING\",\"message\":\"" CANCELLED "\"}\n", 1, 0},
    {"in a statement", "LOG:  statement: SELECT '" CANCELLED "'\n", 0, 0},
    {"another cancel", "ERROR:  canceling statement due to user request\n", 0, 0},
    {"held by the library", "WARNING:  01000: " COMMIT_LIBRARY_WARNING "\n", 0, 1},
    {"nothing", "", 0, 0},
};

START_TEST(warnings_are_counted_once_wherever_the_text_is_split)
{
    const struct text_row *row = &texts[_i];
    size_t n = strlen(row->text);
    for (size_t split = 0; split <= n; split++) {
        size_t tail = split < PG_CANCEL_LONGEST ? split : PG_CANCEL_LONGEST;
        uint32_t count = pg_cancel_count(row->text, split, 0) +
                         pg_cancel_count(row->text + split - tail, n - split + tail, tail);
        EXPECT_INT(count, row->count, row);
        uint32_t held = pg_cancel_count_held(row->text, split, 0) +
                        pg_cancel_count_held(row->text + split - tail, n - split + tail, tail);
        EXPECT_INT(held, row->held, row);
    }
}
END_TEST

static const struct settings_row {
    const char *name, *destination, *level, *locale, *lang;
    bool logged;
} settings[] = {
    {"the defaults", "stderr", "warning", "C", NULL, true},
    {"csvlog beside syslog", "syslog,csvlog", "notice", "en_US.UTF-8", "de_DE", true},
    {"syslog alone", "syslog", "warning", "C", NULL, false},
    {"warnings are not logged", "stderr", "error", "C", NULL, false},
    {"log ranks above warning", "stderr", "log", "C", NULL, false},
    {"a level for backends", "stderr", "warning, backend:error", "C", NULL, false},
    {"which overrides the general one", "stderr", "backend:notice,error", "C", NULL, true},
    {"a level for other processes", "stderr", "archiver:error, warning", "C", NULL, true},
    {"and the general one after it", "stderr", "archiver:debug1, log", "C", NULL, false},
    {"German", "stderr", "warning", "de_DE.UTF-8", NULL, false},
    {"German by the environment", "stderr", "warning", "", "de_DE.UTF-8", false},
    {"no locale at all", "jsonlog", "warning", "", NULL, true},
};

START_TEST(some_logs_cannot_tell)
{
    const struct settings_row *row = &settings[_i];
    EXPECT_INT(pg_cancel_is_logged(row->destination, row->level, row->locale, row->lang), row->logged, row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_cancel_count");
    TCase *tcase = suite_case(suite, "pg_cancel_count");
    tcase_add_loop_test(tcase, warnings_are_counted_once_wherever_the_text_is_split, 0, ROWS(texts));
    tcase_add_loop_test(tcase, some_logs_cannot_tell, 0, ROWS(settings));
    return suite_run(suite);
}
