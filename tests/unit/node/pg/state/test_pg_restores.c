/* A time belongs to the timeline that was current then, also within the second of a restore. */
// LINK: node/pg/state/pg_restores.c
#include "node/pg/state/pg_restores.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/util/file.h"
#include "tests/unit/support/suite.h"

static const int64_t FIRST_US = 1800000000250000, SECOND_US = 1800000000750000;

static void check_timelines(const struct pg_restores *list)
{
    ck_assert_int_eq(list->n, 2);
    ck_assert_uint_eq(pg_restores_find_timeline(list, FIRST_US - 1), 1);
    ck_assert_uint_eq(pg_restores_find_timeline(list, FIRST_US), 2);
    ck_assert_uint_eq(pg_restores_find_timeline(list, SECOND_US - 1), 2);
    ck_assert_uint_eq(pg_restores_find_timeline(list, SECOND_US), 0);
    ck_assert_uint_eq(pg_restores_find_timeline(list, INT64_MAX), 0);
}

START_TEST(both_files_keep_the_microseconds)
{
    static struct pg_restores written, from_history, from_list;
    char directory[] = "/tmp/pgmesh-restores-XXXXXX", path[FILE_PATH_SIZE];

    ck_assert(mkdtemp(directory) != NULL && file_path(path, directory, "pg_wal") && mkdir(path, 0700) == 0);
    ck_assert(file_path(path, directory, "pg_wal/00000003.history") &&
              file_replace(path, "\n", 1, 0600, NULL));

    pg_restores_add(&written, pg_restores_make_entry(SECOND_US, 2));
    pg_restores_add(&written, pg_restores_make_entry(FIRST_US, 1));
    ck_assert(pg_restores_write(&written, directory, 3, (struct pg_data_id){7, 8}, ""));

    char *history = file_read(path, FILE_ITSELF, FILE_TEXT_MAX, NULL, NULL);
    ck_assert_ptr_nonnull(history);
    pg_restores_add_history(&from_history, history);
    free(history);
    check_timelines(&from_history);

    /* There is no history file for timeline 1, so only the list is read. */
    ck_assert(pg_restores_add_known(&from_list, directory, 1));
    check_timelines(&from_list);

    unlink(path);
    ck_assert(file_path(path, directory, PG_RESTORES_FILE) && unlink(path) == 0);
    ck_assert(file_path(path, directory, "pg_wal") && rmdir(path) == 0 && rmdir(directory) == 0);
}
END_TEST

START_TEST(whole_seconds_of_an_earlier_release_are_read)
{
    static struct pg_restores list;

    pg_restores_add_history(&list, "# a restore at 1800000000 ended timeline 1 (+250000 us)\n"
                                   "# a restore at 1800000000 ended timeline 1\n"
                                   "# a restore at 1800000009 ended timeline 2\n");

    ck_assert_int_eq(list.n, 2);
    ck_assert_uint_eq(pg_restores_find_timeline(&list, FIRST_US - 1), 1);
    ck_assert_uint_eq(pg_restores_find_timeline(&list, 1800000008999999), 2);
    ck_assert_uint_eq(pg_restores_find_timeline(&list, 1800000009000000), 0);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_restores");
    TCase *times = suite_case(suite, "times");

    tcase_add_test(times, both_files_keep_the_microseconds);
    tcase_add_test(times, whole_seconds_of_an_earlier_release_are_read);
    return suite_run(suite);
}
