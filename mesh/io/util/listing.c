/* listing.c: see listing.h. */
#include "mesh/io/util/listing.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

struct listing listing_open(const char *parent, const char *name)
{
    char path[PATH_MAX];
    if (snprintf(path, sizeof path, "%s/%s", parent, name) >= (int)sizeof path)
        return (struct listing){.error = ENAMETOOLONG};

    DIR *dir = opendir(path);
    return (struct listing){.dir = dir, .error = dir == NULL && errno != ENOENT ? errno : 0};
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
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
            return entry->d_name;
    }
    return NULL;
}

bool listing_close(struct listing *l)
{
    if (l->dir != NULL)
        closedir(l->dir);
    l->dir = NULL;

    errno = l->error;
    return l->error == 0;
}
