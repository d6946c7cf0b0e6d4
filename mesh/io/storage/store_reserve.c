/* store_reserve.c: see store_reserve.h. */
#include "mesh/io/storage/store_reserve.h"
#include "mesh/io/util/file_tree.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

/* PostgreSQL can take the freed space before the save does, so the reserve lasts for several attempts. */
enum { RELEASE_BYTES = 128 * 1024, RESERVE_BYTES = 8 * RELEASE_BYTES, REFILL_BYTES = 8 * 1024 };

static int open_reserve(int state_fd, int flags, off_t *size)
{
    struct stat st;
    int fd = openat(state_fd, "store.reserve", O_WRONLY | O_CLOEXEC | O_NOFOLLOW | flags, 0600);
    *size = fd >= 0 && fstat(fd, &st) == 0 ? st.st_size : 0;
    return fd;
}

static void fill_reserve(int state_fd, int flags)
{
    off_t size;
    int fd = open_reserve(state_fd, flags, &size);
    if (fd < 0)
        return;
    /* Small steps win back what a save has left over, even though the whole reserve does not fit. */
    while (size < RESERVE_BYTES && posix_fallocate(fd, size, REFILL_BYTES) == 0)
        size += REFILL_BYTES;
    close(fd);
}

void store_reserve_create(int state_fd)
{
    fill_reserve(state_fd, O_CREAT);
}

void store_reserve_refill(int state_fd)
{
    fill_reserve(state_fd, 0);
}

bool store_reserve_release(int state_fd)
{
    int cause = errno;
    off_t size;
    int fd = open_reserve(state_fd, 0, &size);
    /* A journaling file system reuses the blocks only after the truncation is on disk. */
    bool released =
        size > 0 && ftruncate(fd, size > RELEASE_BYTES ? size - RELEASE_BYTES : 0) == 0 && fsync(fd) == 0;
    file_close(fd);
    errno = cause;
    return released;
}
