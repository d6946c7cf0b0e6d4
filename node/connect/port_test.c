#include "node/connect/port_test.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "mesh/io/util/clock.h"

enum {
    TIMEOUT_MS = 2000, /* long enough for a lost SYN to be repeated */
    PROBE_MS = 1200,   /* Likewise, but the caller waits for it. */
    EVERY_MS = 10000,
    RETRY_MS = 1000 /* Sooner after a failure, which is reported only when it repeats. */
};

/* Other errors, such as a lack of descriptors, say nothing about the server. */
static enum connect_result classify_error(int error)
{
    switch (error) {
    case 0: return CONNECT_OK;
    case ECONNREFUSED:
    case EACCES:
    case EPERM: return CONNECT_REFUSED;
    case ETIMEDOUT: return CONNECT_TIMED_OUT;
    case EHOSTUNREACH:
    case ENETUNREACH: return CONNECT_NO_ROUTE;
    default: return CONNECT_UNKNOWN;
    }
}

void port_test_cancel(struct port_test *test)
{
    if (test->is_pending)
        close(test->fd);
    test->is_pending = false;
}

static void finish_test(struct port_test *test, int error)
{
    test->result = classify_error(error);
    port_test_cancel(test);
}

static void begin_connect(struct port_test *test, const struct addrinfo *to)
{
    test->fd = socket(to->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    test->is_pending = test->fd >= 0;
    if (test->is_pending && connect(test->fd, to->ai_addr, to->ai_addrlen) < 0 && errno != EINPROGRESS)
        finish_test(test, errno);
}

static int read_error(const struct port_test *test)
{
    int error = 0;
    socklen_t size = sizeof error;

    return getsockopt(test->fd, SOL_SOCKET, SO_ERROR, &error, &size) == 0 ? error : errno;
}

/* Returns NULL on failure. */
static struct addrinfo *find_addresses(const char *host, uint16_t port, int flags)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = flags | AI_NUMERICSERV};
    struct addrinfo *found;
    char service[8];

    snprintf(service, sizeof service, "%u", port);
    return host != NULL && getaddrinfo(host, service, &hints, &found) == 0 ? found : NULL;
}

void port_test_begin(struct port_test *test, const struct hand_member *to, const struct address *at)
{
    *test = (struct port_test){.fd = -1, .began = clock_now()};

    struct addrinfo *found = find_addresses(hand_member_ip(to, at->host, 0), at->port, AI_NUMERICHOST);
    if (found == NULL)
        return;
    begin_connect(test, found);
    freeaddrinfo(found);
}

bool port_test_poll(struct port_test *test, int wait_ms)
{
    struct pollfd p = {.fd = test->fd, .events = POLLOUT};

    if (!test->is_pending)
        return true;

    if (poll(&p, 1, wait_ms) > 0)
        finish_test(test, read_error(test));
    else if (span_to_ms(instant_elapsed_least(clock_now(), test->began)) > TIMEOUT_MS)
        finish_test(test, ETIMEDOUT);
    return !test->is_pending;
}

bool port_test_is_unreachable(const struct address *at, int wake)
{
    struct addrinfo *found = find_addresses(at->host, at->port, 0);
    if (found == NULL)
        return false;

    bool is_unreachable = true;
    for (const struct addrinfo *a = found; a && is_unreachable; a = a->ai_next) {
        struct port_test test = {0};

        begin_connect(&test, a);
        struct pollfd fds[] = {{.fd = test.fd, .events = POLLOUT}, {.fd = wake, .events = POLLIN}};
        if (test.is_pending)
            finish_test(&test, poll(fds, 2, PROBE_MS) == 0 ? ETIMEDOUT : read_error(&test));
        is_unreachable = test.result == CONNECT_TIMED_OUT || test.result == CONNECT_NO_ROUTE;
    }
    freeaddrinfo(found);
    return is_unreachable;
}

void port_test_record(struct port_test_series *series, struct connect_failures *list, member_id to,
                      enum connect_result result, instant began)
{
    bool has_failed = result > CONNECT_OK;

    if (!has_failed || !instant_is_never(series->failed))
        connect_test_record(list, to, result, series->failed);

    series->failed = has_failed ? began : instant_never();
    series->due = instant_add(clock_now(), span_ms(has_failed ? RETRY_MS : EVERY_MS));
}
