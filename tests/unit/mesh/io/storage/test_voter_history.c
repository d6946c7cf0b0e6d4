/* state/steps: the changes of who votes, on disk. */
#define _GNU_SOURCE
#include "mesh/io/storage/voter_history.h"
#include "policy/reform.h"
#include "tests/unit/support/draw.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static struct steps s;
static struct step_cache cache;
static struct problem problem;

static void keep(uint64_t round, member_id by)
{
    static uint8_t bytes[FRAME_BODY_MAX];
    static struct step step;
    struct draw d = {.state = round};
    draw_step(&d, &step);
    step.ballot = (struct ballot){.round = round, .nonce = 5, .member = by};
    ck_assert_msg(steps_keep_one(&s, bytes, wire_put_step(bytes, &step), &problem), "%s", problem.fact);
}

/* The rounds that are there above that one. */
static const char *rounds(uint64_t after, int max)
{
    static struct step out[100];
    static char text[600];
    step_cache_load(&cache, &s);
    int n = step_cache_read(&cache, (struct ballot){.round = after, .nonce = UINT64_MAX}, out, max);
    text[0] = 0;
    for (int i = 0; i < n; i++)
        sprintf(text + strlen(text), "%llu ", (unsigned long long)out[i].ballot.round);
    return text;
}

static const char *begin(void)
{
    const char *dir = scratch;
    ck_assert_msg(steps_open(&s, dir, &problem), "%s", problem.fact);
    return dir;
}

START_TEST(kept_in_order_and_once)
{
    const char *dir = begin();
    struct step first;
    size_t n;
    ck_assert_str_eq(rounds(0, 9), "");
    for (uint64_t i = 1; i <= 40; i++)
        keep(i, 2);
    for (uint64_t i = 30; i <= 41; i++) /* those that the store has, at the next start */
        keep(i, 2);
    ck_assert_str_eq(rounds(0, 3), "1 2 3 ");
    ck_assert_str_eq(rounds(37, 9), "38 39 40 41 ");
    ck_assert_str_eq(rounds(41, 9), "");
    const uint8_t *bytes = step_cache_find(&cache, (struct ballot){.round = 17, .nonce = 9}, &n);
    ck_assert(bytes && wire_get_step(&first, bytes, n) && first.ballot.round == 18);
    ck_assert(!step_cache_find(&cache, (struct ballot){.round = 50}, &n));
    ck_assert(steps_open(&s, dir, &problem));
    ck_assert_str_eq(rounds(38, 9), "39 40 41 ");
}
END_TEST

START_TEST(a_recovery_begins_anew)
{
    begin();
    keep(5, 2);
    keep(6, 2);
    keep((uint64_t)1 << REFORM_SHIFT, MEMBER_NONE);
    keep(((uint64_t)1 << REFORM_SHIFT) + 7, 2);
    ck_assert_str_eq(rounds(0, 9), "1099511627776 1099511627783 ");
}
END_TEST

START_TEST(torn_damaged_and_foreign_files)
{
    char path[FILE_PATH_SIZE];
    struct stat st;
    const char *dir = begin();
    for (uint64_t i = 1; i <= 3; i++)
        keep(i, 2);
    ck_assert(file_path(path, dir, "steps") && stat(path, &st) == 0 && (st.st_mode & 0777) == 0600);
    ck_assert_int_eq(truncate(path, st.st_size - 1), 0);
    ck_assert(steps_open(&s, dir, &problem));
    ck_assert_str_eq(rounds(0, 9), "1 2 ");
    keep(3, 2);
    ck_assert_str_eq(rounds(0, 9), "1 2 3 ");

    int fd = open(path, O_WRONLY);
    ck_assert_int_eq(pwrite(fd, "\x77", 1, st.st_size - 40), 1);
    ck_assert(steps_open(&s, dir, &problem));
    ck_assert_str_eq(rounds(0, 9), "1 2 ");
    ck_assert_int_eq(pwrite(fd, "pgmesh steps 2", 14, 0), 14);
    close(fd);
    ck_assert(steps_open(&s, dir, &problem));
    ck_assert_str_eq(rounds(0, 9), "");
}
END_TEST

/* One is missing: later ones would leave a gap over which nobody is led. */
START_TEST(after_a_failure_no_later_one_is_kept)
{
    char path[FILE_PATH_SIZE];
    const char *dir = begin();
    keep(1, 2);
    ck_assert(file_path(path, dir, "steps"));
    char moved[FILE_PATH_SIZE + 4];
    snprintf(moved, sizeof moved, "%s.x", path);
    ck_assert_int_eq(rename(path, moved), 0);
    uint8_t bytes[FRAME_BODY_MAX];
    struct step step = {.ballot = {.round = 2, .member = 1}};
    struct draw d = {.state = 1};
    draw_record(&d, &step.record);
    ck_assert(!steps_keep_one(&s, bytes, wire_put_step(bytes, &step), &problem));
    ck_assert(strstr(problem.fact, path) != NULL);
    ck_assert_int_eq(rename(moved, path), 0);
    keep(3, 2);
    ck_assert_str_eq(rounds(0, 9), "1 ");
    ck_assert(steps_open(&s, dir, &problem));
    keep(2, 2);
    keep(3, 2);
    ck_assert_str_eq(rounds(0, 9), "1 2 3 ");
}
END_TEST

static int failing_read; /* Counts down to the read that fails. */

ssize_t pread(int fd, void *buffer, size_t size, off_t at)
{
    if (failing_read == 0 || --failing_read > 0)
        return syscall(SYS_pread64, fd, buffer, size, at);

    errno = EIO;
    return -1;
}

START_TEST(a_failed_read_cuts_nothing_off)
{
    const char *dir = begin();
    keep(1, 2);
    keep(2, 2);

    failing_read = _i;
    ck_assert(!steps_open(&s, dir, &problem));
    ck_assert(steps_open(&s, dir, &problem));
    ck_assert_str_eq(rounds(0, 9), "1 2 ");
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("steps");
    TCase *tcase = suite_case(suite, "file");
    tcase_add_checked_fixture(tcase, scratch_open, scratch_close);
    tcase_add_test(tcase, kept_in_order_and_once);
    tcase_add_test(tcase, a_recovery_begins_anew);
    tcase_add_test(tcase, torn_damaged_and_foreign_files);
    tcase_add_test(tcase, after_a_failure_no_later_one_is_kept);
    tcase_add_loop_test(tcase, a_failed_read_cuts_nothing_off, 1, 4);
    return suite_run(suite);
}
