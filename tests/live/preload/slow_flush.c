/* slow_flush.so: a disk that works, but slowly.
 *
 * Loaded by LD_PRELOAD.  Each fdatasync() of a WAL segment first sleeps for the milliseconds that the file named by
 * SLOW_FLUSH holds.  Without that file, nothing is delayed. */
#define _GNU_SOURCE
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static bool is_wal(int fd)
{
    char link[64], path[1024] = "";
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    return readlink(link, path, sizeof path - 1) > 0 && strstr(path, "/pg_wal/") != NULL;
}

static long read_delay_ms(void)
{
    char text[16] = "";
    const char *path = getenv("SLOW_FLUSH");
    FILE *file = path ? fopen(path, "re") : NULL;
    if (!file)
        return 0;
    long ms = fgets(text, sizeof text, file) ? strtol(text, NULL, 10) : 0;
    fclose(file);
    return ms;
}

int fdatasync(int fd)
{
    long ms = is_wal(fd) ? read_delay_ms() : 0;
    struct timespec left = {.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000};
    while (ms > 0 && nanosleep(&left, &left) != 0)
        continue;
    return (int)syscall(SYS_fdatasync, fd);
}
