/* A standby's restore_command keeps the user's words, however they were quoted, behind the filter for history files. */
// LINK: node/pg/state/pg_restore_filter.c
#include "node/pg/state/pg_restore_filter.h"
#include "mesh/io/config/pgconf.h"
#include "mesh/io/system/run.h"
#include "tests/unit/support/suite.h"

#include <string.h>

#define FILTER \
    "case %f in *) trap ''case $? in 12[67]|255) exit 1 ;; esac'' EXIT ;; esac; " \
    "case %f in 00000001.history|0000001A.history) ;; *.history) exit 1 ;; esac; "

static const struct filter_row {
    const char *name, *value, *conf, *command; /* NULL for `command`: no line is written */
} filters[] = {
    {"there is none", NULL, "work_mem = 1MB\n#restore_command = 'cp'\n", NULL},
    {"there is no file", NULL, NULL, NULL},
    {"node.conf", "cp /a/%f %p", NULL, "cp /a/%f %p"},
    {"quotes in node.conf", "cp '/a b/%f' \\x", NULL, "cp \\'/a b/%f\\' \\\\x"},
    {"node.conf outranks the file", "one", "restore_command = 'two'\n", "one"},
    {"node.conf turns it off", "", "restore_command = 'two'\n", NULL},
    {"the last line counts", NULL, "restore_command = 'one'\n  RESTORE_COMMAND 'two' # 'three'\n", "two"},
    {"the last line turns it off", NULL, "restore_command = 'one'\nrestore_command = ''", NULL},
    {"quotes in the file", NULL, "restore_command='cp ''/a #/%f'' \\'%p\\''", "cp \\'/a #/%f\\' \\'%p\\'"},
    {"a line break in the file", NULL, "restore_command = 'a\\nb'", "a\\nb"},
    {"a bare word", NULL, "restore_command = false # none\n", "false"},
    {"a quote that is not closed", NULL, "restore_command = 'cp \\\nwork_mem = '1MB'\n", NULL},
    {"a longer name", NULL, "restore_command_x = 'one'\n", NULL},
};

START_TEST(the_users_command_is_kept)
{
    const struct filter_row *row = &filters[_i];
    const struct pg_lineage lineage = {.n = 2, .timelines = {1, 26}};
    char room[512] = "", wanted[512] = "";
    struct text t = {room, sizeof room, 0};
    pg_restore_filter_put(&t, &lineage, 0, row->value, row->conf);
    if (row->command)
        snprintf(wanted, sizeof wanted, "restore_command = '%s%s'\n", FILTER, row->command);
    EXPECT(strcmp(room, wanted) == 0, row);
}
END_TEST

START_TEST(the_filter_is_skipped)
{
    static const char own[] = "case %f in *.partial) exit 1 ;; esac; cp";
    ck_assert_str_eq(pg_restore_filter_skip(FILTER "cp /a/%f %p"), "cp /a/%f %p");
    ck_assert_str_eq(pg_restore_filter_skip(own), own);
}
END_TEST

/* Timeline 1 ended in segment 5, and 1A in segment 000000020000000A.  The end of 1B is not known. */
static const struct request_row {
    const char *name;
    bool is_passed;
} requests[] = {
    {"0000001A0000000200000009", true},  {"0000001A00000001000000FF", true},
    {"0000001A000000020000000A", false}, {"0000001A0000000200000010", false},
    {"0000001A0000000300000000", false}, {"0000001B000000020000000A", true},
    {"000000010000000000000001", true},  {"0000001A.history", true},
    {"0000001B.history", true},          {"0000001C.history", false},
    {"000000010000000000000004", true},  {"000000010000000000000005", false},
    {"000000010000000100000000", false}, {"0000001A0000000000000005", true},
};

START_TEST(the_shell_refuses_wal_beyond_the_fork)
{
    const struct request_row *row = &requests[_i];
    const struct pg_lineage lineage = {
        .n = 4, .timelines = {1, 26, 27, 30}, .forks = {0, 0x5000000, UINT64_C(0x20A000128), 1}};
    char room[512] = "", written[512], command[1024];
    struct text t = {room, sizeof room, 0};
    pg_restore_filter_put(&t, &lineage, 16 << 20, "true", NULL);
    pgconf_find_in_text(written, sizeof written, room, "restore_command");
    ck_assert_str_eq(pg_restore_filter_skip(written), "true");
    ck_assert(run_expand_command(command, sizeof command, written, "f", &row->name));
    const char *const args[] = {"-c", command, NULL};
    struct run shell = {.program = "/bin/sh", .args = args, .timeout_ms = 30000};
    EXPECT(run_program(&shell) == row->is_passed, row);
}
END_TEST

START_TEST(a_closed_filter_refuses_everything)
{
    const struct request_row *row = &requests[_i];
    char room[512] = "", written[512], command[1024];
    struct text t = {room, sizeof room, 0};
    pg_restore_filter_put(&t, NULL, 16 << 20, "true", NULL);
    pgconf_find_in_text(written, sizeof written, room, "restore_command");
    ck_assert_str_eq(pg_restore_filter_skip(written), "true");
    ck_assert(run_expand_command(command, sizeof command, written, "f", &row->name));
    const char *const args[] = {"-c", command, NULL};
    struct run shell = {.program = "/bin/sh", .args = args, .timeout_ms = 30000};
    EXPECT(!run_program(&shell), row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_restore_filter");
    TCase *tcase = suite_case(suite, "pg_restore_filter");
    tcase_add_loop_test(tcase, the_users_command_is_kept, 0, ROWS(filters));
    tcase_add_test(tcase, the_filter_is_skipped);
    tcase_add_loop_test(tcase, the_shell_refuses_wal_beyond_the_fork, 0, ROWS(requests));
    tcase_add_loop_test(tcase, a_closed_filter_refuses_everything, 0, ROWS(requests));
    return suite_run(suite);
}
