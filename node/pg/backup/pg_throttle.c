#define _GNU_SOURCE /* sync_file_range */
#include "node/pg/backup/pg_throttle.h"

#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "mesh/io/system/procfs.h"
#include "mesh/io/util/clock.h"
#include "node/pg/state/hand_state.h"

enum { LOOK_MS = 5, BATCH_BYTES = 512 << 10, PAUSE_PER_FLUSH = 4, PAUSE_MAX_MS = 60000, NICENESS = 10 };

/* Unlike fsync(), sync_file_range() does not force a commit of the journal, for which the server's flushes would wait. */
static void flush_files(pid_t pid, const char *below)
{
    char path[FILE_PATH_SIZE];
    snprintf(path, sizeof path, "/proc/%d/fd", (int)pid);
    DIR *dir = opendir(path);
    for (struct dirent *d; dir && (d = readdir(dir));) {
        ssize_t n = readlinkat(dirfd(dir), d->d_name, path, sizeof path);
        if (n < (ssize_t)strlen(below) || strncmp(path, below, strlen(below)) != 0)
            continue;
        int fd = openat(dirfd(dir), d->d_name, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
        if (fd < 0)
            continue;
        sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER);
        close(fd);
    }
    if (dir)
        closedir(dir);
}

/* Sends `signal`, which may be 0, to all descendants of `parent`, and flushes their files below `flush` unless that is
 * NULL.  Returns how many bytes they have written. */
static uint64_t visit_children(pid_t parent, int signal, const char *flush) // NOLINT(misc-no-recursion)
{
    char name[48], children[1024], io[256], *at = children;
    uint64_t bytes = 0;
    snprintf(name, sizeof name, "task/%d/children", (int)parent);
    if (procfs_read(parent, name, children, sizeof children) == 0)
        return 0;
    for (pid_t pid; (pid = (pid_t)strtol(at, &at, 10)) > 1 && *at == ' ';) {
        const char *count = procfs_read(pid, "io", io, sizeof io) ? strstr(io, "wchar:") : NULL;
        kill(pid, signal);
        if (flush)
            flush_files(pid, flush);
        bytes +=
            (count ? strtoull(count + strlen("wchar:"), NULL, 10) : 0) + visit_children(pid, signal, flush);
    }
    return bytes;
}

uint64_t pg_throttle_read_free(const char *dir)
{
    struct statvfs f;
    return statvfs(dir, &f) == 0 ? (uint64_t)f.f_bavail * f.f_frsize : 0;
}

static void pause_programs(struct pg_throttle *t, uint64_t bytes)
{
    long long began = clock_ms();
    visit_children(getpid(), SIGSTOP, NULL);
    visit_children(getpid(), 0, t->dir);
    long long flush_ms = clock_ms() - began, ms = (long long)(bytes * 1000 / t->rate) - flush_ms;
    ms = ms > PAUSE_PER_FLUSH * flush_ms ? ms : PAUSE_PER_FLUSH * flush_ms;
    poll(&(struct pollfd){.fd = t->h->end, .events = POLLIN}, 1, ms < PAUSE_MAX_MS ? (int)ms : PAUSE_MAX_MS);
    t->is_full = t->is_full || pg_throttle_read_free(t->dir) < t->reserve;
    visit_children(getpid(), t->is_full || hand_ends(t->h) ? SIGKILL : SIGCONT, NULL);
}

static void *throttle_programs(void *arg)
{
    struct pg_throttle *t = arg;
    hand_files_as_postgres(t->h, true);
    for (uint64_t before = 0, owed = 0; !t->is_over; poll(NULL, 0, LOOK_MS)) {
        uint64_t now =
            visit_children(getpid(), 0, NULL); /* The sum falls when a program of ours has ended. */
        owed += now > before ? now - before : 0;
        before = now;
        if (owed >= BATCH_BYTES) {
            pause_programs(t, owed);
            owed = 0;
        }
    }
    return NULL;
}

bool pg_throttle_start(struct pg_throttle *t, struct problem *err)
{
    if (access("/proc/thread-self/children", F_OK) < 0 || access("/proc/self/io", F_OK) < 0)
        return problem_fact(err,
                            "cannot limit the rate, because the kernel does not account for I/O by process");
    prctl(PR_SET_CHILD_SUBREAPER, 1); /* A program that detaches itself then remains a descendant. */
    setpriority(PRIO_PROCESS, 0, NICENESS);
    return pthread_create(&t->thread, NULL, throttle_programs, t) == 0 ||
           problem_fact(err, "could not start a thread");
}

void pg_throttle_stop(struct pg_throttle *t)
{
    t->is_over = true;
    pthread_join(t->thread, NULL);
    visit_children(getpid(), SIGKILL, NULL);
}
