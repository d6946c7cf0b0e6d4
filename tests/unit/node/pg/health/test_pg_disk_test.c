/* The test flush reports a stall while it lasts, counts an error as slow, and leaves nothing behind. */
// LINK: node/pg/health/pg_disk_test.c
// LINK: node/fence/fence_page.c
#include "node/fence/fence_page.h"
#include "node/pg/health/pg_disk_test.h"
#include "tests/unit/support/suite.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

static _Atomic bool is_stalled;
static _Atomic int flush_error, flush_ms, flushed_fd = -1;

/* This takes the place of the C library's function. */
int fdatasync(int fildes)
{
    flushed_fd = fildes;
    while (is_stalled)
        usleep(1000);
    usleep((useconds_t)flush_ms * 1000);
    errno = flush_error;
    return errno ? -1 : 0;
}

/* The test's time limit ends a wait that fails. */
#define AWAIT(condition) \
    while (!(condition)) \
    usleep(1000)

static struct pg_disk_test test;

static void *serve(void *unused)
{
    pg_disk_test_serve(&test);
    return unused;
}

static uint32_t measure_after_ms(int ms)
{
    return pg_disk_test_measure_ms(&test, instant_add(fence_now(), span_ms(ms)));
}

static uint64_t count_tests(void)
{
    struct pg_work_disk disk;
    pg_disk_test_describe(&test, PG_WORK_DISKS - 1, fence_now(), &disk);
    return disk.tests;
}

static uint32_t run_test(int error)
{
    uint64_t before = count_tests();
    flush_error = error;
    pg_disk_test_request(&test, false);
    AWAIT(count_tests() > before);
    return measure_after_ms(0);
}

START_TEST(a_disk_stalls_fails_and_recovers)
{
    char data_dir[] = "/dev/shm/pgmesh-disk-XXXXXX", wal[64];
    pthread_t thread;
    ck_assert_ptr_nonnull(mkdtemp(data_dir));
    snprintf(wal, sizeof wal, "%s/pg_wal", data_dir);
    ck_assert_int_eq(mkdir(wal, 0700), 0);
    pg_disk_test_init(&test, data_dir);
    ck_assert_int_eq(pthread_create(&thread, NULL, serve, NULL), 0);

    is_stalled = true;
    pg_disk_test_request(&test, false);
    AWAIT(flushed_fd >= 0);
    ck_assert_uint_ge(measure_after_ms(9000), 9000);
    pg_disk_test_discount(&test, 8000, instant_add(fence_now(), span_ms(8000)));
    ck_assert_uint_lt(measure_after_ms(9000), 5000);
    is_stalled = false;
    AWAIT(count_tests() == 1);

    ck_assert_uint_eq(run_test(EIO), PG_DISK_TEST_FAILED_MS);
    ck_assert_uint_eq(run_test(EROFS), PG_DISK_TEST_FAILED_MS);
    ck_assert_uint_lt(run_test(ENOSPC), 4000);
    ck_assert_int_eq(test.results[0].error, ENOSPC);
    ck_assert_uint_lt(run_test(0), 4000);

    /* Only the second slow test in a row is followed by a rest, and that has a limit. */
    do
        run_test(0);
    while (test.slow_ms >= 50);
    flush_ms = 300;
    run_test(0);
    ck_assert(!pg_disk_test_is_resting(&test, 1000, fence_now()));
    run_test(0);
    ck_assert(pg_disk_test_is_resting(&test, 1000, test.ended));
    ck_assert(!pg_disk_test_is_resting(&test, 1000, instant_add(test.ended, span_ms(1001))));
    flush_ms = 0;

    ck_assert_int_eq(rmdir(wal), 0);
    ck_assert_int_eq(rmdir(data_dir), 0);
    pg_disk_test_release(&test);
    AWAIT(fcntl(flushed_fd, F_GETFD) < 0);
    ck_assert(pg_disk_test_is_resting(&test, 1000, test.ended));
    run_test(0);
    ck_assert_int_eq(test.results[0].error, ENOENT);

    pg_disk_test_end(&test);
    pthread_join(thread, NULL);
    pg_disk_test_destroy(&test);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_disk_test");
    tcase_add_test(suite_case(suite, "disk"), a_disk_stalls_fails_and_recovers);
    return suite_run(suite);
}
