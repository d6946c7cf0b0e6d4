/* listing.h: reads a directory, and tells a complete listing from one that failed or was cut short.
 *
 * readdir() returns NULL both at the end and after an error, so a directory that cannot be read looks empty.  Each user of
 * a listing has to say what a missed entry means, by choosing between listing_close() and listing_abandon(). */
#ifndef PGMESH_MESH_IO_UTIL_LISTING_H
#define PGMESH_MESH_IO_UTIL_LISTING_H

#include <dirent.h>
#include <fcntl.h>

struct listing {
    DIR *dir;
    int fd; /* the directory, for openat() and its relatives, or -1 if it could not be opened */
    int error;
    unsigned char type; /* d_type of the last entry */
};

/* Opens the directory `name` in `parent`.  One that does not exist counts as empty. */
struct listing listing_open(const char *parent, const char *name);
/* Opens the directory `name` in `at`, which may be AT_FDCWD.  It must exist.  `flags` is 0 or O_NOFOLLOW. */
struct listing listing_open_at(int at, const char *name, int flags);
/* Returns the next name other than "." and "..", or NULL at the end or after an error. */
const char *listing_next(struct listing *l);
/* Returns false with errno if an entry may have been missed, and otherwise leaves errno unchanged. */
bool listing_close(struct listing *l) __attribute__((warn_unused_result));
/* Closes a listing in which a missed entry does no harm.  It leaves errno unchanged. */
void listing_abandon(struct listing *l);

#endif
