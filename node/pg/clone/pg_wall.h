/* pg_wall.h: Landlock rules that deny a program writes to the files that a server uses.
 *
 * Landlock can only allow.  So the rules allow everything that branches off the paths to those files, and a backup tool
 * can still write its logs, locks and spool.  The directories on those paths can neither gain nor lose entries.  Landlock
 * does not cover a file's mode and times, or what the program asks another process to do. */
#ifndef PGMESH_NODE_PG_CLONE_PG_WALL_H
#define PGMESH_NODE_PG_CLONE_PG_WALL_H

#include <stdbool.h>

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

#endif
