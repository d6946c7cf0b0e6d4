/* Why PostgreSQL did not start: one sentence out of what it wrote, as it really writes it. */
// LINK: node/pg/server/pg_log.c tests/unit/support/hand_path.c
#include "node/pg/server/pg_log.h"
#include "node/pg/state/hand_state.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#include <string.h>

#define AT "2026-12-23 13:02:50.613 UTC [11870] "

static const struct row {
    const char *name, *text, *cause;
} rows[] = {
    {"a library that is not there",
     AT "FATAL:  could not access file \"timescaledb\": No such file or directory\n" AT
        "LOG:  database system is shut down\n",
     "could not access file \"timescaledb\": No such file or directory"},
    {"a bad value: the FATAL does not say which",
     AT "LOG:  invalid value for parameter \"TimeZone\": \"Europe/Nowhere\"\n" AT
        "FATAL:  configuration file \"/srv/pgmesh.conf\" contains errors\n",
     "invalid value for parameter \"TimeZone\": \"Europe/Nowhere\" (configuration file \"/srv/pgmesh.conf\" contains "
     "errors)"},
    {"the first of two",
     "LOG:  unrecognized configuration parameter \"a\" in file \"/f\" line 1\nLOG:  unrecognized configuration parameter "
     "\"b\" in file \"/f\" line 2\nFATAL:  configuration file \"/f\" contains errors\n",
     "unrecognized configuration parameter \"a\" in file \"/f\" line 1 (configuration file \"/f\" contains errors)"},
    {"a line of pg_hba, among lines that every start writes",
     AT "LOG:  starting PostgreSQL 15.18\n" AT "LOG:  listening on IPv4 address \"0.0.0.0\", port 5432\n" AT
        "LOG:  hostssl record cannot match because SSL is disabled\n" AT
        "LOG:  invalid CIDR mask in address \"10.77.0.0/99\"\n" AT
        "CONTEXT:  line 19 of configuration file \"/h\"\n" AT "FATAL:  could not load pg_hba.conf\n" AT
        "LOG:  database system is shut down\n",
     "invalid CIDR mask in address \"10.77.0.0/99\" (could not load pg_hba.conf)"},
    {"an address of another host",
     AT "LOG:  could not bind IPv4 address \"10.9.9.9\": Cannot assign requested address\n" AT
        "WARNING:  could not create listen socket for \"10.9.9.9\"\n" AT
        "FATAL:  could not create any TCP/IP sockets\n",
     "could not bind IPv4 address \"10.9.9.9\": Cannot assign requested address (could not create any TCP/IP sockets)"},
    {"sessions that came too early",
     AT "FATAL:  the database system is starting up\n" AT
        "FATAL:  could not create missing directory \"pg_wal/archive_status\": Permission denied\n" AT
        "LOG:  startup process (PID 950) exited with exit code 1\n" AT
        "FATAL:  the database system is in recovery mode\n",
     "could not create missing directory \"pg_wal/archive_status\": Permission denied"},
    {"a PANIC after a LOG that is about something else",
     "LOG:  invalid primary checkpoint record\nPANIC:  could not locate a valid checkpoint record\n",
     "could not locate a valid checkpoint record"},
    {"a process that was killed",
     "LOG:  startup process (PID 9) was terminated by signal 11: Segmentation fault\n",
     "startup process (PID 9) was terminated by signal 11: Segmentation fault"},
    {"an ordinary end", AT "LOG:  received fast shutdown request\n" AT "LOG:  database system is shut down\n",
     ""},
    {"nothing", "", ""},
    {"the last line is not complete", "FATAL:  no ro", "no ro"},
};

START_TEST(causes)
{
    const struct row *r = &rows[_i];
    char out[PG_DETAIL_SIZE], small[8];
    pg_log_find_cause(r->text, out, sizeof out);
    EXPECT_TEXT(out, r->cause, r);
    pg_log_find_cause(r->text, small, sizeof small);
    EXPECT(strncmp(small, r->cause, sizeof small - 1) == 0 && strlen(small) < sizeof small, r);
}
END_TEST

#define EXITED  "LOG:  startup process (PID 9) exited with exit code 1\n"
#define ABORTED "LOG:  startup process (PID 9) was terminated by signal 6: Aborted\n"

static const struct blame_row {
    const char *name, *text;
    bool is_bad_data;
} blames[] = {
    {"no checkpoint", "FATAL:  could not locate required checkpoint record\n" EXITED, true},
    {"another history", "FATAL:  requested timeline 3 is not a child of this server's history\n" EXITED,
     true},
    {"pages that the WAL does not fit", "PANIC:  WAL contains references to invalid pages\n" ABORTED, true},
    {"a full disk", "FATAL:  could not extend file \"base/5/1\": No space left on device\n" EXITED, false},
    {"a low limit", "FATAL:  recovery aborted because of insufficient parameter settings\n" EXITED, false},
    {"a killed command", "FATAL:  could not restore file \"0\" from archive: child process\n" EXITED, false},
    {"a killed process", "LOG:  startup process (PID 9) was terminated by signal 9: Killed\n", false},
    {"a port in use", "FATAL:  could not create any TCP/IP sockets\n", false},
    {"a log that says nothing", EXITED, false},
};

START_TEST(only_bad_data_are_blamed)
{
    const struct blame_row *r = &blames[_i];
    EXPECT(pg_log_shows_bad_data(r->text) == r->is_bad_data, r);
}
END_TEST

START_TEST(zeros_of_a_power_loss_hide_nothing)
{
    static const char written[] = "FATAL:  an old cause\n\0\0\0FATAL:  the new cause\n";
    static struct config config;
    static struct hand h = {.config = &config};
    static char text[PG_LOG_NEWEST];
    scratch_open();
    strcpy(config.state_dir, scratch);
    scratch_write("postgresql.log", written, sizeof written - 1, 0600);
    pg_log_read_newest(&h, false, text);
    scratch_close();
    ck_assert_ptr_nonnull(strstr(text, "\nFATAL:  the new cause\n"));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_log");
    tcase_add_loop_test(suite_case(suite, "causes"), causes, 0, ROWS(rows));
    tcase_add_loop_test(suite_case(suite, "blame"), only_bad_data_are_blamed, 0, ROWS(blames));
    tcase_add_test(suite_case(suite, "files"), zeros_of_a_power_loss_hide_nothing);
    return suite_run(suite);
}
