/* A kill also ends a postmaster that was forked a moment ago, which neither kind of fence can see yet. */
// LINK: node/fence/fence.c
#define _GNU_SOURCE /* syscall */
#include "node/fence/fence.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#include <signal.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

START_TEST(a_postmaster_that_is_not_inside_yet_is_killed)
{
    struct fence fence;
    fence_attach(&fence, "", scratch);
    pid_t child = fork();
    if (child == 0)
        _exit((int)sleep(60));
    int pidfd = (int)syscall(SYS_pidfd_open, child, 0), status = 0;
    ck_assert_int_ge(pidfd, 0);
    ck_assert(!fence_has(&fence, child));

    ck_assert(fence_kill_started(&fence, pidfd, 20000));
    ck_assert_int_eq(waitpid(child, &status, WNOHANG), child);
    ck_assert(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
    ck_assert(fence_kill_started(&fence, pidfd, 0) && fence_kill_started(&fence, -1, 0));
    close(pidfd);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("fence");
    TCase *t = suite_case(s, "fence");
    tcase_add_checked_fixture(t, scratch_open, scratch_close);
    tcase_add_test(t, a_postmaster_that_is_not_inside_yet_is_killed);
    return suite_run(s);
}
