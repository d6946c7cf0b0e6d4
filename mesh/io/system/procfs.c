/* procfs.c: see procfs.h. */
#include "mesh/io/system/procfs.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sysmacros.h>
#include <unistd.h>

enum { PATH_SIZE = 320, FIELD_STATE = 3, FIELD_START_TIME = 22 };

static const char *format_path(char path[static PATH_SIZE], pid_t pid, const char *file)
{
    snprintf(path, PATH_SIZE, "/proc/%d/%s", (int)pid, file);
    return path;
}

size_t procfs_read(pid_t pid, const char *file, char *out, size_t size)
{
    char path[PATH_SIZE];
    int fd = open(format_path(path, pid, file), O_RDONLY | O_CLOEXEC);
    ssize_t n = fd >= 0 ? read(fd, out, size - 1) : 0;
    if (fd >= 0)
        close(fd);
    size_t length = n > 0 ? (size_t)n : 0;
    out[length] = '\0';
    return length;
}

bool procfs_read_link(pid_t pid, const char *file, char *out, size_t size)
{
    char path[PATH_SIZE];
    ssize_t n = readlink(format_path(path, pid, file), out, size - 1);
    out[n > 0 ? n : 0] = '\0';
    return n > 0 && (size_t)n < size - 1;
}

bool procfs_read_stat(pid_t pid, struct procfs_stat *out)
{
    char text[1024];
    procfs_read(pid, "stat", text, sizeof text);
    const char *at = strrchr(text, ')'); /* the name before it may contain anything */
    if (at == NULL || at[1] != ' ' || at[2] == '\0')
        return false;
    at++;
    *out = (struct procfs_stat){.state = at[1], .parent = (pid_t)strtol(at + 2, NULL, 10)};
    for (int field = FIELD_STATE; at != NULL && field < FIELD_START_TIME; field++)
        at = strchr(at + 1, ' ');
    out->start_ticks = at != NULL ? strtoull(at, NULL, 10) : 0;
    return true;
}

bool procfs_identify(const char *path, struct stat *out)
{
    struct statx found;
    if (statx(AT_FDCWD, path, AT_STATX_DONT_SYNC, STATX_INO, &found) < 0)
        return false;
    *out =
        (struct stat){.st_dev = makedev(found.stx_dev_major, found.stx_dev_minor), .st_ino = found.stx_ino};
    return true;
}

bool procfs_works_in(pid_t pid, const struct stat *directory)
{
    char path[PATH_SIZE];
    struct stat cwd;
    return procfs_identify(format_path(path, pid, "cwd"), &cwd) && cwd.st_dev == directory->st_dev &&
           cwd.st_ino == directory->st_ino;
}
