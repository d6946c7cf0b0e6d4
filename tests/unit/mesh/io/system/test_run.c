/* Running other programs: input, output, limits, and who is waited for. */
#define _GNU_SOURCE
#include "mesh/io/system/run.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#include <signal.h>
#include <sys/eventfd.h>

static char output[64], errors[64];
static struct run r;

static bool shell(const char *script, uint32_t timeout_ms)
{
    static const char *args[3] = {"-c"};
    args[1] = script;
    r = (struct run){.program = "sh",
                     .args = args,
                     .input = "in\n",
                     .timeout_ms = timeout_ms,
                     .output = {.at = output, .size = sizeof output},
                     .errors = {.at = errors, .size = sizeof errors}};
    return run_program(&r);
}

static const struct {
    const char *name, *script, *output, *errors;
    int status;
} rows[] = {
    {"input, and each output by itself", "cat; echo e >&2", "in\n", "e\n", 0},
    {"its exit status", "exit 7", "", "", 7},
    {"a signal", "kill -TERM $$", "", "", 128 + SIGTERM},
    {"it need not read", "exec <&-; sleep 0.1; echo x", "x\n", "", 0},
    {"what it leaves behind is not waited for", "sleep 5 & echo on", "on\n", "", 0},
    {"no descriptor but the three", "ls /proc/self/fd | wc -l", "4\n", "", 0}, /* and that of ls itself */
};

START_TEST(programs_end)
{
    bool good = shell(rows[_i].script, 4000);
    EXPECT_INT(good, rows[_i].status == 0, &rows[_i]);
    EXPECT_INT(r.status, rows[_i].status, &rows[_i]);
    EXPECT_TEXT(output, rows[_i].output, &rows[_i]);
    EXPECT_TEXT(errors, rows[_i].errors, &rows[_i]);
}
END_TEST

/* A base backup names each tablespace in two of them, and so does a witness with each of its clusters. */
START_TEST(every_argument_arrives)
{
    enum { MANY = 2000 };
    static const char *args[MANY + 1] = {"-c", "echo $#", "sh"};
    for (int i = 3; i < MANY; i++)
        args[i] = "x";
    r = (struct run){.program = "sh", .args = args, .output = {.at = output, .size = sizeof output}};
    ck_assert(run_program(&r));
    ck_assert_int_eq(atoi(output), MANY - 3);
}
END_TEST

START_TEST(of_much_output_a_part_is_kept)
{
    ck_assert(shell("seq 1000", 0));
    ck_assert_uint_eq(r.output.n, sizeof output - 1);
    ck_assert_uint_eq(r.output.lost, 3893 - (sizeof output - 1));
    ck_assert(strncmp(output, "1\n2\n3\n", 6) == 0);
    r.output.newest = true;
    ck_assert(run_program(&r));
    ck_assert_str_eq(output + sizeof output - 10, "999\n1000\n");
    ck_assert_uint_eq(r.output.n, sizeof output - 1);
}
END_TEST

START_TEST(a_large_input_arrives_whole)
{
    static char input[300001];
    memset(input, 'x', sizeof input - 1);
    static const char *const args[] = {"-c", NULL};
    r = (struct run){
        .program = "wc", .args = args, .input = input, .output = {.at = output, .size = sizeof output}};
    ck_assert(run_program(&r));
    ck_assert_str_eq(output, "300000\n");
}
END_TEST

START_TEST(at_its_limit_it_is_killed)
{
    ck_assert(!shell("echo begun; sleep 60; echo done", 200));
    ck_assert(r.timed_out && !r.stopped);
    ck_assert_int_eq(r.status, 128 + SIGKILL);
    ck_assert_str_eq(output, "begun\n");
}
END_TEST

static void begun(void *arg, const char *text, size_t n)
{
    (void)text, (void)n;
    ck_assert_int_eq(eventfd_write(*(int *)arg, 1), 0);
}

static bool woken(void *arg)
{
    eventfd_t count = 0;
    return eventfd_read(*(int *)arg, &count) == 0;
}

START_TEST(its_children_are_killed_with_it)
{
    pid_t left = 0;
    ck_assert(!shell("sleep 60 & echo $!; wait", 300));
    ck_assert(r.timed_out);
    ck_assert_int_eq(sscanf(output, "%d", &left), 1);
    char path[64], state[256] = "";
    snprintf(path, sizeof path, "/proc/%d/stat", left);
    for (int i = 0; i < 500; i++) { /* gone, or a zombie until init looks */
        FILE *f = fopen(path, "r");
        bool gone = f == NULL || fgets(state, sizeof state, f) == NULL || strstr(state, ") Z ") != NULL;
        if (f)
            fclose(f);
        if (gone)
            return;
        usleep(10000);
    }
    ck_abort_msg("its child lives on");
}
END_TEST

START_TEST(environment_and_folder_are_what_is_said)
{
    static const char *const args[] = {"-c", "env | grep -v ^_= | sort; umask", NULL}, *const env[] = {"A=1",
                                                                                                       NULL};
    setenv("SECRET", "1", 1);
    r = (struct run){.program = "/bin/sh",
                     .args = args,
                     .env = env,
                     .folder = "/",
                     .mask = 027,
                     .output = {.at = output, .size = sizeof output}};
    ck_assert(run_program(&r));
    ck_assert_str_eq(output, "A=1\nPWD=/\n0027\n");
}
END_TEST

START_TEST(who_waits_can_stop_it)
{
    static const char *const args[] = {"-c", "echo begun; sleep 60", NULL};
    int wake = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    r = (struct run){.program = "sh",
                     .args = args,
                     .wake_fd = wake,
                     .stop = woken,
                     .heard = begun,
                     .arg = &wake,
                     .output = {.at = output, .size = sizeof output}};
    ck_assert(!run_program(&r));
    ck_assert(r.stopped && !r.timed_out);
    ck_assert_int_eq(r.status, 128 + SIGKILL);
    close(wake);
}
END_TEST

START_TEST(what_is_not_there)
{
    r = (struct run){.program = "/nonexistent/program", .output = {.at = output, .size = sizeof output}};
    ck_assert(!run_program(&r));
    ck_assert_int_eq(r.status, 127);
    ck_assert_ptr_eq(strstr(output, "could not execute \"/nonexistent/program\": No such"), output);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("run");
    TCase *tcase = suite_case(suite, "run");
    tcase_add_loop_test(tcase, programs_end, 0, ROWS(rows));
    tcase_add_test(tcase, every_argument_arrives);
    tcase_add_test(tcase, of_much_output_a_part_is_kept);
    tcase_add_test(tcase, a_large_input_arrives_whole);
    tcase_add_test(tcase, at_its_limit_it_is_killed);
    tcase_add_test(tcase, its_children_are_killed_with_it);
    tcase_add_test(tcase, environment_and_folder_are_what_is_said);
    tcase_add_test(tcase, who_waits_can_stop_it);
    tcase_add_test(tcase, what_is_not_there);
    return suite_run(suite);
}
