/* listing.h: reads a directory, and tells a complete listing from one that failed or was cut short. */
#ifndef PGMESH_MESH_IO_UTIL_LISTING_H
#define PGMESH_MESH_IO_UTIL_LISTING_H

#include <dirent.h>
#include <stdbool.h>

struct listing {
    DIR *dir;
    int error;
};

/* Opens the directory `name` in `parent`.  One that does not exist counts as empty. */
struct listing listing_open(const char *parent, const char *name);
/* Returns the next name other than "." and "..", or NULL at the end or after an error. */
const char *listing_next(struct listing *l);
/* Returns false with errno if an entry may have been missed. */
bool listing_close(struct listing *l) __attribute__((warn_unused_result));

#endif
