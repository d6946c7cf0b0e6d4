/* fence_shutdown.c: see fence_shutdown.h. */
#include "node/fence/fence_shutdown.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "mesh/io/system/postmaster_pid.h"
#include "mesh/io/system/procfs.h"
#include "node/fence/fence_page.h"

enum {
    PROCESSES_MAX = 8192,
    DESCRIPTORS_MAX = 1024,
    LOOK_MS = 5,
    READ_MS = 1000, /* The data directory's volume may hang, and this wait is part of WORK_MS. */
    WORK_MS = 2500  /* The guard feeds no watchdog meanwhile. */
};

static int read_option(int socket, int name)
{
    int value = -1;
    socklen_t size = sizeof value;
    return getsockopt(socket, SOL_SOCKET, name, &value, &size) == 0 ? value : -1;
}

static bool shut_socket(int socket)
{
    /* No client uses datagrams, but syslog does, and so do the statistics before PostgreSQL 15. */
    if (read_option(socket, SO_TYPE) == SOCK_DGRAM)
        return true;
    if (shutdown(socket, SHUT_RDWR) < 0 && errno != ENOTCONN)
        return false;
    /* A Unix socket keeps its queue, and the postmaster may have been frozen just before accept(). */
    while (read_option(socket, SO_ACCEPTCONN) == 1) {
        int client = accept4(socket, NULL, NULL, SOCK_CLOEXEC);
        if (client < 0)
            return errno == EINVAL || errno == EAGAIN;
        close(client);
    }
    return true;
}

static bool shut_descriptor(int process, DIR *descriptors, const char *name)
{
    static const char prefix[] = "socket:";
    char target[sizeof prefix] = "";
    if (readlinkat(dirfd(descriptors), name, target, sizeof target - 1) < 0)
        return false;
    if (strcmp(target, prefix) != 0)
        return true;
    int socket = (int)syscall(SYS_pidfd_getfd, process, (int)strtol(name, NULL, 10), 0);
    if (socket < 0)
        return false;
    bool ok = shut_socket(socket);
    close(socket);
    return ok;
}

static bool disconnect_process(pid_t pid)
{
    char path[32];
    snprintf(path, sizeof path, "/proc/%d/fd", (int)pid);
    int process = (int)syscall(SYS_pidfd_open, pid, 0);
    if (process < 0)
        return false;

    /* A listing that fails halfway is a failure, because a socket that was missed could still reach a
     * client. */
    DIR *descriptors = opendir(path);
    bool ok = descriptors != NULL;
    while (ok) {
        errno = 0;
        const struct dirent *d = readdir(descriptors);
        if (!d) {
            ok = errno == 0;
            break;
        }
        ok = d->d_name[0] == '.' || shut_descriptor(process, descriptors, d->d_name);
    }
    if (descriptors)
        closedir(descriptors);
    close(process);
    return ok;
}

/* After SIGTERM the archiver begins no other file, so the last segment stays out of an archive that a new primary may be
 * using.  A running archive_command is left alone, because its file was complete under the lease. */
static bool signal_processes(pid_t postmaster, const pid_t *pids, int n)
{
    for (int i = 0; i < n; i++) {
        struct procfs_stat s;
        if (!procfs_read_stat(pids[i], &s) || (s.parent == postmaster && kill(pids[i], SIGTERM) < 0))
            return false;
    }
    return kill(postmaster, SIGINT) == 0;
}

/* Only such a child reads the data directory, because its volume may hang.  The child keeps no descriptor but `kept`, so
 * that it holds neither the guard's lock nor its watchdog while it hangs. */
static pid_t fork_reader(int kept)
{
    pid_t parent = getpid(), child = fork();
    if (child != 0)
        return child;
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 || getppid() != parent)
        _exit(1);
    for (int fd = 0; fd < DESCRIPTORS_MAX; fd++)
        if (fd != kept)
            close(fd);
    return 0;
}

int fence_shutdown_request(const struct fence *f)
{
    struct postmaster_pid file;
    pid_t child = fork_reader(-1);
    if (child != 0)
        return child < 0 ? -1 : (int)syscall(SYS_pidfd_open, child, 0);
    bool is_named = postmaster_pid_read(f->data_dir, &file) && file.pid > 1;
    struct pollfd ended = {.fd = is_named ? (int)syscall(SYS_pidfd_open, file.pid, 0) : -1, .events = POLLIN};
    /* The process is checked after it was opened, so that the signal cannot reach a later one with its number. */
    if (ended.fd >= 0 && fence_has(f, file.pid) &&
        syscall(SYS_pidfd_send_signal, ended.fd, SIGINT, NULL, 0) == 0)
        while (poll(&ended, 1, -1) < 0 && errno == EINTR)
            continue;
    _exit(0);
}

/* Returns 0 if the server has not finished starting, and -1 if its postmaster.pid cannot be read in time. */
static pid_t find_started_postmaster(const struct fence *f)
{
    struct postmaster_pid file;
    int ends[2];
    pid_t found = -1;
    if (pipe2(ends, O_CLOEXEC) < 0)
        return -1;

    pid_t child = fork_reader(ends[1]);
    if (child == 0) {
        found = postmaster_pid_read(f->data_dir, &file) && (file.ready || file.stopping) ? file.pid : 0;
        _exit(write(ends[1], &found, sizeof found) < 0);
    }

    close(ends[1]);
    if (poll(&(struct pollfd){.fd = ends[0], .events = POLLIN}, 1, READ_MS) <= 0 ||
        read(ends[0], &found, sizeof found) != sizeof found)
        found = -1;
    close(ends[0]);
    if (child > 0)
        kill(child, SIGKILL);
    return found;
}

static const char *fail_without_errno(const char *step)
{
    errno = 0;
    return step;
}

const char *fence_shutdown_begin(const struct fence *f)
{
    static pid_t pids[PROCESSES_MAX];
    instant end = instant_add(fence_now(), span_ms(WORK_MS));

    /* A process that is still inside a system call could come out of it with a new socket or a new child. */
    while (!fence_is_frozen(f)) {
        if (fence_is_empty(f) || instant_due_any(fence_now(), end))
            return fail_without_errno("its processes are not all frozen");
        poll(NULL, 0, LOOK_MS);
    }

    pid_t postmaster = find_started_postmaster(f);
    if (postmaster < 0)
        return fail_without_errno("could not read its postmaster.pid in time");
    /* A server that is starting may not have opened its sockets yet. */
    if (postmaster == 0 || !fence_has(f, postmaster))
        return fail_without_errno("it has not finished starting");

    int n = fence_list(f, pids, PROCESSES_MAX);
    if (n == 0 || n == PROCESSES_MAX)
        return fail_without_errno("could not list its processes");

    for (int i = 0; i < n; i++) {
        if (instant_due_any(fence_now(), end))
            return fail_without_errno("disconnecting its clients took too long");
        if (!disconnect_process(pids[i]))
            return "could not disconnect its clients";
    }

    /* The server is thawed only now that no client can hear from it. */
    if (!signal_processes(postmaster, pids, n))
        return "could not signal its processes";
    return fence_thaw(f) ? NULL : "could not resume its processes";
}
