/* tcp_probe.c: see tcp_probe.h. */
#include "node/routing/tcp_probe.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

enum { PROBE_MS = 1200 }; /* long enough for one lost SYN to be repeated */

static bool probe_address(const struct addrinfo *a, int wake)
{
    int fd = socket(a->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return false;
    int error = connect(fd, a->ai_addr, a->ai_addrlen) == 0 ? 0 : errno;
    if (error == EINPROGRESS) {
        struct pollfd fds[] = {{.fd = fd, .events = POLLOUT}, {.fd = wake, .events = POLLIN}};
        socklen_t size = sizeof error;
        if (poll(fds, 2, PROBE_MS) == 0)
            error = ETIMEDOUT;
        else
            getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size);
    }
    close(fd);
    return error == ETIMEDOUT || error == EHOSTUNREACH || error == ENETUNREACH;
}

bool tcp_probe_is_unreachable(const struct address *at, int wake)
{
    char port[8];
    struct addrinfo *found = NULL, hints = {.ai_flags = AI_NUMERICSERV, .ai_socktype = SOCK_STREAM};
    snprintf(port, sizeof port, "%u", at->port);
    if (getaddrinfo(at->host, port, &hints, &found) != 0)
        return false;
    bool unreachable = true;
    for (const struct addrinfo *a = found; a && unreachable; a = a->ai_next)
        unreachable = probe_address(a, wake);
    freeaddrinfo(found);
    return unreachable;
}
