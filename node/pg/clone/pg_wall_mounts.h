/* pg_wall_mounts.h: a mount namespace in which the files that a server uses are read-only.
 *
 * Unlike Landlock (pg_wall.h), this lets a command create files next to them, and is complete on Linux 5.12.  But it needs
 * root.  The directories and links on the paths to those files become mount points, which cannot be renamed or removed. */
#ifndef PGMESH_NODE_PG_CLONE_PG_WALL_MOUNTS_H
#define PGMESH_NODE_PG_CLONE_PG_WALL_MOUNTS_H

#include <stdbool.h>

struct pg_used;
struct pg_wall_mounts;

/* Plans the mounts, and tries them in a child process.  `writable` ends with NULL, and may name directories within `used`.
 * Returns NULL if this process cannot have such a wall. */
struct pg_wall_mounts *pg_wall_mounts_plan(const struct pg_used *used, const char *const *writable,
                                           bool denies_ssh);
/* Moves the calling process into a new namespace with those mounts, for struct run. */
bool pg_wall_mounts_enter(const void *mounts);
void pg_wall_mounts_free(struct pg_wall_mounts *mounts);

#endif
