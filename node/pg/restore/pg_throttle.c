#include "node/pg/restore/pg_throttle.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/system/procfs.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/util/listing.h"
#include "node/pg/state/hand_state.h"

enum {
    /* The programs get a twentieth of the disk's time, as other background work does (pg_pace.h). */
    DISK_SHARE = 20,
    /* A commit queues behind at most one slice. */
    SLICE_BYTES = 128 << 10,
    SLICES_MAX = 256,
    /* A longer wait for the disk is more likely the server's own doing. */
    SLOWEST_MAX_US = 15000,
    DECAY = 64
};
enum { WAIT_MAX_MS = 100, IDLE_LOOK_MS = 5, NICENESS = 10 };

static void rest(const struct pg_throttle *t, int64_t us)
{
    if (us >= 1000)
        poll(&(struct pollfd){t->h->end, POLLIN, 0}, 1, us < 60000000 ? (int)(us / 1000) : 60000);
}

/* Leaves the disk alone in proportion to the time for which it was in use. */
static void yield_disk(struct pg_throttle *t, instant began)
{
    int64_t us = span_to_us(instant_elapsed_most(clock_now(), began));
    if (us > t->slowest_us) /* A long wait is more likely the server's own doing. */
        t->slowest_us = us < SLOWEST_MAX_US ? us : SLOWEST_MAX_US;
    rest(t, us * (DISK_SHARE - 1));
}

/* A commit queues behind whatever is being written, so a file is flushed in slices.  Unlike fsync(), sync_file_range() does
 * not force a commit of the journal. */
static void flush_files(struct pg_throttle *t, pid_t pid)
{
    char path[FILE_PATH_SIZE];
    struct stat st;

    snprintf(path, sizeof path, "/proc/%d/fd", (int)pid);
    struct listing descriptors = listing_open(path, "");
    for (const char *name; (name = listing_next(&descriptors));) {
        /* Only the files of the copy that were written since the last pause need a flush. */
        ssize_t n = readlinkat(descriptors.fd, name, path, sizeof path);
        if (n < (ssize_t)strlen(t->dir) || strncmp(path, t->dir, strlen(t->dir)) != 0 ||
            fstatat(descriptors.fd, name, &st, 0) < 0 || st.st_mtime < t->resumed_s - 1)
            continue;

        int fd = openat(descriptors.fd, name, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
        off_t slice = (st.st_size / SLICES_MAX / SLICE_BYTES + 1) * SLICE_BYTES;
        for (off_t at = 0; fd >= 0 && at < st.st_size; at += slice) {
            instant began = clock_now();
            sync_file_range(fd, at, slice, SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER);
            yield_disk(t, began);
        }
        close(fd);
    }
    listing_abandon(&descriptors);
}

enum visit { COUNT_BYTES, COUNT_WAITING, FLUSH };

/* Sends `signal`, which may be 0, to all descendants of `parent`.  Counts the bytes that they have written, or how many of
 * them are waiting for the disk. */
// NOLINTNEXTLINE(misc-no-recursion)
static uint64_t visit_children(struct pg_throttle *t, pid_t parent, int signal, enum visit what)
{
    char name[48], children[1024], text[256], *at = children;
    const char *counter = t->counts_reads ? "read_bytes:" : "wchar:";
    uint64_t sum = 0;
    snprintf(name, sizeof name, "task/%d/children", (int)parent);
    if (procfs_read(parent, name, children, sizeof children) == 0)
        return 0;

    for (;;) {
        pid_t pid = (pid_t)strtol(at, &at, 10);
        if (pid <= 1 || *at != ' ')
            break;

        const char *count = procfs_read(pid, "io", text, sizeof text) ? strstr(text, counter) : NULL;
        bool uses_disk = count && !strstr(text, "\nwrite_bytes: 0\n");
        if (what == FLUSH && uses_disk)
            flush_files(t, pid);
        if (what == COUNT_WAITING && uses_disk)
            sum += procfs_read(pid, "stat", text, sizeof text) && strstr(text, ") D ");
        sum += what == COUNT_BYTES && count ? strtoull(count + strlen(counter), NULL, 10) : 0;
        sum += visit_children(t, pid, signal, what);
        kill(pid, signal); /* This comes last, because the children of a killed process would be missed. */
    }
    return sum;
}

/* A program that is in an fsync() of its own stops only afterwards.  A volume with a burst allowance is fast until that is used
 * up, so the slowest recent write also determines the pause. */
static void pause_programs(struct pg_throttle *t, uint64_t bytes)
{
    long long stopped_ms = clock_ms();
    instant began = clock_now();
    int waited_ms = 0;
    while (visit_children(t, getpid(), SIGSTOP, COUNT_WAITING) > 0 && waited_ms++ < WAIT_MAX_MS)
        poll(NULL, 0, 1);
    if (waited_ms > 0)
        yield_disk(t, began);
    visit_children(t, getpid(), 0, FLUSH);
    int64_t by_rate = (int64_t)(bytes * 1000000 / t->rate), by_disk = t->slowest_us * DISK_SHARE;
    rest(t, (by_rate > by_disk ? by_rate : by_disk) - (clock_ms() - stopped_ms) * 1000);
    t->slowest_us -= t->slowest_us / DECAY;
    t->resumed_s = time(NULL);
    visit_children(t, getpid(), hand_ends(t->h) ? SIGKILL : SIGCONT, COUNT_BYTES);
}

static void *throttle_programs(void *arg)
{
    struct pg_throttle *t = arg;
    hand_files_as_postgres(t->h, true);
    for (uint64_t before = 0, now, idle = 0; !t->is_over; before = now) {
        poll(NULL, 0, idle < WAIT_MAX_MS ? 1 : IDLE_LOOK_MS);
        now = visit_children(t, getpid(), 0, COUNT_BYTES); /* The sum falls when a program ends. */
        idle = now > before ? 0 : idle + 1;
        if (now > before)
            pause_programs(t, now - before);
    }
    return NULL;
}

bool pg_throttle_start(struct pg_throttle *t, struct problem *err)
{
    if (access("/proc/thread-self/children", F_OK) < 0 || access("/proc/self/io", F_OK) < 0)
        return problem_fact(err,
                            "cannot limit the rate, because the kernel does not account for I/O by process");
    prctl(PR_SET_CHILD_SUBREAPER, 1); /* A program that detaches itself then remains a descendant. */
    int error = pthread_create(&t->thread, NULL, throttle_programs, t);
    setpriority(PRIO_PROCESS, 0, NICENESS); /* That thread keeps its priority, because it must be on time. */
    return error == 0 || problem_fact(err, "could not start a thread");
}

void pg_throttle_stop(struct pg_throttle *t)
{
    t->is_over = true;
    pthread_join(t->thread, NULL);
    visit_children(t, getpid(), SIGKILL, COUNT_BYTES);
}
