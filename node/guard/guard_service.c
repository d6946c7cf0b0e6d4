#include "node/guard/guard_service.h"

#include "mesh/io/system/procfs.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { PATH_SIZE = 512, LOOK_MS = 10, ANSWER_MS = 60000, REAP_MS = 1000 };

static pid_t read_pid(const char *text)
{
    char *end;
    errno = 0;
    long pid = strtol(text, &end, 10);
    if (!errno && !*end && pid > 1 && pid == (pid_t)pid)
        return (pid_t)pid;
    fprintf(stderr, "pgmesh-guard: invalid process ID \"%s\"\n", text);
    return -1;
}

/* ---- stop ---------------------------------------------------------------------------------------------------------- */

int guard_service_stop(const char *guard)
{
    if (!*guard)
        return 0;
    pid_t pid = read_pid(guard);
    if (pid < 0)
        return 2;

    int fd = (int)syscall(SYS_pidfd_open, pid, 0);
    if (fd < 0 || syscall(SYS_pidfd_send_signal, fd, SIGTERM, NULL, 0) < 0) {
        if (errno == ESRCH)
            return 0;
        fprintf(stderr, "pgmesh-guard: could not stop process %d: %s\n", (int)pid, strerror(errno));
        return 1;
    }

    struct pollfd p = {.fd = fd, .events = POLLIN};
    while (poll(&p, 1, -1) < 0 && errno == EINTR)
        continue;

    /* systemd kills at once what is left of a service whose main process it has reaped, and waits long otherwise. */
    for (int ms = 0; kill(pid, 0) == 0 && ms < REAP_MS; ms += LOOK_MS)
        poll(NULL, 0, LOOK_MS);
    return 0;
}

/* ---- reload -------------------------------------------------------------------------------------------------------- */

/* The folder in which the running guard has its lock: a changed configuration may name another one. */
static bool find_answer(pid_t guard, char path[static PATH_SIZE])
{
    static char text[8192];
    size_t n = procfs_read(guard, "cmdline", text, sizeof text);
    const char *lock = NULL;
    for (size_t i = 0; i < n && !lock; i += strlen(text + i) + 1)
        if (strcmp(text + i, "--lock") == 0)
            lock = text + i + sizeof "--lock";
    const char *slash = lock ? strrchr(lock, '/') : NULL;
    return slash &&
           snprintf(path, PATH_SIZE, "%.*s/" GUARD_RELOAD_FILE, (int)(slash - lock), lock) < PATH_SIZE;
}

static int print_answer(const char *path)
{
    char answer[4096];
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    ssize_t n = fd < 0 ? -1 : read(fd, answer, sizeof answer - 1);
    if (fd >= 0)
        close(fd);
    if (n < 0)
        return -1;
    answer[n] = '\0';
    if (strcmp(answer, GUARD_RELOAD_TAKEN "\n") == 0)
        return 0;
    fprintf(stderr, "pgmesh-guard: the member keeps its previous configuration: %s", answer);
    return 1;
}

int guard_service_reload(const char *guard)
{
    char path[PATH_SIZE];
    pid_t pid = read_pid(guard);
    if (pid < 0)
        return 2;
    if (!find_answer(pid, path)) {
        fprintf(stderr, "pgmesh-guard: process %d is not the guard of a member\n", (int)pid);
        return 1;
    }

    /* The answer to an earlier reload must not be taken for this one's. */
    unlink(path);
    if (kill(pid, SIGHUP) < 0) {
        fprintf(stderr, "pgmesh-guard: could not signal process %d: %s\n", (int)pid, strerror(errno));
        return 1;
    }

    int status = -1;
    for (int ms = 0; status < 0 && ms < ANSWER_MS && kill(pid, 0) == 0; ms += LOOK_MS) {
        poll(NULL, 0, LOOK_MS);
        status = print_answer(path);
    }

    if (status < 0)
        fprintf(stderr, "pgmesh-guard: the member did not report whether it accepted the configuration\n"
                        "HINT: See the member's log.\n");
    return status < 0 ? 1 : status;
}
