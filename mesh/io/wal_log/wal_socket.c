/* wal_socket.c: see wal_socket.h. */
#include "mesh/io/wal_log/wal_socket.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>

#include "mesh/io/system/lookup.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/util/file_tree.h"

enum { BACKLOG = 64 };

struct attempts {
    int n, n_pending;
    int error;
    struct pollfd fds[ADDRESSES_MAX * LOOKUP_IPS_MAX + 1];
};

/* An accepted connection inherits these from its listener. */
static void set_options(int fd)
{
    static const struct {
        int level, name, value;
    } options[] = {
        {SOL_SOCKET, SO_REUSEADDR, 1}, {IPPROTO_IPV6, IPV6_V6ONLY, 0}, {IPPROTO_TCP, TCP_NODELAY, 1},
        {SOL_SOCKET, SO_KEEPALIVE, 1}, {IPPROTO_TCP, TCP_KEEPIDLE, 5}, {IPPROTO_TCP, TCP_KEEPINTVL, 2},
        {IPPROTO_TCP, TCP_KEEPCNT, 3},
    };

    for (size_t i = 0; i < sizeof options / sizeof options[0]; i++)
        setsockopt(fd, options[i].level, options[i].name, &options[i].value, sizeof options[i].value);
}

static int open_socket(const char *ip, uint16_t port, bool listens)
{
    struct sockaddr_storage address;
    const struct sockaddr *at = (const struct sockaddr *)&address;
    socklen_t size = address_to_socket(&address, ip, port);

    if (size == 0) {
        errno = EADDRNOTAVAIL;
        return -1;
    }
    int fd = socket(address.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return -1;

    set_options(fd);
    if (listens ? bind(fd, at, size) == 0 && listen(fd, BACKLOG) == 0
                : connect(fd, at, size) == 0 || errno == EINPROGRESS)
        return fd;
    file_close(fd);
    return -1;
}

int wal_socket_listen(const struct address *address)
{
    return open_socket(address->host, address->port, true);
}

static void start_attempts(struct attempts *attempts, const struct address *address, int timeout_ms)
{
    struct ip_list ips = {.n = 1};

    if (address_is_name(address->host))
        lookup_wait(address->host, timeout_ms, &ips);
    else
        snprintf(ips.of[0], sizeof ips.of[0], "%s", address->host);

    for (int i = 0; i < ips.n; i++) {
        int fd = open_socket(ips.of[i], address->port, false);
        if (fd < 0) {
            attempts->error = errno;
            continue;
        }
        attempts->fds[attempts->n++] = (struct pollfd){.fd = fd, .events = POLLOUT};
        attempts->n_pending++;
    }
}

/* Returns the first socket that has connected, or -1. */
static int collect_attempts(struct attempts *attempts)
{
    for (int i = 0; i < attempts->n; i++) {
        int fd = attempts->fds[i].fd;
        socklen_t size = sizeof attempts->error;
        if (attempts->fds[i].revents == 0)
            continue;

        attempts->fds[i].fd = -1;
        attempts->n_pending--;
        if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &attempts->error, &size) == 0 && attempts->error == 0)
            return fd;
        file_close(fd);
    }
    return -1;
}

int wal_socket_connect(const struct address *addresses, int n, int timeout_ms, int cancel_fd)
{
    struct attempts attempts = {.error = EHOSTUNREACH};
    int fd = -1;

    for (int i = 0; i < n; i++)
        start_attempts(&attempts, &addresses[i], timeout_ms);
    attempts.fds[attempts.n] = (struct pollfd){.fd = cancel_fd, .events = POLLIN};

    long long deadline_ms = clock_ms() + timeout_ms;
    while (fd < 0 && attempts.n_pending > 0) {
        long long left_ms = deadline_ms - clock_ms();
        if (left_ms <= 0 || attempts.fds[attempts.n].revents != 0) {
            attempts.error = left_ms <= 0 ? ETIMEDOUT : ECANCELED;
            break;
        }
        if (poll(attempts.fds, (nfds_t)attempts.n + 1, (int)left_ms) > 0)
            fd = collect_attempts(&attempts);
    }

    for (int i = 0; i < attempts.n; i++)
        file_close(attempts.fds[i].fd);
    errno = attempts.error;
    return fd;
}
