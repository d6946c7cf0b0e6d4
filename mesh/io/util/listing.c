/* listing.c: see listing.h. */
#include "mesh/io/util/listing.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

struct listing listing_open_at(int at, const char *name, int flags)
{
    int fd = openat(at, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC | flags);
    DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;
    if (dir != NULL)
        return (struct listing){.dir = dir, .fd = fd};

    int error = errno;
    if (fd >= 0)
        close(fd);
    return (struct listing){.fd = -1, .error = error};
}

struct listing listing_open(const char *parent, const char *name)
{
    char path[PATH_MAX];
    if (snprintf(path, sizeof path, "%s/%s", parent, name) >= (int)sizeof path)
        return (struct listing){.fd = -1, .error = ENAMETOOLONG};

    struct listing l = listing_open_at(AT_FDCWD, path, 0);
    if (l.error == ENOENT)
        l.error = 0;
    return l;
}

const char *listing_next(struct listing *l)
{
    while (l->dir != NULL && l->error == 0) {
        errno = 0;
        const struct dirent *entry = readdir(l->dir);
        if (entry == NULL) {
            l->error = errno;
            break;
        }

        l->type = entry->d_type;
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
            return entry->d_name;
    }
    return NULL;
}

void listing_abandon(struct listing *l)
{
    int error = errno;
    if (l->dir != NULL)
        closedir(l->dir);
    l->dir = NULL;
    l->fd = -1;
    errno = error;
}

bool listing_close(struct listing *l)
{
    listing_abandon(l);
    if (l->error != 0)
        errno = l->error;
    return l->error == 0;
}
