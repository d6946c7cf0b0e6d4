/* main.c: pgmesh-port, the process that carries the connections of a local port.  It needs libc only. */
#include "node/port/port.h"

#include <errno.h>
#include <grp.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

enum { START_MS = 10000, NOBODY = 65534 };

static const char help[] =
    "pgmesh-port forwards the connections of a local port to the primary or to a standby.\n"
    "pgmesh-hosts and observers start it when local_port is set. It is a separate process, so that "
    "connections survive a crash, reload or upgrade of the agent.\n"
    "\n"
    "Usage:\n"
    "  pgmesh-port\n"
    "\n"
    "      --version       print the version\n"
    "      --help          show this help\n"
    "\n"
    "SIGTERM closes all connections; a running agent then starts a new forwarder.\n"
    "Exit status: 0 no longer needed; 1 failed; 2 invalid usage.\n";

static port_time read_clock(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (port_time)t.tv_sec * 1000 + t.tv_nsec / 1000000 + 1;
}

static int receive_control_socket(void)
{
    static union port_message message;
    struct port_fds fds;
    struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
    if (isatty(STDIN_FILENO) || poll(&input, 1, START_MS) <= 0 ||
        port_receive(STDIN_FILENO, &message, &fds) != PORT_RECEIVED || message.kind != PORT_START ||
        fds.n != 1)
        return -1;
    return fds.fd[0];
}

static uint32_t raise_fd_limit(void)
{
    struct rlimit limit = {0};
    getrlimit(RLIMIT_NOFILE, &limit);
    const struct rlimit raised = {limit.rlim_max, limit.rlim_max};
    rlim_t n = setrlimit(RLIMIT_NOFILE, &raised) == 0 ? raised.rlim_cur : limit.rlim_cur;
    return n < INT32_MAX ? (uint32_t)n : INT32_MAX;
}

/* All its sockets are handed to it, so it needs no privilege.  EINVAL: a user namespace without that id. */
static bool drop_root(void)
{
    if (geteuid() != 0)
        return true;
    setgroups(0, NULL);
    return (setgid(NOBODY) == 0 && setuid(NOBODY) == 0) || errno == EINVAL || errno == EPERM;
}

int main(int argc, char **argv)
{
    static struct port p;

    if (argc == 2 && strcmp(argv[1], "--help") == 0)
        return fputs(help, stdout) < 0 || fflush(stdout) != 0;
    if (argc == 2 && strcmp(argv[1], "--version") == 0)
        return printf("pgmesh-port (pgmesh) %s\n", PGMESH_VERSION) < 0 || fflush(stdout) != 0;

    int control = argc == 1 ? receive_control_socket() : -1;
    if (control < 0) {
        fputs("pgmesh-port: ERROR:  this program must be started by pgmesh-hosts or by an observer\n"
              "HINT:  Set local_port in host.conf or node.conf.\n",
              stderr);
        return 2;
    }

    if (!port_init(&p, control, raise_fd_limit(), read_clock) || chdir("/") != 0 || !drop_root()) {
        fprintf(stderr, "pgmesh-port: ERROR:  could not start: %s\n", strerror(errno));
        return 1;
    }

    while (!p.quit)
        port_run_turn(&p, true);
    return 0;
}
