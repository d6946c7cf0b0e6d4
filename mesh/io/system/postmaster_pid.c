#include "mesh/io/system/postmaster_pid.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The lines are numbered as in PostgreSQL's pidfile.h. */
enum { LINE_PID = 1, LINE_PORT = 4, LINE_SOCKET = 5, LINE_STATUS = 8 };

static long parse_number(const char *line, long least, long most)
{
    long number = strtol(line, NULL, 10);
    return number >= least && number <= most ? number : 0;
}

int postmaster_pid_open(const char *data_directory)
{
    char path[PATH_MAX];
    if (snprintf(path, sizeof path, "%s/postmaster.pid", data_directory) >= (int)sizeof path)
        return -1;
    return open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY);
}

bool postmaster_pid_read_from(int fd, struct postmaster_pid *out)
{
    char text[PATH_MAX];
    *out = (struct postmaster_pid){0};
    ssize_t length = fd < 0 ? 0 : pread(fd, text, sizeof text - 1, 0);
    text[length > 0 ? length : 0] = '\0';

    char *rest = text;
    for (int number = 1; number <= LINE_STATUS && rest != NULL; number++) {
        const char *line = strsep(&rest, "\n");
        switch (number) {
        /* A server in single-user mode writes a negative number, which kill() would take for a process group. */
        case LINE_PID:
            out->pid = (pid_t)parse_number(line, 1, INT_MAX);
            out->single_user = (pid_t)-parse_number(line, -INT_MAX, -1);
            break;
        case LINE_PORT: out->port = (uint16_t)parse_number(line, 1, UINT16_MAX); break;
        case LINE_SOCKET: snprintf(out->socket_directory, sizeof out->socket_directory, "%s", line); break;
        case LINE_STATUS:
            out->has_status = line[0] != '\0';
            out->ready = strncmp(line, "ready", strlen("ready")) == 0;
            out->stopping = strncmp(line, "stopping", strlen("stopping")) == 0;
            break;
        default: break;
        }
    }
    return out->pid != 0;
}

bool postmaster_pid_read(const char *data_directory, struct postmaster_pid *out)
{
    int fd = postmaster_pid_open(data_directory);
    bool found = postmaster_pid_read_from(fd, out);
    if (fd >= 0)
        close(fd);
    return found;
}
