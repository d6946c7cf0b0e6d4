/* file_tree.c: see file_tree.h. */
#include "mesh/io/util/file_tree.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/util/listing.h"

void file_close(int fd)
{
    int error = errno;
    if (fd >= 0)
        close(fd);
    errno = error;
}

bool file_write_all(int fd, const void *bytes, size_t n)
{
    const uint8_t *at = bytes;
    while (n > 0) {
        ssize_t done = write(fd, at, n);
        if (done < 0 && errno == EINTR)
            continue;
        if (done <= 0)
            return false;
        at += done;
        n -= (size_t)done;
    }
    return true;
}

bool file_tree_copy_file(int from, int to)
{
    char block[16384];
    while (copy_file_range(from, NULL, to, NULL, 1 << 30, 0) > 0)
        continue;

    /* copy_file_range() does not work between all file systems, so continue from wherever it stopped. */
    for (;;) {
        ssize_t n = read(from, block, sizeof block);
        if (n <= 0)
            return n == 0;
        if (!file_write_all(to, block, (size_t)n))
            return false;
    }
}

/* `parent` describes the directory `at`, and is NULL at the top of the tree. */
static bool remove_entry(int at, const char *name, const struct stat *parent)
{
    struct stat st;
    if (fstatat(at, name, &st, AT_SYMLINK_NOFOLLOW) < 0)
        return errno == ENOENT;
    if (!S_ISDIR(st.st_mode))
        return unlinkat(at, name, 0) == 0;
    if (parent && st.st_dev != parent->st_dev) {
        errno = EBUSY;
        return false;
    }

    struct listing entries = listing_open_at(at, name, O_NOFOLLOW);
    bool ok = true;
    for (const char *entry; ok && (entry = listing_next(&entries));)
        ok = remove_entry(entries.fd, entry, &st);
    return listing_close(&entries) && ok && unlinkat(at, name, AT_REMOVEDIR) == 0;
}

bool file_tree_remove(int at, const char *name)
{
    return remove_entry(at, name, NULL);
}

static ssize_t read_and_close(int fd, char *out, size_t size)
{
    ssize_t n = fd >= 0 ? read(fd, out, size - 1) : -1;
    file_close(fd);
    out[n < 0 ? 0 : n] = '\0';
    return n;
}

ssize_t file_tree_read_start(const char *path, char *out, size_t size)
{
    return read_and_close(open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK), out, size);
}

ssize_t file_tree_read_start_at(int at, const char *name, char *out, size_t size)
{
    return read_and_close(openat(at, name, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOFOLLOW), out, size);
}

bool file_tree_sync_directory(const char *path)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool ok = fd >= 0 && fsync(fd) == 0;
    file_close(fd);
    return ok;
}

bool file_tree_sync_parent(const char *path)
{
    char parent[PATH_MAX];
    snprintf(parent, sizeof parent, "%s", path);
    char *slash = strrchr(parent, '/');
    if (slash)
        slash[slash == parent] = '\0';
    return file_tree_sync_directory(slash ? parent : ".");
}
