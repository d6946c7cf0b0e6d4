/* disk_tester.c: see disk_tester.h. */
#include "mesh/io/system/disk_tester.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "mesh/io/util/clock.h"

/* The child has no other descriptors, except those that its test opens. */
enum { PARENT_FD, LOCK_FD, FIRST_FREE_FD };
/* A file lock cannot be polled, and the wait for it counts as the disk's, so we look often. */
enum { LOCK_EVERY_MS = 20 };

static int lock_file = -1;

void disk_tester_set_lock_file(int fd)
{
    lock_file = fd;
}

/* ---- the child ---- */

static void send_answer(struct disk_answer *answer)
{
    answer->at = clock_now();
    send(PARENT_FD, answer, sizeof *answer, MSG_NOSIGNAL);
}

void disk_tester_begin_step(struct disk_answer *answer)
{
    send_answer(answer);
}

/* Others recognize an agent or a witness by its command line, so the child overwrites that. */
static void rename_child(enum disk_kind kind)
{
    static const char *const names[] = {[DISK_STATE] = "state",
                                        [DISK_LOG] = "log",
                                        [DISK_WAL] = "WAL",
                                        [DISK_DATA] = "data",
                                        [DISK_TABLESPACES] = "tablespaces"};
    char piece[512];
    size_t size = 0;
    int fd = open("/proc/self/cmdline", O_RDONLY | O_CLOEXEC);
    for (ssize_t n = read(fd, piece, sizeof piece); n > 0; n = read(fd, piece, sizeof piece))
        size += (size_t)n;
    close(fd);

    memset(program_invocation_name, 0, size);
    snprintf(program_invocation_name, size, "pgmesh-disk %s", names[kind]);
    prctl(PR_SET_NAME, "pgmesh-disk");
}

static bool is_predecessor_gone(enum disk_kind kind)
{
    struct flock byte = {.l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = kind, .l_len = 1};
    return lock_file < 0 || fcntl(LOCK_FD, F_SETLK, &byte) == 0 || (errno != EAGAIN && errno != EACCES);
}

/* The previous child is waiting for the same disk, so this counts as a test.  Returns false if the parent is gone. */
static bool await_predecessor(enum disk_kind kind)
{
    if (is_predecessor_gone(kind))
        return true;

    disk_tester_begin_step(&(struct disk_answer){0});
    while (!is_predecessor_gone(kind))
        if (poll(&(struct pollfd){.fd = PARENT_FD}, 1, LOCK_EVERY_MS) > 0)
            return false;
    return true;
}

static void serve_orders(const struct disk_test *test)
{
    struct disk_order order;
    while (TEMP_FAILURE_RETRY(recv(PARENT_FD, &order, sizeof order, 0)) == (ssize_t)sizeof order) {
        struct disk_answer answer = {.has_released = order.must_release};
        if (order.must_release)
            test->release();
        else
            test->run(&order, &answer);

        answer.is_final = true;
        send_answer(&answer);
    }

    if (test->release != NULL)
        test->release();
}

[[noreturn]] static void run_child(const struct disk_test *test, int parent)
{
    dup2(parent, PARENT_FD);
    dup2(lock_file >= 0 ? lock_file : parent, LOCK_FD);
    closefrom(FIRST_FREE_FD);
    rename_child(test->kind);

    if (await_predecessor(test->kind))
        serve_orders(test);
    _exit(0);
}

/* ---- the parent ---- */

static int start_child(struct disk_tester *t, const struct disk_test *test)
{
    if (t->child != 0 && waitpid(t->child, NULL, WNOHANG) == 0)
        return EBUSY;
    t->child = 0;

    int ends[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
        return errno;

    pid_t child = fork();
    if (child == 0)
        run_child(test, ends[1]);

    int error = errno;
    close(ends[1]);
    if (child < 0) {
        close(ends[0]);
        return error;
    }

    *t = (struct disk_tester){.child = child, .socket = ends[0], .is_connected = true};
    return 0;
}

int disk_tester_order(struct disk_tester *t, const struct disk_test *test, const struct disk_order *order)
{
    int error = t->is_connected ? 0 : start_child(t, test);
    if (error != 0)
        return error;
    if (send(t->socket, order, sizeof *order, MSG_DONTWAIT | MSG_NOSIGNAL) < 0)
        return errno;

    if (t->pending++ == 0)
        t->began = clock_now();
    return 0;
}

bool disk_tester_receive(struct disk_tester *t, struct disk_answer *answer)
{
    if (!t->is_connected)
        return false;

    ssize_t n = recv(t->socket, answer, sizeof *answer, MSG_DONTWAIT);
    if (n < 0 && errno == EAGAIN)
        return false;
    if (n != (ssize_t)sizeof *answer) {
        /* Somebody has killed the child, and the next order starts another. */
        disk_tester_close(t);
        return false;
    }

    answer->took_ms = disk_tester_measure_wait(t, answer->at);
    t->pending -= answer->is_final;
    t->has_step = !answer->is_final;
    t->began = answer->at;
    return true;
}

int64_t disk_tester_measure_wait(const struct disk_tester *t, instant now)
{
    int64_t ms = t->pending > 0 ? span_to_ms(instant_elapsed_least(now, t->began)) : 0;
    return ms > 0 ? ms : 0;
}

void disk_tester_discount(struct disk_tester *t, int64_t paused_ms, instant now)
{
    if (t->pending > 0)
        t->began = instant_min(instant_add(t->began, span_ms(paused_ms)), now);
}

void disk_tester_close(struct disk_tester *t)
{
    if (t->is_connected)
        close(t->socket);
    *t = (struct disk_tester){.child = t->child};
}
