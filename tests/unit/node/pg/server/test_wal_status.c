/* What pg_wal/archive_status notes, on folders like PostgreSQL's. */
// LINK: node/pg/server/pg_wal_status.c
#define _GNU_SOURCE
#include "node/pg/server/pg_wal_status.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#include <fcntl.h>

static struct wal_folder folder;

static void setup(void)
{
    scratch_open();
    ck_assert_int_eq(mkdir(scratch_path("pg_wal"), 0700), 0);
    ck_assert_int_eq(mkdir(scratch_path("pg_wal/archive_status"), 0700), 0);
    folder = (struct wal_folder){.data_dir = scratch, .uid = (uid_t)-1};
}

START_TEST(the_newest_backup_is_found)
{
    static const char *const paths[] = {"pg_wal/000000010000000000000007",
                                        "pg_wal/000000010000000000000003.00000028.backup",
                                        "pg_wal/000000020000000000000005.00000028.backup",
                                        "pg_wal/000000020000000000000009.partial", "pg_wal/x.backup"};
    ck_assert_uint_eq(wal_last_backup(&folder), 0);
    for (size_t i = 0; i < sizeof paths / sizeof *paths; i++)
        scratch_text(paths[i], "");
    ck_assert_uint_eq(wal_last_backup(&folder), 5);
}
END_TEST

static const struct entries_row {
    const char *name, *entries;
    bool done;
} entries_rows[] = {
    {"alone", "000000010000000000000003.done", true},
    {"among others", "00000002.history.done 000000010000000000000003.done x.done", true},
    {"a backup that began in it", "000000010000000000000003.00000028.backup.done", false},
    {"what was written of it on a former timeline", "000000010000000000000003.partial.done", false},
    {"it waits", "000000010000000000000003.ready", false},
    {"nothing", "", false},
    {"removed, and archived before", "000000010000000000000009.done pgmesh-archived-000000010000000000000004",
     true},
    {"the first that is not archived", "pgmesh-archived-000000010000000000000003", false},
    {"of another timeline", "pgmesh-archived-000000020000000000000004", false},
    {"cut short", "pgmesh-archived-00000001", false},
};

START_TEST(what_another_server_has_archived)
{
    const struct entries_row *row = &entries_rows[_i];
    EXPECT_INT(wal_is_done_in(row->entries, "000000010000000000000003"), row->done, row);
}
END_TEST

START_TEST(a_note_is_made_changed_and_taken_away)
{
    static const char name[] = "000000010000000000000003";
    scratch_text("pg_wal/000000010000000000000003", "");
    ck_assert_int_eq(wal_status(&folder, name), WAL_STATUS_NONE);
    ck_assert(wal_status_set(&folder, name, WAL_STATUS_READY));
    ck_assert_int_eq(wal_status(&folder, name), WAL_STATUS_READY);
    ck_assert(wal_status_set(&folder, name, WAL_STATUS_DONE));
    ck_assert(wal_status_set(&folder, name, WAL_STATUS_DONE));
    ck_assert_int_eq(wal_status(&folder, name), WAL_STATUS_DONE);
    ck_assert_int_ne(access(scratch_path("pg_wal/archive_status/000000010000000000000003.ready"), F_OK), 0);
    ck_assert(wal_status_set(&folder, name, WAL_STATUS_NONE));
    ck_assert_int_eq(wal_status(&folder, name), WAL_STATUS_NONE);
    ck_assert(wal_status_set(&folder, name, WAL_STATUS_NONE));
    ck_assert_int_eq(mkdir(scratch_path("pg_wal/archive_status/000000010000000000000003.done"), 0700), 0);
    ck_assert(!wal_status_set(&folder, name, WAL_STATUS_NONE));
}
END_TEST

START_TEST(of_a_file_that_is_gone_nothing_is_noted)
{
    static const char name[] = "000000010000000000000003";
    ck_assert(wal_status_set(&folder, name, WAL_STATUS_DONE));
    ck_assert_int_eq(wal_status(&folder, name), WAL_STATUS_NONE);
}
END_TEST

static void count(void *n, const struct wal_file *file)
{
    *(int *)n += file->history ? 100 : 1;
}

START_TEST(all_are_visited)
{
    int n = 0;
    scratch_text("pg_wal/000000010000000000000003", "");
    scratch_text("pg_wal/000000020000000000000003", "");
    scratch_text("pg_wal/000000010000000000000003.partial", "");
    scratch_text("pg_wal/00000002.history", "");
    wal_each(&folder, count, &n);
    ck_assert_int_eq(n, 102);
    folder.data_dir = "/nowhere";
    wal_each(&folder, count, &n);
    ck_assert_int_eq(n, 102);
}
END_TEST

START_TEST(what_waits_is_counted)
{
    int64_t since;
    struct timespec old[2] = {{.tv_sec = 1000}, {.tv_sec = 1000}};
    ck_assert_uint_eq(wal_waiting(&folder, &since), 0);
    ck_assert_int_eq(since, 0);
    scratch_text("pg_wal/archive_status/000000010000000000000003.done", "");
    scratch_text("pg_wal/archive_status/000000010000000000000004.ready", "");
    scratch_text("pg_wal/archive_status/000000010000000000000005.00000028.backup.ready", "");
    ck_assert_int_eq(
        utimensat(AT_FDCWD, scratch_path("pg_wal/archive_status/000000010000000000000004.ready"), old, 0), 0);
    ck_assert_uint_eq(wal_waiting(&folder, &since), 2);
    ck_assert_int_eq(since, 1000);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("wal_status");
    TCase *tcase = suite_case(suite, "names");
    tcase_add_loop_test(tcase, what_another_server_has_archived, 0, ROWS(entries_rows));
    tcase = suite_case(suite, "files");
    tcase_add_checked_fixture(tcase, setup, scratch_close);
    tcase_add_test(tcase, a_note_is_made_changed_and_taken_away);
    tcase_add_test(tcase, of_a_file_that_is_gone_nothing_is_noted);
    tcase_add_test(tcase, all_are_visited);
    tcase_add_test(tcase, what_waits_is_counted);
    tcase_add_test(tcase, the_newest_backup_is_found);
    return suite_run(suite);
}
