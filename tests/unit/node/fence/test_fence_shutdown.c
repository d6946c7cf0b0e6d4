/* A server that is thawed for a clean shutdown can reach no client, even if it ignores every signal. */
// LINK: node/fence/fence.c
// LINK: node/fence/fence_page.c
// LINK: node/fence/fence_shutdown.c
#undef _FORTIFY_SOURCE
#define _GNU_SOURCE
#include "node/fence/fence_shutdown.h"
#include "tests/unit/support/emulation.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

enum { SESSION_FD = 100, LISTENER_FD = 101 };

/* The exit status is 0 if neither the open session nor the waiting connection could be served. */
static int act_as_postgres(void)
{
    sigset_t stop;
    int received;
    sigemptyset(&stop);
    sigaddset(&stop, SIGINT);
    sigprocmask(SIG_BLOCK, &stop, NULL);
    if (send(SESSION_FD, "r", 1, MSG_NOSIGNAL) != 1 || sigwait(&stop, &received) != 0)
        return 2;
    return send(SESSION_FD, "C", 1, MSG_NOSIGNAL) == 1 || accept(LISTENER_FD, NULL, NULL) >= 0;
}

/* Without a cgroup, the fence knows PostgreSQL by the name of its program and by its working directory. */
static void exec_as_postgres(int session, int listener)
{
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    int self = open("/proc/self/exe", O_RDONLY);
    int copy = chdir(scratch) == 0 ? open("postgres", O_WRONLY | O_CREAT, 0700) : -1;
    while (sendfile(copy, self, NULL, 1 << 20) > 0)
        continue;
    close(copy);
    dup2(session, SESSION_FD);
    dup2(listener, LISTENER_FD);
    close_range(0, SESSION_FD - 1, 0); /* The test's own output may be a socket. */
    execl("./postgres", "postgres", "--server", NULL);
    _exit(3);
}

static pid_t start_frozen_server(struct fence *fence, const char *status)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    char path[FENCE_PATH], byte;
    int session[2], listener = socket(AF_UNIX, SOCK_STREAM, 0), waiting = socket(AF_UNIX, SOCK_STREAM, 0);
    snprintf(address.sun_path, sizeof address.sun_path, "%.90s/socket", scratch);
    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, session), 0);
    ck_assert_int_eq(bind(listener, (struct sockaddr *)&address, sizeof address), 0);
    ck_assert_int_eq(listen(listener, 1), 0);
    ck_assert_int_eq(connect(waiting, (struct sockaddr *)&address, sizeof address), 0);
    pid_t server = fork();
    if (server == 0)
        exec_as_postgres(session[1], listener);
    close(session[1]);
    ck_assert_int_eq(read(session[0], &byte, 1), 1);

    snprintf(path, sizeof path, "%.400s/postmaster.pid", scratch);
    FILE *file = fopen(path, "w");
    ck_assert_ptr_nonnull(file);
    fprintf(file, "%d\n%s\n0\n5432\n/tmp\n*\n0 0\n%s\n", (int)server, scratch, status);
    fclose(file);
    fence_attach(fence, "", scratch);
    fence_freeze(fence);
    return server;
}

START_TEST(a_thawed_server_reaches_nobody)
{
    struct fence fence;
    int status;
    pid_t server = start_frozen_server(&fence, "ready   ");
    ck_assert_pstr_eq(fence_shutdown_begin(&fence), NULL);
    ck_assert_int_eq(waitpid(server, &status, 0), server);
    ck_assert_int_eq(status, 0);
}
END_TEST

START_TEST(a_starting_server_stays_frozen)
{
    struct fence fence;
    start_frozen_server(&fence, "starting");
    ck_assert_pstr_eq(fence_shutdown_begin(&fence), "it has not finished starting");
    ck_assert(fence_is_frozen(&fence));
    ck_assert(fence_kill(&fence, 20000));
}
END_TEST

/* A test cannot make a volume hang, so this replaces the function that reads from it. */
static bool volume_hangs;
ssize_t pread(int fd, void *to, size_t n, off_t at)
{
    if (volume_hangs)
        pause();
    return syscall(SYS_pread64, fd, to, n, at);
}

START_TEST(a_hung_volume_does_not_block_the_caller)
{
    struct fence fence;
    start_frozen_server(&fence, "ready   ");
    volume_hangs = true;
    ck_assert_int_ge(fence_shutdown_request(&fence), 0);
    ck_assert_pstr_eq(fence_shutdown_begin(&fence), "could not read its postmaster.pid in time");
    ck_assert(fence_is_frozen(&fence));
    volume_hangs = false;
    ck_assert(fence_kill(&fence, 20000));
}
END_TEST

int main(int argc, char **argv)
{
    (void)argv;
    if (argc > 1)
        return act_as_postgres();
    Suite *s = suite_create("fence_shutdown");
    TCase *t = suite_case(s, "shutdown");
    tcase_add_checked_fixture(t, scratch_open, scratch_close);
    if (!skip_if_emulated("shutdown", "an emulated postmaster looks like QEMU to the fence")) {
        tcase_add_test(t, a_thawed_server_reaches_nobody);
        tcase_add_test(t, a_starting_server_stays_frozen);
        tcase_add_test(t, a_hung_volume_does_not_block_the_caller);
    }
    return suite_run(s);
}
