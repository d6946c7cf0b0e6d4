/* pg_upgrade_space.h: checks that each file system that stores the data has enough space for a second copy. */
#ifndef PGMESH_NODE_PG_UPGRADE_PG_UPGRADE_SPACE_H
#define PGMESH_NODE_PG_UPGRADE_PG_UPGRADE_SPACE_H

#include "mesh/io/util/problem.h"

struct json_t;
struct pg_dir_copy;

/* Checks the free space, and adds it and the data's size to `found`.  `major` is the current version, and `hint` is the
 * HINT for a lack of space.  With `link` nothing is copied, so no space is required.  Also fails if a tablespace is
 * inside the data directory, because pg_upgrade would put new files into the directory that is being replaced. */
bool pg_upgrade_check_space(const struct pg_dir_copy *c, int major, bool link, const char *hint,
                            struct json_t *found, struct problem *err);

#endif
