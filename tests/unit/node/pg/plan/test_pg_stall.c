/* A standby that cannot go on is restarted or copied only where that helps, and PostgreSQL's own words say why. */
// LINK: node/pg/plan/pg_stall.c
#include "node/pg/plan/pg_stall.h"
#include "tests/unit/support/suite.h"

#include <string.h>

static const struct judge_row {
    const char *name;
    struct pg_stall_facts facts;
    enum pg_stall_action action;
} judgements[] = {
    {"too early", {.ms = 9000, .cause = STALL_WAL, .source = WAL_SOURCE_NONE}, STALL_WAIT},
    {"WAL that is gone", {.ms = 10000, .cause = STALL_STREAM, .source = WAL_SOURCE_NONE}, STALL_COPY},
    {"the archive may still have it", {.ms = 29000, .source = WAL_SOURCE_ARCHIVE}, STALL_WAIT},
    {"it has not", {.ms = 30000, .source = WAL_SOURCE_ARCHIVE}, STALL_COPY},
    {"the witness may answer again", {.ms = 29000, .source = WAL_SOURCE_UNANSWERED}, STALL_WAIT},
    {"it does not", {.ms = 30000, .source = WAL_SOURCE_UNANSWERED}, STALL_COPY},
    {"copied WAL that cannot be replayed", {.ms = 30000, .source = WAL_SOURCE_LOG}, STALL_COPY},
    {"a needed command hangs",
     {.ms = 999000, .source = WAL_SOURCE_ARCHIVE, .command_ms = 999000},
     STALL_WAIT},
    {"a needless one is slow", {.ms = 4000, .command_ms = 4000}, STALL_WAIT},
    {"it hangs", {.ms = 5000, .command_ms = 5000}, STALL_END_COMMAND},
    {"it keeps replay from the log's WAL", {.source = WAL_SOURCE_LOG, .command_ms = 5000}, STALL_END_COMMAND},
    {"a damaged record", {.ms = 10000, .cause = STALL_WAL}, STALL_RESTART},
    {"the same after a restart", {.ms = 10000, .cause = STALL_WAL, .restarted = true}, STALL_COPY},
    {"no connection", {.ms = 999000, .cause = STALL_STREAM}, STALL_WAIT},
    {"a log that says nothing", {.ms = 10000}, STALL_RESTART},
    {"a library of another version", {.ms = 10000, .cause = STALL_LIBRARY}, STALL_RESTART},
    {"which a copy would not fix", {.ms = 999000, .cause = STALL_LIBRARY, .restarted = true}, STALL_WAIT},
    {"nothing is copied on a guess", {.ms = 999000, .restarted = true}, STALL_WAIT},
};

START_TEST(judges)
{
    const struct judge_row *row = &judgements[_i];
    EXPECT_INT(pg_stall_judge(&row->facts), row->action, row);
}
END_TEST

#define LINE(severity, message) "2026-01-01 10:00:00.000 UTC [17] " severity ":  " message "\n"
#define CHECKSUM                "incorrect resource manager data checksum in record at 0/3000F28"
#define NO_SLOT "could not start WAL streaming: ERROR:  replication slot \"pgmesh_2\" does not exist"
#define ATTEMPT \
    LINE("LOG", "started streaming WAL from primary at 0/3000000 on timeline 1") \
    LINE("LOG", CHECKSUM) LINE("FATAL", "terminating walreceiver process due to administrator command")

static const struct cause_row {
    const char *name, *log, *text;
    enum pg_stall_cause cause;
} causes[] = {
    {"nothing", "", "", STALL_UNKNOWN},
    {"a client's trouble", LINE("FATAL", "sorry, too many clients already") "cut o", "", STALL_UNKNOWN},
    {"damage", ATTEMPT, CHECKSUM, STALL_WAL},
    {"the end of WAL, and no stream",
     LINE("FATAL", NO_SLOT) LINE("LOG", "invalid record length at 0/3000F28: wanted 24, got 0"), NO_SLOT,
     STALL_STREAM},
    {"the end of WAL, and no receiver",
     LINE("FATAL", "could not load library \"x.so\": undefined symbol: y")
         LINE("LOG", "invalid record length at 0/1"),
     "could not load library \"x.so\": undefined symbol: y", STALL_LIBRARY},
    {"a stream that failed long ago", LINE("FATAL", NO_SLOT) ATTEMPT ATTEMPT ATTEMPT ATTEMPT ATTEMPT,
     CHECKSUM, STALL_WAL},
};

START_TEST(finds_the_cause)
{
    const struct cause_row *row = &causes[_i];
    char text[160];
    EXPECT_INT(pg_stall_find_cause(row->log, text, sizeof text), row->cause, row);
    EXPECT(strcmp(text, row->text) == 0, row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_stall");
    TCase *tcase = suite_case(suite, "pg_stall");
    tcase_add_loop_test(tcase, judges, 0, ROWS(judgements));
    tcase_add_loop_test(tcase, finds_the_cause, 0, ROWS(causes));
    return suite_run(suite);
}
