/* What a service manager runs to stop and to reload a member. A shell stands for the guard: it answers as an agent does, and what
 * real ones answer is tests/live/settings/test_reload.sh's. */
// LINK: node/guard/guard_service.c
#define _GNU_SOURCE
#include "node/guard/guard_service.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

static char guard[16];

/* Runs `script` with the guard's arguments, once $1/ready is there; $1 is its state folder. */
static pid_t start_guard(const char *script)
{
    char text[512];
    scratch_open();
    snprintf(text, sizeof text, "%s; : >\"$1/ready\"; while :; do sleep 0.01; done", script);
    pid_t pid = fork();
    if (pid == 0) {
        execl("/bin/sh", "sh", "-c", text, "guard", scratch, "--lock", scratch_path("guard.lock"),
              (char *)NULL);
        _exit(127);
    }
    for (int i = 0; access(scratch_path("ready"), F_OK) != 0; i++) {
        ck_assert_int_lt(i, 10000);
        poll(NULL, 0, 1);
    }
    snprintf(guard, sizeof guard, "%d", (int)pid);
    return pid;
}

static void end_guard(pid_t pid)
{
    kill(pid, SIGKILL);
    waitpid(pid, NULL, 0);
    scratch_close();
}

/* What `call` writes to standard error; *status: what it returns. */
static const char *errors_of(int (*call)(const char *), const char *argument, int *status)
{
    static char text[4096];
    int out[2], kept = dup(STDERR_FILENO);
    ck_assert_int_eq(pipe(out), 0);
    dup2(out[1], STDERR_FILENO);
    *status = call(argument);
    dup2(kept, STDERR_FILENO);
    close(out[1]);
    close(kept);
    ssize_t n = read(out[0], text, sizeof text - 1);
    close(out[0]);
    text[n > 0 ? n : 0] = '\0';
    return text;
}

static const struct {
    const char *name, *guard;
    int stop, reload;
} wrong[] = {
    {"a guard that has ended", "", 0, 2}, /* systemd's ${MAINPID} is empty then */
    {"a word", "db1", 2, 2},
    {"the first process", "1", 2, 2},
    {"all processes", "-1", 2, 2},
    {"more than any number", "99999999999999999999", 2, 2},
    {"a number with something behind it", "12x", 2, 2},
};

START_TEST(refuses_what_is_no_process)
{
    int status;
    errors_of(guard_service_stop, wrong[_i].guard, &status);
    EXPECT_INT(status, wrong[_i].stop, &wrong[_i]);
    errors_of(guard_service_reload, wrong[_i].guard, &status);
    EXPECT_INT(status, wrong[_i].reload, &wrong[_i]);
}
END_TEST

START_TEST(signals_no_other_program)
{
    int status;
    pid_t other = fork();
    if (other == 0) {
        execl("/bin/sleep", "sleep", "1000", (char *)NULL);
        _exit(127);
    }
    snprintf(guard, sizeof guard, "%d", (int)other);
    ck_assert_ptr_nonnull(
        strstr(errors_of(guard_service_reload, guard, &status), "is not the guard of a member"));
    ck_assert_int_eq(status, 1);
    ck_assert_int_eq(waitpid(other, NULL, WNOHANG), 0); /* SIGHUP would have ended it */
    kill(other, SIGKILL);
    waitpid(other, NULL, 0);
}
END_TEST

START_TEST(hears_that_it_was_taken)
{
    int status;
    pid_t pid = start_guard(
        "trap 'echo taken >\"$1/new\"; mv \"$1/new\" \"$1/reload\"' HUP; echo \"an old refusal\" >\"$1/reload\"");
    ck_assert_str_eq(errors_of(guard_service_reload, guard, &status), "");
    ck_assert_int_eq(status, 0);
    end_guard(pid);
}
END_TEST

START_TEST(hears_why_it_was_refused)
{
    int status;
    pid_t pid = start_guard(
        "trap 'echo \"pg_port was changed\" >\"$1/new\"; mv \"$1/new\" \"$1/reload\"' HUP; echo taken >\"$1/reload\"");
    ck_assert_ptr_nonnull(strstr(errors_of(guard_service_reload, guard, &status),
                                 "previous configuration: pg_port was changed\n"));
    ck_assert_int_eq(status, 1);
    end_guard(pid);
}
END_TEST

START_TEST(fails_when_the_guard_ends_instead)
{
    int status;
    pid_t pid = start_guard("trap 'exit 1' HUP");
    signal(SIGCHLD, SIG_IGN); /* systemd reaps it */
    ck_assert_ptr_nonnull(strstr(errors_of(guard_service_reload, guard, &status), "did not report"));
    ck_assert_int_eq(status, 1);
    end_guard(pid);
}
END_TEST

START_TEST(waits_until_it_has_stopped)
{
    int status;
    pid_t pid = start_guard("trap 'sleep 0.1; echo >\"$1/stopped\"; exit 0' TERM");
    signal(SIGCHLD, SIG_IGN);
    errors_of(guard_service_stop, guard, &status);
    ck_assert_int_eq(status, 0);
    ck_assert_int_eq(access(scratch_path("stopped"), F_OK), 0);
    errors_of(guard_service_stop, guard, &status);
    ck_assert_int_eq(status, 0); /* it is gone */
    end_guard(pid);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("guard_service");
    TCase *service = suite_case(suite, "service");
    tcase_add_loop_test(service, refuses_what_is_no_process, 0, ROWS(wrong));
    tcase_add_test(service, signals_no_other_program);
    tcase_add_test(service, hears_that_it_was_taken);
    tcase_add_test(service, hears_why_it_was_refused);
    tcase_add_test(service, fails_when_the_guard_ends_instead);
    tcase_add_test(service, waits_until_it_has_stopped);
    return suite_run(suite);
}
