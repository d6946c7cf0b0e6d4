/* file.h: reads whole small files with suspicion, and replaces files so that a crash leaves the old or the new one. */
#ifndef PGMESH_MESH_IO_UTIL_FILE_H
#define PGMESH_MESH_IO_UTIL_FILE_H

#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/problem.h"

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

enum { FILE_PATH_SIZE = 512, FILE_TEXT_MAX = 1024 * 1024 };

/* What a file must be besides a regular one that belongs to root or to us and that no other user can write. */
enum file_rule {
    FILE_PUBLIC = 0,
    FILE_SECRET = 1 << 0, /* not readable by group or others; FILE_ITSELF */
    FILE_TEXT =
        1 << 1, /* UTF-8: no NUL bytes; without a byte-order mark; lines end with a line feed, maybe CR LF */
    FILE_ITSELF = 1 << 2,   /* not a symbolic link */
    FILE_ANYBODYS = 1 << 3, /* whoever owns it, and a pipe as well: nothing but the caller rests on it */
    FILE_MARKED = 1 << 4,   /* TEXT, but byte for byte */
    FILE_SERVICES = 1 << 5, /* may belong to a service that runs as another user, when root reads it */
};

/* The file's n bytes and a NUL after them, to be freed by the caller; NULL and a problem when the file breaks a rule,
 * or is longer than max; errno is 0 when it is not the system that refused.  `n` may be NULL. */
char *file_read(const char *path, int rules, size_t max, size_t *n, struct problem *err);
/* These two report no problem.  The second opens only a regular file, so it never waits for a pipe or a device. */
char *file_read_in(const char *directory, const char *name, int rules, size_t max, size_t *n);
char *file_read_regular(const char *path, int rules, size_t max, size_t *n);

/* How many bytes the byte-order mark takes with which Windows' programs begin a text in UTF-8; 0: there is none. */
size_t file_mark(const char *text, size_t n);

/* Writes PATH.tmp, syncs it, renames it over PATH, syncs the directory.  On failure PATH is as it was. */
bool file_replace(const char *path, const void *bytes, size_t n, mode_t mode, struct problem *err);
/* The same without waiting for the disk: others see the old file or the new one; after a crash of the host it may be
 * either, or empty. */
bool file_replace_at_once(const char *path, const void *bytes, size_t n, mode_t mode, struct problem *err);

/* Renames and syncs the folder of `to`. */
bool file_rename(const char *from, const char *to, struct problem *err);

/* folder + "/" + path, or path alone when it is absolute; false when it does not fit FILE_PATH_SIZE. */
bool file_path(char out[static FILE_PATH_SIZE], const char *folder, const char *path);
bool file_state_path(char out[static FILE_PATH_SIZE], const char *state_dir, const char *name,
                     struct problem *err);

#endif
