/* A directory swap is killed before each of its renames and flushes, with and without a loss of power, and is then resumed.
 *
 * The record and the renames are real.  A loss of power is made by undoing the renames in the data's file system that no fsync() has covered,
 * while state_dir, as on another disk, keeps everything. */
// LINK: node/pg/*.c node/pg/*/*.c node/connect/*.c node/fence/fence.c node/fence/fence_page.c
#define _GNU_SOURCE
#include <fcntl.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "node/pg/state/hand_state.h"
#include "node/pg/datadir/pg_data.h"
#include "node/pg/pg_data_goal.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

enum { DIR_ID = 9, PENDING_MAX = 16, STEPS_MAX = 100, CUT = 42, NAME = 320 };

static struct hand h;
static struct config config = {.core.fence_ms = 100};
static struct fence_page page;
static int steps_left = -1; /* Negative: nothing is cut. */
static bool power_fails;
static struct {
    char from[NAME], to[NAME];
} pending[PENDING_MAX];
static int n_pending;

static int rename_really(const char *from, const char *to)
{
    return (int)syscall(SYS_renameat2, AT_FDCWD, from, AT_FDCWD, to, 0);
}

static void count_step(void)
{
    if (steps_left < 0 || steps_left-- > 0)
        return;
    while (power_fails && n_pending-- > 0)
        (void)rename_really(pending[n_pending].to, pending[n_pending].from);
    _exit(CUT);
}

static void find_path(char out[static NAME], int fd, const char *name)
{
    char link[32];
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    ssize_t n = readlink(link, out, NAME / 2);
    n = n < 0 ? 0 : n;
    snprintf(out + n, (size_t)(NAME - n), "/%.100s", name);
}

/* NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): these replace the C library's */
int rename(const char *from, const char *to)
{
    count_step();
    int status = rename_really(from, to);
    if (status == 0 && !strstr(to, "/state/") && n_pending < PENDING_MAX) {
        snprintf(pending[n_pending].from, NAME, "%s", from);
        snprintf(pending[n_pending++].to, NAME, "%s", to);
    }
    return status;
}

int renameat(int from_fd, const char *from, int to_fd, const char *to)
{
    char a[NAME], b[NAME];
    find_path(a, from_fd, from);
    find_path(b, to_fd, to);
    return rename(a, b);
}

/* A rename lasts once the directory that holds the new name is flushed. */
int fsync(int fd)
{
    char directory[NAME];
    int kept = 0;
    count_step();
    find_path(directory, fd, "");
    size_t n = strlen(directory);
    for (int i = 0; i < n_pending; i++)
        if (strncmp(pending[i].to, directory, n) != 0 || strchr(pending[i].to + n, '/'))
            pending[kept++] = pending[i];
    n_pending = kept;
    return 0;
}
/* NOLINTEND(readability-inconsistent-declaration-parameter-name) */

static int run_shell(const char *commands)
{
    char line[1024];
    snprintf(line, sizeof line, "set -e; cd '%s'; %s", scratch_path("."), commands);
    return system(line); /* NOLINT(*-command-processor): this file's own text is the only input */
}

static const char *const FILES[] = {"PG_VERSION", "one", "two"};

static void fill(const char *directory, const char *version)
{
    char name[128];
    mkdir(scratch_path(directory), 0700);
    for (int i = 0; i < ROWS(FILES); i++) {
        snprintf(name, sizeof name, "%s/%s", directory, FILES[i]);
        scratch_text(name, version);
    }
}

static bool holds(const char *directory, const char *version)
{
    char name[128];
    size_t n;
    for (int i = 0; i < ROWS(FILES); i++) {
        snprintf(name, sizeof name, "%s/%s", directory, FILES[i]);
        if (access(scratch_path(name), F_OK) < 0 || strcmp(scratch_read(name, &n), version) != 0)
            return false;
    }
    return true;
}

static const struct row {
    const char *name, *data_dir, *fresh, *old;
    bool keep, fixed;
} rows[] = {
    {"a clone", "disk/data", "disk/data.new", "disk/data.old.drop", false, false},
    {"an upgrade", "disk/data", "disk/data.new", "disk/data.old", true, false},
    {"a clone behind a link", "link", "disk/data.new", "disk/data.old.drop", false, false},
    {"an upgrade behind a link", "link", "disk/data.new", "disk/data.old", true, false},
    {"inside a mount point", "disk/data", "disk/data/pgsql_tmp.pgmesh.new", "disk/data/pgsql_tmp.pgmesh.old",
     false, true},
};

static void ignore_sample(void *arg, const struct pg_sample *sample)
{
    (void)arg, (void)sample;
}

static void make_directories(const struct row *row, struct pg_dir_copy *c)
{
    scratch_open();
    h.config = &config;
    h.setup = (struct hand_setup){.page = &page, .post = ignore_sample};
    snprintf(config.data_dir, sizeof config.data_dir, "%s", scratch_path(row->data_dir));
    snprintf(config.state_dir, sizeof config.state_dir, "%s", scratch_path("state"));
    ck_assert(mkdir(scratch_path("state"), 0700) == 0 && mkdir(scratch_path("disk"), 0700) == 0);
    ck_assert_int_eq(symlink("disk/data", scratch_path("link")), 0);
    fill("disk/data", "15\n");
    ck_assert(pg_dir_prepare(&h, c, NULL, 0, 0, DIR_ID));
    c->fixed = row->fixed;
    snprintf(c->fresh, sizeof c->fresh, "%s", scratch_path(row->fresh));
    fill(row->fresh, "17\n");
}

/* Swaps, or resumes if `c` is NULL, in a process that dies after so many steps.  True if it did not get that far. */
static bool run_until(int steps, const struct pg_dir_copy *c, bool keep)
{
    int status;
    pid_t pid = fork();
    if (pid == 0) {
        steps_left = steps;
        n_pending = 0;
        bool ok =
            c ? pg_data_install(&h, c, keep ? ORIGIN_COPY : ORIGIN_LATER_COPY) : pg_data_finish_install(&h);
        _exit(ok && n_pending == 0 ? 0 : 1);
    }
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert(WIFEXITED(status) && (WEXITSTATUS(status) == 0 || WEXITSTATUS(status) == CUT));
    return WEXITSTATUS(status) == 0;
}

START_TEST(survives_every_step)
{
    static struct pg_dir_copy c;
    const struct row *row = &rows[_i / 2];
    bool done = false;
    int step = 0;
    power_fails = _i % 2;
    for (; !done && step < STEPS_MAX; step++) {
        make_directories(row, &c);
        done = run_until(step, &c, row->keep);
        bool begun = access(scratch_path("state/hand.record"), F_OK) == 0;
        /* The resumption is cut too, one step later each time. */
        for (int again = 0; begun && !done && !run_until(again, NULL, false); again++)
            ck_assert_int_lt(again, STEPS_MAX);
        ck_assert_msg(holds(row->data_dir, begun ? "17\n" : "15\n"), "%s, step %d", row->name, step);
        ck_assert_msg(begun ? holds(row->old, "15\n") : holds(row->fresh, "17\n"), "%s, step %d", row->name,
                      step);
        scratch_close();
    }
    ck_assert(done && step > 8);
}
END_TEST

START_TEST(resumes_a_note_without_paths)
{
    static struct pg_dir_copy c;
    make_directories(&rows[3], &c);
    scratch_text("state/hand.swap", "in 1 0000000000000000\n");
    ck_assert_int_eq(run_shell(_i ? "mv disk/data disk/data.old" : ": the rename was lost"), 0);
    ck_assert(pg_data_finish_install(&h) && !pg_dir_is_between(&h));
    ck_assert(holds("link", "17\n") && holds("disk/data.old", "15\n"));
    scratch_close();
}
END_TEST

START_TEST(waits_for_its_volume)
{
    static struct pg_dir_copy c;
    make_directories(&rows[1], &c);
    scratch_text("state/hand.swap", "out 1 0000000000000009\n");
    ck_assert_int_eq(run_shell("mv disk away; mkdir disk"), 0);
    pg_data_resume(&h);
    ck_assert(pg_dir_is_between(&h));
    ck_assert_int_eq(run_shell("rmdir disk; mv away disk; mkdir disk/data.new/pg_wal"), 0);
    pg_data_resume(&h);
    ck_assert(holds("disk/data", "17\n") && h.dir_done == DIR_ID);
    scratch_close();
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_swap");
    TCase *all = suite_case(suite, "pg_swap");
    tcase_add_loop_test(all, survives_every_step, 0, 2 * ROWS(rows));
    tcase_add_loop_test(all, resumes_a_note_without_paths, 0, 2);
    tcase_add_test(all, waits_for_its_volume);
    return suite_run(suite);
}
