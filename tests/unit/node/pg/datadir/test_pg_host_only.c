/* Unarchived WAL counts as saved only if none of it can have been missed. */
// LINK: node/pg/datadir/pg_host_only.c node/pg/server/pg_wal_status.c
#define _GNU_SOURCE
#include "node/pg/datadir/pg_host_only.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#include <glob.h>

#define SEGMENT "000000010000000000000003"

static char data[256];

static void set_up(void)
{
    scratch_open();
    snprintf(data, sizeof data, "%s", scratch_path("data"));
    ck_assert_int_eq(mkdir(data, 0700), 0);
}

static void park_unarchived_segment(void)
{
    ck_assert_int_eq(mkdir(scratch_path("data/pg_wal"), 0700), 0);
    ck_assert_int_eq(mkdir(scratch_path("data/pg_wal/archive_status"), 0700), 0);
    scratch_text("data/pg_wal/" SEGMENT WAL_PARKED, "records");
    scratch_text("data/pg_wal/archive_status/" SEGMENT ".ready", "");
}

START_TEST(a_parked_segment_is_saved)
{
    glob_t found;

    park_unarchived_segment();
    ck_assert(pg_host_only_save(data, data, false));
    ck_assert_int_eq(glob(scratch_path("data.saved/*/pg_wal/" SEGMENT), 0, NULL, &found), 0);
    globfree(&found);
}
END_TEST

START_TEST(a_segment_that_stays_parked_is_not_saved)
{
    park_unarchived_segment();
    ck_assert_int_eq(mkdir(scratch_path("data/pg_wal/" SEGMENT), 0700), 0);
    ck_assert(!pg_host_only_save(data, data, false));
}
END_TEST

START_TEST(an_unreadable_directory_is_not_empty)
{
    ck_assert_int_eq(symlink("pg_wal", scratch_path("data/pg_wal")), 0);
    ck_assert(!pg_host_only_save(data, data, false));
}
END_TEST

START_TEST(an_unreadable_status_does_not_mean_archived)
{
    ck_assert_int_eq(mkdir(scratch_path("data/pg_wal"), 0700), 0);
    scratch_text("data/pg_wal/" SEGMENT, "records");
    ck_assert_int_eq(symlink("archive_status", scratch_path("data/pg_wal/archive_status")), 0);
    ck_assert(!pg_host_only_save(data, data, false));
}
END_TEST

START_TEST(logs_that_cannot_be_listed_are_not_saved)
{
    enum { NOBODY = 65534 };
    const uid_t own = geteuid();

    ck_assert_int_eq(mkdir(scratch_path("data/log"), 0700), 0);
    scratch_text("data/log/postgresql.log", "lines");
    ck_assert_int_eq(chmod(data, 0755) | chmod(scratch_path("."), 0777), 0);

    /* Except for root, the directory cannot be opened, or cannot be searched. */
    ck_assert_int_eq(chmod(scratch_path("data/log"), _i == 0 ? 0 : 0444), 0);
    ck_assert_int_eq(seteuid(own == 0 ? NOBODY : own), 0);
    bool is_saved = pg_host_only_save(data, data, false);
    ck_assert_int_eq(seteuid(own), 0);

    ck_assert_int_eq(chmod(scratch_path("data/log"), 0700), 0);
    ck_assert(!is_saved);
    ck_assert(pg_host_only_save(data, data, false));
}
END_TEST

START_TEST(a_lost_wal_disk_does_not_prevent_a_new_copy)
{
    ck_assert(pg_host_only_save(data, data, false));
    ck_assert_int_eq(symlink("../lost", scratch_path("data/pg_wal")), 0);
    ck_assert(pg_host_only_save(data, data, false));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_host_only");
    TCase *wal = suite_case(suite, "wal");
    tcase_add_checked_fixture(wal, set_up, scratch_close);
    tcase_add_test(wal, a_parked_segment_is_saved);
    tcase_add_test(wal, a_segment_that_stays_parked_is_not_saved);
    tcase_add_test(wal, an_unreadable_directory_is_not_empty);
    tcase_add_test(wal, an_unreadable_status_does_not_mean_archived);
    tcase_add_loop_test(wal, logs_that_cannot_be_listed_are_not_saved, 0, 2);
    tcase_add_test(wal, a_lost_wal_disk_does_not_prevent_a_new_copy);
    return suite_run(suite);
}
