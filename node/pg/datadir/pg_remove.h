/* pg_remove.h: the two checks that pgmesh makes before it removes anything near a data directory.
 *
 * First, the path must not be in use.  The live data directory and each DATA.old are searched for symbolic links.
 * The target of a link, everything below it, and every directory and link on the path to it count as in use.
 * Files are compared by device and inode, so two paths to the same file are recognized.
 *
 * Second, pgmesh must have created the directory.  Either the name shows that (pgmesh-ID, pgsql_tmp.pgmesh.*), or
 * a file in state_dir, the "mark", holds the directory's inode and creation time.  The mark cannot be inside the
 * directory, because initdb and pg_basebackup need an empty one. */
#ifndef PGMESH_NODE_PG_DATADIR_PG_REMOVE_H
#define PGMESH_NODE_PG_DATADIR_PG_REMOVE_H

#include <stdint.h>
#include <sys/types.h>

#define PG_REMOVE_INSIDE "pgsql_tmp.pgmesh."

struct pg_used;

/* Finds everything that the data directory uses.  Returns NULL with errno if the search failed, and everything
 * then counts as in use. */
struct pg_used *pg_used_find(const char *data_dir);
/* Also finds what the copies next to it use, which may be running: DATA.beside, a test restore and DATA.new.  The copy
 * `own` is left out. */
struct pg_used *pg_used_find_with_copies(const char *data_dir, const char *own);
/* Takes a directory out of the set.  The caller must have proof that a link leads to it only by accident. */
void pg_used_forget(struct pg_used *used, const char *path);
void pg_used_free(struct pg_used *used);
/* Adds `path`, and everything below it, to `used`, or to a new set if that is NULL.  Frees the set and returns NULL on
 * failure. */
struct pg_used *pg_used_add(struct pg_used *used, const char *path);
/* Tells whether a file is in use with everything below it, or only lies on a path that is in use. */
enum pg_use { PG_USE_NONE, PG_USE_ON_PATH, PG_USE_WHOLE };
enum pg_use pg_used_classify(const struct pg_used *used, dev_t device, ino_t inode);
/* Tells whether an errno shows a path that PostgreSQL could not use either.  Any other may hide a file in use. */
bool pg_used_is_out_of_reach(int error);
/* Whether removing `path` would take away anything that is in use. */
bool pg_used_includes(const struct pg_used *used, const char *path);

/* Removes a directory tree without following links or entering mount points.  Returns false and sets errno on
 * failure, to EBUSY if the tree is in use. */
bool pg_remove_unused(const struct pg_used *used, const char *path);

/* Tells whether the last component of `path` is a name that only pgmesh uses. */
bool pg_remove_is_own_name(const char *path);
/* Records in the file `mark` in state_dir that the directory at `path` may be removed.  The mark stays valid if
 * the directory is renamed.  A NULL `path` clears it. */
bool pg_remove_mark(const char *state_dir, const char *mark, const char *path);
bool pg_remove_is_marked(const char *state_dir, const char *mark, const char *path);
/* Tells whether the state file `mark` has ever been set or cleared, which older versions of pgmesh never do. */
bool pg_remove_knows_mark(const char *state_dir, const char *mark);

/* Returns a file's creation time in nanoseconds, or 0 if the file system does not record it. */
int64_t pg_remove_read_birth(const char *path);
/* Puts into `out` the prefix of this server's directories in tablespaces, such as "PG_17_", or "" if `data_dir`
 * has no PG_VERSION. */
void pg_remove_read_prefix(const char *data_dir, char out[static 24]);

#endif
