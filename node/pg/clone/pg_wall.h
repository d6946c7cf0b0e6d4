/* pg_wall.h: Landlock rules that deny a program writes to the files that a server uses.
 *
 * Landlock can only allow.  So the rules allow everything that branches off the paths to those files, and a backup tool
 * can still write its logs, locks and spool.  The directories on those paths can neither gain nor lose entries.  Landlock
 * does not cover a file's mode and times, or what the program asks another process to do. */
#ifndef PGMESH_NODE_PG_CLONE_PG_WALL_H
#define PGMESH_NODE_PG_CLONE_PG_WALL_H

struct pg_used;

enum pg_wall_strength {
    PG_WALL_NONE,
    PG_WALL_PARTIAL, /* Files can still be truncated. */
    PG_WALL_COMPLETE
};

/* Finds out what the kernel, and any filter of system calls, provide. */
enum pg_wall_strength pg_wall_probe(void);
/* Returns a ruleset that denies writes to `used`, or -1 with errno.  `strength` is not PG_WALL_NONE. */
int pg_wall_build(enum pg_wall_strength strength, const struct pg_used *used, bool denies_ssh);
/* Allows writes below a directory, even within `used`.  A missing directory and a link are skipped. */
bool pg_wall_allow(int ruleset, enum pg_wall_strength strength, const char *directory);
/* Restricts the calling process, for struct run.  Afterwards, sudo works only if the caller was root. */
bool pg_wall_enter(const void *ruleset);

/* The other kind of wall is a mount namespace in which the files that a server uses are read-only.
 *
 * Unlike Landlock, this lets a command create files next to them, and is complete on Linux 5.12.  But it needs
 * root.  The directories and links on the paths to those files become mount points, which cannot be renamed or removed. */
struct pg_wall_mounts;

/* Plans the mounts, and tries them in a child process.  `writable` ends with NULL, and may name directories within `used`.
 * Returns NULL if this process cannot have such a wall. */
struct pg_wall_mounts *pg_wall_mounts_plan(const struct pg_used *used, const char *const *writable,
                                           bool denies_ssh);
/* Moves the calling process into a new namespace with those mounts, for struct run. */
bool pg_wall_mounts_enter(const void *mounts);
void pg_wall_mounts_free(struct pg_wall_mounts *mounts);

#endif
