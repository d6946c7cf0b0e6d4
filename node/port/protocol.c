/* protocol.c: see protocol.h.  This is the only file of the forwarder that agents link. */
#include "node/port/protocol.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

union fd_buffer {
    struct cmsghdr align;
    char bytes[CMSG_SPACE(sizeof(int) * PORT_LISTENERS_MAX)];
};

bool port_send(int socket, const void *message, size_t size, const struct port_fds *fds)
{
    union fd_buffer control = {.bytes = {0}};
    struct iovec data = {.iov_base = (void *)message, .iov_len = size};
    struct msghdr header = {.msg_iov = &data, .msg_iovlen = 1};
    if (fds && fds->n > 0) {
        size_t length = sizeof(int) * (size_t)fds->n;
        header.msg_control = control.bytes;
        header.msg_controllen = CMSG_SPACE(length);
        control.align.cmsg_level = SOL_SOCKET;
        control.align.cmsg_type = SCM_RIGHTS;
        control.align.cmsg_len = CMSG_LEN(length);
        memcpy(CMSG_DATA(&control.align), fds->fd, length);
    }
    return sendmsg(socket, &header, MSG_DONTWAIT | MSG_NOSIGNAL) == (ssize_t)size;
}

enum port_received port_receive(int socket, union port_message *message, struct port_fds *fds)
{
    union fd_buffer control;
    struct iovec data = {.iov_base = message, .iov_len = sizeof *message};
    struct msghdr header = {
        .msg_iov = &data, .msg_iovlen = 1, .msg_control = control.bytes, .msg_controllen = sizeof control};

    memset(message, 0, sizeof *message);
    fds->n = 0;
    ssize_t n = recvmsg(socket, &header, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
    /* A peer that closes with unread messages causes one ECONNRESET, ahead of what it had still sent. */
    if (n < 0 && errno == ECONNRESET)
        n = recvmsg(socket, &header, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
    if (n <= 0)
        return n < 0 && (errno == EAGAIN || errno == EINTR) ? PORT_NOTHING : PORT_CLOSED;

    const struct cmsghdr *attached = CMSG_FIRSTHDR(&header);
    if (attached && attached->cmsg_level == SOL_SOCKET && attached->cmsg_type == SCM_RIGHTS) {
        fds->n = (int)((attached->cmsg_len - CMSG_LEN(0)) / sizeof(int));
        memcpy(fds->fd, CMSG_DATA(attached), sizeof(int) * (size_t)fds->n);
    }
    return PORT_RECEIVED;
}

void port_close_fds(struct port_fds *fds)
{
    for (int i = 0; i < fds->n; i++)
        if (fds->fd[i] >= 0)
            close(fds->fd[i]);
    fds->n = 0;
}

bool port_address_is_loopback(const union port_address *address)
{
    if (address->any.sa_family == AF_INET)
        return ntohl(address->v4.sin_addr.s_addr) >> 24 == IN_LOOPBACKNET;
    const struct in6_addr *v6 = &address->v6.sin6_addr;
    return address->any.sa_family == AF_INET6 &&
           (IN6_IS_ADDR_LOOPBACK(v6) || (IN6_IS_ADDR_V4MAPPED(v6) && v6->s6_addr[12] == IN_LOOPBACKNET));
}
