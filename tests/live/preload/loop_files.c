/* loop_files.so: reports on standard error each file that the event loop's thread uses between two of its turns.
 *
 * Loaded by LD_PRELOAD.  The loop is recognized by the size of its epoll_wait().  What the thread does before its first
 * turn and after its last one is not reported. */
#undef _FORTIFY_SOURCE
#undef _FILE_OFFSET_BITS
#define _GNU_SOURCE
#include <dlfcn.h>
#include <string.h>

enum { EVENTS_PER_TURN = 512 };

/* The headers that declare the replaced functions are left out, because their types do not matter here. */
int snprintf(char *text, size_t size, const char *format, ...);
int dprintf(int fd, const char *format, ...);
int epoll_wait(int fd, void *events, int most, int timeout);

static __thread bool is_loop;
static __thread char used[512];

static void note_use(const char *call, const char *path)
{
    if (is_loop && strncmp(path, "/proc/", 6) != 0 && strncmp(path, "/sys/", 5) != 0)
        snprintf(used, sizeof used, "%s %s", call, path);
}

int epoll_wait(int fd, void *events, int most, int timeout)
{
    int (*real)(int, void *, int, int) = dlsym(RTLD_NEXT, "epoll_wait");
    if (most == EVENTS_PER_TURN && !is_loop) {
        is_loop = true;
        dprintf(2, "loop_files: watching\n");
    } else if (most == EVENTS_PER_TURN && used[0] != '\0') {
        dprintf(2, "loop_files: used: %s\n", used);
        used[0] = '\0';
    }
    return real(fd, events, most, timeout);
}

/* All arguments of these functions are passed in registers, so one signature serves for all. */
typedef void *call(void *, void *, void *, void *);
#define WATCH(name, path) \
    call name; \
    void *name(void *a, void *b, void *c, void *d) \
    { \
        note_use(#name, path); \
        return ((call *)dlsym(RTLD_NEXT, #name))(a, b, c, d); \
    }

WATCH(open, a)
// NOLINTNEXTLINE(bugprone-reserved-identifier)
WATCH(__open_2, a)
WATCH(openat, b)
WATCH(statvfs, a)
WATCH(opendir, a)
WATCH(fopen, a)
WATCH(stat, a)
WATCH(lstat, a)
WATCH(access, a)
WATCH(rename, a)
WATCH(unlink, a)
WATCH(fsync, "")
WATCH(fdatasync, "")
