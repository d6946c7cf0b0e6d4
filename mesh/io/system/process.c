#include "mesh/io/system/process.h"

#include "mesh/io/system/log.h"

#include <errno.h>
#include <fcntl.h>
#include <link.h>
#include <linux/capability.h>
#include <malloc.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { LOCKED_LEAST = 1 << 30 };

static struct {
    bool lowered;
    struct rlimit former;
} core;

void process_begin(void)
{
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
        if (fcntl(fd, F_GETFD) < 0 && errno == EBADF &&
            open("/dev/null", fd == STDIN_FILENO ? O_WRONLY : O_RDONLY) != fd)
            abort(); /* the lowest free descriptor is this one, unless there is no /dev/null */
}

int process_end(const char *program, int status)
{
    bool lost = ferror(stdout);
    errno = 0;
    lost = fflush(stdout) != 0 || lost;
    if (!lost)
        return status;
    fprintf(stderr, "%s: could not write to standard output%s%s\n", program, errno ? ": " : "",
            errno ? strerror(errno) : "");
    return status == 0 ? 1 : status;
}

sigset_t process_block_signals(void)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGTERM);
    sigaddset(&set, SIGINT);
    sigaddset(&set, SIGHUP);
    pthread_sigmask(SIG_BLOCK, &set, NULL);
    signal(SIGPIPE, SIG_IGN);
    return set;
}

void process_no_core(void)
{
    if (core.lowered || getrlimit(RLIMIT_CORE, &core.former) != 0)
        return;
    struct rlimit none = {.rlim_cur = 0, .rlim_max = core.former.rlim_max};
    core.lowered = setrlimit(RLIMIT_CORE, &none) == 0;
}

static void raise_descriptors(void)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
        return;
    limit.rlim_cur = limit.rlim_max;
    setrlimit(RLIMIT_NOFILE, &limit);
}

/* A library's code and constants: whatever of them is needed again is read from the file's pages in memory.  Relocated data
 * lies in writable segments and stays. */
static int give_back_segments(struct dl_phdr_info *object, size_t size, void *main_seen)
{
    bool *seen = main_seen;
    (void)size;
    for (int i = 0; *seen && i < object->dlpi_phnum; i++) {
        const ElfW(Phdr) *p = &object->dlpi_phdr[i];
        uintptr_t page = (uintptr_t)sysconf(_SC_PAGESIZE),
                  from = (object->dlpi_addr + p->p_vaddr) & ~(page - 1);
        if (p->p_type == PT_LOAD && !(p->p_flags & PF_W))
            madvise((void *)from, object->dlpi_addr + p->p_vaddr + p->p_memsz - from, MADV_DONTNEED);
    }
    *seen = true; /* the first one is the program itself, which is kept whole */
    return 0;
}

/* Linking touches every library's symbols and relocations, also of the thirty that came with others and are never called:
 * a third of what would be locked. */
static void give_back_start(void)
{
    bool main_seen = false;
    dl_iterate_phdr(give_back_segments, &main_seen);
}

static bool write_oom_score(const char *score, size_t n)
{
    int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
    bool good = fd >= 0 && write(fd, score, n) == (ssize_t)n;
    if (fd >= 0)
        close(fd);
    return good;
}

/* Once all is locked, mmap() fails at the limit: a thread's stack could not be had then, and ZeroMQ would abort. */
static bool may_lock(void)
{
    struct rlimit most;
    struct __user_cap_header_struct ours = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct may[2] = {0};
    if (getrlimit(RLIMIT_MEMLOCK, &most) == 0 && most.rlim_cur >= LOCKED_LEAST)
        return true;
    return syscall(SYS_capget, &ours, may) == 0 && (may[0].effective >> CAP_IPC_LOCK & 1);
}

static void lock_memory(void)
{
    if (!may_lock())
        log_event(LOG_LEVEL_INFO, "realtime",
                  "could not lock memory: LimitMEMLOCK (ulimit -l) is below 1 GB; set it to infinity");
    /* ONFAULT: locks what is used, so the price is what the process needs and not what the libraries reserve. */
    else if (mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT) != 0)
        log_event(LOG_LEVEL_INFO, "realtime", "could not lock memory: %s", strerror(errno));
}

bool process_harden(bool realtime)
{
    process_no_core();
    mallopt(M_ARENA_MAX, 1);
    give_back_start();
    raise_descriptors();
    if (!realtime)
        return false;
    struct sched_param priority = {.sched_priority = 1};
    bool granted = sched_setscheduler(0, SCHED_RR | SCHED_RESET_ON_FORK, &priority) == 0;
    if (!granted)
        log_event(LOG_LEVEL_INFO, "realtime", "could not set real-time priority: %s; continuing at normal "
            "priority", strerror(errno));
    lock_memory();
    write_oom_score("-900", 4);
    return granted;
}

void process_child(void)
{
    write_oom_score("0", 1);
    if (core.lowered)
        setrlimit(RLIMIT_CORE, &core.former);
}
