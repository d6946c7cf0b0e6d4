#define _GNU_SOURCE
#include "mesh/io/system/postmaster_pid.h"

#include <sys/stat.h>
#include <unistd.h>

#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

static const struct row {
    const char *name, *text;
    pid_t pid;
    uint16_t port;
    const char *socket_directory;
    bool ready;
} rows[] = {
    {"a running server", "812\n/data\n1700000000\n5433\n/run/postgresql\n*\n  5432001 3\nready   \n", 812,
     5433, "/run/postgresql", true},
    {"a standby without sessions", "812\n/data\n1700000000\n5432\n\n*\n  5432001 3\nstandby \n", 812, 5432,
     "", false},
    {"a server that has just begun", "812\n/data\n1700000000\n5432\n", 812, 5432, "", false},
    {"single-user mode", "-812\n/data\n", 0, 0, "", false},
    {"the first process of a container", "1\n", 1, 0, "", false},
    {"numbers out of range", "4294968108\n/data\n0\n70000\n", 0, 0, "", false},
    {"an empty file", "", 0, 0, "", false},
};

START_TEST(reads)
{
    const struct row *row = &rows[_i];
    struct postmaster_pid found;
    scratch_text("postmaster.pid", row->text);
    EXPECT_INT(postmaster_pid_read(scratch_path("."), &found), row->pid != 0, row);
    EXPECT_INT(found.pid, row->pid, row);
    EXPECT_INT(found.single_user, row->text[0] == '-' ? 812 : 0, row);
    EXPECT_INT(found.port, row->port, row);
    EXPECT_TEXT(found.socket_directory, row->socket_directory, row);
    EXPECT_INT(found.ready, row->ready, row);
}
END_TEST

START_TEST(refuses_links_and_pipes)
{
    struct postmaster_pid found;
    ck_assert(!postmaster_pid_read(scratch_path("."), &found));
    scratch_text("other", "812\n");
    ck_assert_int_eq(symlink("other", scratch_path("postmaster.pid")), 0);
    ck_assert(!postmaster_pid_read(scratch_path("."), &found));
    ck_assert_int_eq(unlink(scratch_path("postmaster.pid")), 0);
    ck_assert_int_eq(mkfifo(scratch_path("postmaster.pid"), 0600), 0);
    ck_assert(!postmaster_pid_read(scratch_path("."), &found));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("postmaster_pid");
    TCase *all = suite_case(suite, "postmaster_pid");
    tcase_add_checked_fixture(all, scratch_open, scratch_close);
    tcase_add_loop_test(all, reads, 0, ROWS(rows));
    tcase_add_test(all, refuses_links_and_pipes);
    return suite_run(suite);
}
