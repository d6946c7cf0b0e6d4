/* Reading /proc/PID, also of a process whose name looks like the fields that follow it. */
#include "mesh/io/system/procfs.h"
#include "tests/unit/support/suite.h"

#include <limits.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

/* The process is a child, because an emulator makes up the files of the process that asks. */
START_TEST(a_live_process_is_read)
{
    struct procfs_stat child, runner;
    struct stat here, proc;
    char text[8];
    pid_t pid = fork();
    if (pid == 0)
        _exit(prctl(PR_SET_PDEATHSIG, SIGKILL) || prctl(PR_SET_NAME, "a) Z 1 (b") || raise(SIGSTOP));
    ck_assert_int_eq(waitpid(pid, NULL, WUNTRACED), pid);
    ck_assert(procfs_read_stat(pid, &child) && procfs_read_stat(getppid(), &runner));
    ck_assert(child.state == 'T' && child.parent == getpid());
    ck_assert(runner.start_ticks > 0 && child.start_ticks >= runner.start_ticks);
    ck_assert_uint_eq(procfs_read(pid, "comm", text, sizeof text), sizeof text - 1);
    ck_assert_str_eq(text, "a) Z 1 ");
    ck_assert(!procfs_read_link(pid, "exe", text, sizeof text));
    ck_assert(stat(".", &here) == 0 && stat("/proc", &proc) == 0);
    ck_assert(procfs_works_in(pid, &here) && !procfs_works_in(pid, &proc));
    ck_assert(kill(pid, SIGKILL) == 0 && waitpid(pid, NULL, 0) == pid);
}
END_TEST

START_TEST(a_process_that_is_gone_gives_nothing)
{
    struct procfs_stat gone;
    char text[64] = "stale";
    ck_assert(!procfs_read_stat(INT_MAX, &gone));
    ck_assert(procfs_read(INT_MAX, "comm", text, sizeof text) == 0 && text[0] == '\0');
    ck_assert(!procfs_read_link(INT_MAX, "exe", text, sizeof text));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("procfs");
    TCase *tcase = suite_case(suite, "read");
    tcase_add_test(tcase, a_live_process_is_read);
    tcase_add_test(tcase, a_process_that_is_gone_gives_nothing);
    return suite_run(suite);
}
