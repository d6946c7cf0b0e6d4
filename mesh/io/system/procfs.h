/* procfs.h: reads /proc/PID.  It needs only libc, because the guard links it. */
#ifndef PGMESH_MESH_IO_SYSTEM_PROCFS_H
#define PGMESH_MESH_IO_SYSTEM_PROCFS_H

#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>
#include <sys/types.h>

struct procfs_stat {
    char state; /* as in proc(5): R, S, D, T, Z, ... */
    pid_t parent;
    uint64_t start_ticks; /* since boot; tells a process from a later one with the same pid */
};

/* Reads the beginning of /proc/PID/FILE and appends a NUL.  Returns the length, or 0 if the process is gone. */
size_t procfs_read(pid_t pid, const char *file, char *out, size_t size);
/* Returns false if the link cannot be read, or if its target was cut to fit. */
bool procfs_read_link(pid_t pid, const char *file, char *out, size_t size);
bool procfs_read_stat(pid_t pid, struct procfs_stat *out);
/* Fills in only the device and inode, for which a network file system need not ask its server. */
bool procfs_identify(const char *path, struct stat *out);
/* Is that directory the working directory of the process? */
bool procfs_works_in(pid_t pid, const struct stat *directory);

#endif
