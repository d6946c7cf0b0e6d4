/* postmaster_pid.h: reads PostgreSQL's postmaster.pid.  It needs only libc, because the guard links it. */
#ifndef PGMESH_MESH_IO_SYSTEM_POSTMASTER_PID_H
#define PGMESH_MESH_IO_SYSTEM_POSTMASTER_PID_H

#include <limits.h>
#include <stdint.h>
#include <sys/types.h>

/* A postmaster adds lines while it starts, so a field is zero or empty until its line is there. */
struct postmaster_pid {
    /* The process may have ended, and its number may be another's by now.  In a container it can be 1. */
    pid_t pid;
    pid_t single_user; /* In place of `pid`, the process of a server in single-user mode. */
    uint16_t port;
    char socket_directory[PATH_MAX];
    bool has_status; /* The postmaster has accepted its configuration, and may have touched the data. */
    bool ready;      /* The server accepts connections. */
    bool stopping;   /* The postmaster was asked to shut down, in any mode. */
};

/* Returns false unless the file names a postmaster.  It is safe for root to call on another user's directory: it follows
 * no symbolic link, and does not wait for a pipe. */
bool postmaster_pid_read(const char *data_directory, struct postmaster_pid *out);
/* The same in two steps.  The first returns a descriptor or -1, and the second works even after the file was removed. */
int postmaster_pid_open(const char *data_directory);
bool postmaster_pid_read_from(int fd, struct postmaster_pid *out);

#endif
