#include "node/pg/state/pg_network.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "node/pg/state/hand_state.h"
#include "node/connect/pg_tls.h"

enum { LEAD_MS = 300 /* head start of the preferred address */, GIVE_UP_MS = 1000, TURN_MS = 50 };

struct knock {
    int fd;
    bool answered, failed;
};

static void knock_begin(struct knock *k, const struct hand_member *to, const struct address *at)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV};
    struct addrinfo *found = NULL;
    char port[8];
    snprintf(port, sizeof port, "%u", at->port);
    *k = (struct knock){.fd = -1};
    if (getaddrinfo(hand_member_dial(to, at->host), port, &hints, &found) == 0)
        k->fd = socket(found->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    k->failed = k->fd < 0 || (connect(k->fd, found->ai_addr, found->ai_addrlen) < 0 && errno != EINPROGRESS);
    if (found)
        freeaddrinfo(found);
}

/* Waits up to TURN_MS for either connection attempt to succeed or fail. */
static void knock_wait(struct knock *knocks)
{
    struct pollfd fds[PG_ADDRESSES_MAX];
    for (int i = 0; i < PG_ADDRESSES_MAX; i++)
        fds[i] = (struct pollfd){.fd = knocks[i].answered || knocks[i].failed ? -1 : knocks[i].fd,
                                 .events = POLLOUT};
    if (poll(fds, PG_ADDRESSES_MAX, TURN_MS) <= 0)
        return;
    for (int i = 0; i < PG_ADDRESSES_MAX; i++) {
        int error = 0;
        socklen_t n = sizeof error;
        if (fds[i].revents == 0)
            continue;
        if (getsockopt(fds[i].fd, SOL_SOCKET, SO_ERROR, &error, &n) < 0)
            error = errno;
        knocks[i].answered = error == 0;
        knocks[i].failed = error != 0;
    }
}

unsigned pg_network_find(struct hand *h, const struct hand_member *to, unsigned preferred)
{
    struct knock knocks[PG_ADDRESSES_MAX];
    unsigned other = !preferred, way = preferred;
    instant began = fence_now();
    if (!pg_network_is_choice(to))
        return 0;
    for (int i = 0; i < PG_ADDRESSES_MAX; i++)
        knock_begin(&knocks[i], to, hand_member_at(to, (unsigned)i));
    while (!knocks[preferred].answered && !atomic_load(&h->closing) && !atomic_load(&h->interrupt)) {
        int64_t ms = hand_ms_since(began);
        if (knocks[other].answered && (knocks[preferred].failed || ms >= LEAD_MS)) {
            way = other;
            break;
        }
        if (ms >= GIVE_UP_MS || (knocks[preferred].failed && knocks[other].failed))
            break;
        knock_wait(knocks);
    }
    for (int i = 0; i < PG_ADDRESSES_MAX; i++)
        if (knocks[i].fd >= 0)
            close(knocks[i].fd);
    return way;
}

bool pg_network_is(const struct hand *h, const struct hand_member *m, unsigned way, const char *host,
                   uint64_t port)
{
    char name[ADDRESS_HOST_SIZE];
    const struct address *at = hand_member_at(m, way);
    if (!at->host[0] || at->port != port)
        return false;
    pg_tls_name(name, h->config, m->name, at->host);
    return strcmp(host, at->host) == 0 || strcmp(host, hand_member_dial(m, at->host)) == 0 ||
           (h->config->pg_tls == CONFIG_TLS_VERIFY && strcmp(host, name) == 0);
}

const struct address *pg_network_address(struct hand *h, const struct hand_member *to)
{
    return hand_member_at(to, pg_network_find(h, to, 0));
}
