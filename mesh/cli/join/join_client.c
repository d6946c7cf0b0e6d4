/* join_client.c: see join_client.h. */
#include "mesh/cli/join/join_client.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "mesh/cli/join/join_server.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/system/lookup.h"
#include "mesh/io/util/file_tree.h"

enum { TRY_MS = 5000, ANSWER_S = 15, PAUSE_MS = 500 };

/* Where a firewall drops what is sent, each try takes its whole time. */
static int connect_to_ip(const struct address *at, const char *ip, long long until)
{
    long long left = until - clock_ms(), try_ms = left < TRY_MS ? left : TRY_MS;
    if (try_ms < 1) /* A socket's timeout of 0 would mean no limit. */
        try_ms = 1;

    struct sockaddr_storage to;
    socklen_t size = address_to_socket(&to, ip, at->port);
    struct timeval limit = {.tv_sec = try_ms / 1000, .tv_usec = try_ms % 1000 * 1000},
                   answer = {.tv_sec = ANSWER_S};

    if (size == 0)
        return -1;

    int fd = socket(to.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    bool good = fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit) == 0 &&
                setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &answer, sizeof answer) == 0 &&
                connect(fd, (struct sockaddr *)&to, size) == 0;
    if (good)
        return fd;

    int error = errno == EINPROGRESS ? ETIMEDOUT : errno; /* the former is what SO_SNDTIMEO makes of it */
    file_close(fd);
    errno = error;
    return -1;
}

/* Tries each address of a host name.  *why is set on failure. */
static int connect_to(const struct address *at, long long until, const char **why)
{
    struct ip_list found = {.n = 1};
    int fd = -1;
    if (address_is_name(at->host))
        *why = lookup_wait(at->host, TRY_MS, &found);
    else
        snprintf(found.of[0], sizeof found.of[0], "%s", at->host);
    for (int i = 0; i < found.n && fd < 0; i++) {
        fd = connect_to_ip(at, found.of[i], until);
        *why = strerror(errno);
    }
    return fd;
}

/* Up to the end of the line. */
static json_t *read_answer(int fd)
{
    char *line = malloc(DOOR_ANSWER_MAX);
    size_t n = 0;
    ssize_t got = line != NULL ? 1 : 0;
    while (got > 0 && n < DOOR_ANSWER_MAX && (n == 0 || line[n - 1] != '\n')) {
        got = recv(fd, line + n, DOOR_ANSWER_MAX - n, 0);
        if (got > 0)
            n += (size_t)got;
    }

    json_t *answer = n > 0 ? json_loadb(line, n, JSON_REJECT_DUPLICATES, NULL) : NULL;
    free(line);
    return answer;
}

json_t *join_client_call(const struct address *at, const json_t *request, unsigned timeout_ms,
                         struct problem *err)
{
    char shown[ADDRESS_TEXT_SIZE];
    long long until = clock_ms() + timeout_ms;
    const char *why = "";
    int fd = connect_to(at, until, &why);
    while (fd < 0 && clock_ms() < until) {
        poll(NULL, 0, PAUSE_MS);
        fd = connect_to(at, until, &why);
    }

    if (fd < 0) {
        problem_fact(err, "could not connect to %s: %s", address_print(shown, at), why);
        problem_hint(
            err,
            "Check that the command that printed the token is still running, and that no firewall blocks "
            "its port.");
        return NULL;
    }

    json_t *answer = join_server_send_line(fd, request) ? read_answer(fd) : NULL;
    close(fd);
    if (answer == NULL) {
        problem_fact(err, "the server at %s did not answer the join request", address_print(shown, at));
        problem_hint(
            err,
            "Check that the command that printed the token is still running there. It exits when all hosts"
            " have joined.");
    }
    return answer;
}
