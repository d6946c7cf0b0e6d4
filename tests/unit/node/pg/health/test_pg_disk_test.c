/* The test flush reports a stall while it lasts, counts an error as slow, holds nobody up, and leaves nothing behind. */
// LINK: node/pg/health/pg_disk_test.c
// LINK: node/fence/fence_page.c
#include "node/fence/fence_page.h"
#include "node/pg/health/pg_disk_test.h"
#include "tests/unit/support/suite.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

/* The testing children share this with the test. */
static struct {
    _Atomic bool is_stalled;
    _Atomic int error, flush_ms, flushes, fd;
} *disk;

/* This takes the place of the C library's function. */
int fdatasync(int fildes)
{
    disk->fd = fildes;
    disk->flushes++;
    while (disk->is_stalled)
        usleep(1000);
    usleep((useconds_t)disk->flush_ms * 1000);
    errno = disk->error;
    return errno ? -1 : 0;
}

static struct pg_disk_test test;
static const struct pg_tested_disk *const wal = &test.disks[0];
static char data_dir[] = "/dev/shm/pgmesh-disk-XXXXXX", wal_dir[64];

/* The test's time limit ends a wait that fails. */
#define AWAIT(condition) \
    while (pg_disk_test_collect(&test), !(condition)) \
    usleep(1000)

static void make_disk(void)
{
    disk = mmap(NULL, sizeof *disk, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    ck_assert_ptr_ne(disk, MAP_FAILED);
    ck_assert_ptr_nonnull(mkdtemp(data_dir));
    snprintf(wal_dir, sizeof wal_dir, "%s/pg_wal", data_dir);
    ck_assert_int_eq(mkdir(wal_dir, 0700), 0);
    test = (struct pg_disk_test){.data_dir = data_dir};
}

static void remove_disk(void)
{
    ck_assert_int_eq(rmdir(wal_dir), 0);
    ck_assert_int_eq(rmdir(data_dir), 0);
}

static uint32_t measure_after_ms(int ms)
{
    return pg_disk_test_measure_ms(&test, instant_add(fence_now(), span_ms(ms)));
}

static uint32_t run_test(int error)
{
    disk->error = error;
    pg_disk_test_request(&test, false);
    AWAIT(wal->tester.pending == 0);
    return measure_after_ms(0);
}

static bool is_file_open(void)
{
    char link[64];
    struct stat st;
    snprintf(link, sizeof link, "/proc/%d/fd/%d", (int)wal->tester.child, disk->fd);
    return lstat(link, &st) == 0;
}

START_TEST(a_disk_stalls_fails_and_recovers)
{
    make_disk();
    disk->is_stalled = true;
    pg_disk_test_request(&test, false);
    AWAIT(disk->flushes == 1 && wal->tester.has_step);
    pg_disk_test_request(&test, false);
    ck_assert_int_eq(wal->tester.pending, 1);
    ck_assert_uint_ge(measure_after_ms(9000), 9000);
    pg_disk_test_discount(&test, 8000, instant_add(fence_now(), span_ms(8000)));
    ck_assert_uint_lt(measure_after_ms(9000), 5000);
    disk->is_stalled = false;
    AWAIT(wal->result.tests == 1);

    ck_assert_uint_eq(run_test(EIO), PG_DISK_TEST_FAILED_MS);
    ck_assert_uint_eq(run_test(EROFS), PG_DISK_TEST_FAILED_MS);
    ck_assert_uint_lt(run_test(ENOSPC), 4000);
    ck_assert_int_eq(wal->result.error, ENOSPC);
    ck_assert_uint_lt(run_test(0), 4000);
    ck_assert_int_eq(test.disks[1].tester.child, 0);

    /* Only the second slow test in a row is followed by a rest, and that has a limit. */
    do
        run_test(0);
    while (wal->slow_ms >= 50);
    disk->flush_ms = 300;
    run_test(0);
    ck_assert(!pg_disk_test_is_resting(&test, 1000, fence_now()));
    run_test(0);
    ck_assert(pg_disk_test_is_resting(&test, 1000, wal->ended));
    ck_assert(!pg_disk_test_is_resting(&test, 1000, instant_add(wal->ended, span_ms(1001))));
    disk->flush_ms = 0;

    remove_disk();
    ck_assert(is_file_open());
    pg_disk_test_release(&test);
    AWAIT(wal->result.tests == 0);
    ck_assert(!is_file_open());
    ck_assert(pg_disk_test_is_resting(&test, 1000, wal->ended));
    run_test(0);
    ck_assert_int_eq(wal->result.error, ENOENT);
    pg_disk_test_close(&test);
}
END_TEST

/* Starts the tests as the next agent would, and returns the previous one's child. */
static pid_t replace_agent(void)
{
    pid_t previous = wal->tester.child;
    pg_disk_test_close(&test);
    test = (struct pg_disk_test){.data_dir = data_dir};
    pg_disk_test_request(&test, false);
    AWAIT(wal->tester.has_step);
    return previous;
}

START_TEST(a_stalled_disk_has_one_test_across_agents)
{
    make_disk();
    disk_tester_set_lock_file(memfd_create("lock", 0));
    disk->is_stalled = true;
    pg_disk_test_request(&test, false);
    AWAIT(disk->flushes == 1);

    pid_t stuck = replace_agent(), waiting = replace_agent();
    ck_assert_int_eq(waitpid(waiting, NULL, 0), waiting);
    ck_assert_int_eq(disk->flushes, 1);
    ck_assert_uint_ge(measure_after_ms(9000), 9000);

    disk->is_stalled = false;
    ck_assert_int_eq(waitpid(stuck, NULL, 0), stuck);
    AWAIT(wal->result.has_written);
    ck_assert_int_eq(disk->flushes, 2);
    pg_disk_test_close(&test);
    remove_disk();
}
END_TEST

START_TEST(a_killed_child_is_replaced)
{
    make_disk();
    run_test(0);
    kill(wal->tester.child, SIGKILL);
    ck_assert_int_eq(waitid(P_PID, (id_t)wal->tester.child, &(siginfo_t){0}, WEXITED | WNOWAIT), 0);
    AWAIT(!wal->tester.is_connected);

    run_test(0);
    ck_assert(wal->result.has_written && disk->flushes == 2);
    pg_disk_test_close(&test);
    remove_disk();
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_disk_test");
    TCase *all = suite_case(suite, "disk");
    tcase_add_test(all, a_disk_stalls_fails_and_recovers);
    tcase_add_test(all, a_stalled_disk_has_one_test_across_agents);
    tcase_add_test(all, a_killed_child_is_replaced);
    return suite_run(suite);
}
