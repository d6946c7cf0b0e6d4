/* file_tree.h: reads and copies files, and flushes and removes directories.
 *
 * Another user may own the tree, and can replace any part of a path with a link.  Copying and removal
 * use open descriptors, so that this cannot redirect them.  Anything near a data directory is removed by
 * node/pg/datadir/pg_remove.h instead, which first proves that it is unused. */
#ifndef PGMESH_MESH_IO_UTIL_FILE_TREE_H
#define PGMESH_MESH_IO_UTIL_FILE_TREE_H

#include <sys/types.h>

/* Accepts -1, and leaves errno unchanged, so that it can be called after a failure. */
void file_close(int fd);
/* Writes all of it, whatever signals come.  Returns false with errno on failure. */
bool file_write_all(int fd, const void *bytes, size_t n);

/* Copies the rest of the file `from` to `to`, without flushing it.  Returns false with errno on failure. */
bool file_tree_copy_file(int from, int to);

/* Removes `name` in the directory `at`, which may be AT_FDCWD, with everything below it.  It follows no link
 * and enters no other file system.  A missing name is no error.  Returns false with errno on failure. */
bool file_tree_remove(int at, const char *name);

/* Reads at most size - 1 bytes and appends a NUL.  Returns their number, or -1 with `out` empty. */
ssize_t file_tree_read_start(const char *path, char *out, size_t size);
/* Does the same for `name` in the directory `at`, but refuses a symbolic link. */
ssize_t file_tree_read_start_at(int at, const char *name, char *out, size_t size);

/* Returns false with errno on failure. */
bool file_tree_sync_directory(const char *path);
/* Flushes the directory that holds `path`, which makes a new or changed name durable. */
bool file_tree_sync_parent(const char *path);

#endif
