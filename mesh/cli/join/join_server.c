/* join_server.c: see join_server.h. */
#include "mesh/cli/join/join_server.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "mesh/cli/spec/make.h"
#include "mesh/cli/join/parcel.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/io/system/lookup.h"
#include "mesh/io/util/file_tree.h"

/* Hosts are served one at a time, so a slow one may hold up the others only for seconds. */
enum { BACKLOG = 16, REQUEST_S = 3, ANSWER_S = 10 };

static volatile sig_atomic_t interrupted;

static void on_interrupt(int signal)
{
    (void)signal;
    interrupted = 1;
}

bool join_server_open(struct door *d, const struct address *at, struct problem *err)
{
    char shown[ADDRESS_TEXT_SIZE];
    struct sockaddr_storage own;
    int on = 1, fd = -1;

    /* On its own host, a name often resolves to a loopback address. */
    bool named = address_is_name(at->host);
    socklen_t size = address_to_socket(&own, named ? lookup_wildcard() : at->host, at->port);
    if (size != 0)
        fd = socket(own.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd >= 0 && named && own.ss_family == AF_INET6)
        setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &(int){0}, sizeof(int));
    bool good = fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0 &&
                bind(fd, (struct sockaddr *)&own, size) == 0 && listen(fd, BACKLOG) == 0;
    int error = errno;

    d->fd = fd;
    if (good)
        return true;

    problem_fact(err, "could not listen on %s: %s", address_print(shown, at), strerror(error));
    join_server_close(d);
    return problem_hint(err, error == EADDRINUSE
                                 ? "Check whether a member is already using that port. To create only the "
                                   "member directories, omit --start."
                                 : "The address must belong to this host.");
}

void join_server_close(struct door *d)
{
    file_close(d->fd);
    d->fd = -1;
    keys_wipe(&d->token, sizeof d->token);
}

void join_server_tell(struct output *out, const struct door *d, const struct address *at)
{
    char token[INVITE_TOKEN_SIZE], shown[ADDRESS_TEXT_SIZE];
    invite_token_print(token, &d->token);
    output_text(out, 0, "Now run this as root on %s, after installing the pgmesh packages there:",
                d->n == 1 ? text("the host of %s", d->guests[0].name) : "each of the other hosts");
    fprintf(out->to, "\n    pgmesh join %s@%s\n\n", token, address_print(shown, at));
    output_text(
        out, 0,
        "Keep the token secret: anyone who has it can join in that host's place. Waiting for the host to "
        "join.");
    output_blank(out);
    keys_wipe(token, sizeof token);
}

/* ---- the answers ---------------------------------------------------------------------------------------------------- */

static json_t *build_refusal(const char *why)
{
    return json_pack("{s:s}", "error", why);
}

static json_t *list_waiting(const struct door *d)
{
    json_t *waiting = json_array();
    for (int i = 0; i < d->n; i++) {
        const struct door_guest *g = &d->guests[i];
        if (g->gone)
            continue;
        json_t *addresses = json_array();
        for (int a = 0; a < g->n_addresses; a++)
            json_array_append_new(addresses, json_string(g->addresses[a].host));
        json_array_append_new(waiting, json_pack("{s:s,s:o}", "name", g->name, "addresses", addresses));
    }
    return json_pack("{s:s,s:o}", "cluster", d->cluster, "waiting", waiting);
}

static json_t *send_bundle(struct door *d, struct door_guest *g, const uint8_t taker[static HASH_SIZE],
                           const char *from, struct output *out)
{
    struct problem err = {0};
    uint8_t hash[HASH_SIZE];
    char *base64 = parcel_seal(g->folder, &d->token, hash, &err);

    if (base64 != NULL) {
        json_t *answer = json_pack("{s:s,s:s}", "member", g->name, "closed", base64);
        free(base64);
        if (!g->given || memcmp(g->taker, taker, HASH_SIZE) !=
                             0) /* a request that was heard may come again from elsewhere */
            snprintf(g->from, sizeof g->from, "%s", from);
        g->given = true;
        memcpy(g->taker, taker, HASH_SIZE);
        return answer;
    }

    const char *why = err.fact[0] != '\0' ? err.fact : "out of memory";
    output_notice(out, text("could not send the member directory to %s: %s", g->name, why),
                  "Press Ctrl-C to stop waiting and see how to copy the remaining directories.");
    return build_refusal(why);
}

static struct door_guest *find_guest(struct door *d, const char *name)
{
    for (int i = 0; i < d->n; i++)
        if (strcmp(d->guests[i].name, name) == 0)
            return &d->guests[i];
    return NULL;
}

json_t *join_server_answer(struct door *d, const json_t *request, const char *from, struct output *out)
{
    uint8_t proof[HASH_SIZE], shown[HASH_SIZE], taker[HASH_SIZE];
    const char *name = FIELD_TEXT(request, member);

    /* Nothing is revealed, not even the members' names, without proof of the token. */
    bool known =
        json_hex(request, KEY(proof), shown, HASH_SIZE) && json_hex(request, KEY(taker), taker, HASH_SIZE);
    if (known)
        invite_prove(proof, &d->token, taker, name, FIELD_FLAG(request, done));
    if (!known || !keys_equal(proof, shown, HASH_SIZE))
        return build_refusal("there is no invitation for this token");

    if (name[0] == '\0')
        return list_waiting(d);
    struct door_guest *g = find_guest(d, name);
    if (g == NULL)
        return build_refusal("there is no such member");

    bool same = memcmp(g->taker, taker, HASH_SIZE) == 0, done = FIELD_FLAG(request, done);
    if (done && !g->given)
        return build_refusal("the host confirmed receipt of a member directory that it had not requested");
    if (done && same) {
        if (!g->gone)
            output_text(out, 2,
                        "%s has received its directory at %s; \"pgmesh join\" there shows whether it started",
                        g->name, g->from);
        g->gone = true;
        make_remove(g->folder);
        return json_pack("{s:b}", "done", 1);
    }

    /* Hosts behind one address translation look the same: of two that have the folder, one may become the member. */
    if (g->gone || done || (g->given && !same && strcmp(g->from, from) != 0)) {
        output_notice(
            out,
            text("%s requested the directory of %s, which %s has already fetched", from, g->name, g->from),
            "Two hosts have the token. If one of them is not yours, press Ctrl-C and create the cluster again.");
        return build_refusal("another host has already fetched that member directory");
    }

    return send_bundle(d, g, taker, from, out);
}

/* ---- the line ---------------------------------------------------------------------------------------------------------- */

static void limit_time(int fd, int option, int seconds)
{
    struct timeval limit = {.tv_sec = seconds};
    setsockopt(fd, SOL_SOCKET, option, &limit, sizeof limit);
}

/* A line of at most DOOR_REQUEST_MAX, within REQUEST_S in all; NULL: something else came. */
static json_t *read_request(int fd)
{
    char line[DOOR_REQUEST_MAX];
    size_t n = 0;
    struct timespec began, now;
    clock_gettime(CLOCK_MONOTONIC, &began);
    for (now = began; n < sizeof line && now.tv_sec - began.tv_sec <= REQUEST_S;
         clock_gettime(CLOCK_MONOTONIC, &now)) {
        ssize_t got = recv(fd, line + n, sizeof line - n, 0);
        if (got <= 0)
            return NULL;
        char *end = memchr(line + n, '\n', (size_t)got);
        n += (size_t)got;
        if (end != NULL)
            return json_loadb(line, (size_t)(end - line), JSON_REJECT_DUPLICATES, NULL);
    }
    return NULL;
}

bool join_server_send_line(int fd, const json_t *message)
{
    char *line = json_dumps(message, JSON_COMPACT);
    size_t n = line != NULL ? strlen(line) : 0, sent = 0;
    if (line != NULL)
        line[n++] = '\n'; /* in the place of its NUL */
    while (sent < n) {
        ssize_t more = send(fd, line + sent, n - sent, MSG_NOSIGNAL);
        if (more <= 0)
            break;
        sent += (size_t)more;
    }
    free(line);
    return n > 0 && sent == n;
}

/* One after the other: each has a few seconds. */
static void serve_one(struct door *d, struct output *out)
{
    struct sockaddr_storage peer;
    socklen_t size = sizeof peer;
    char from[DOOR_FROM_SIZE] = "somebody";
    int fd = accept4(d->fd, (struct sockaddr *)&peer, &size, SOCK_CLOEXEC);
    if (fd < 0)
        return;
    getnameinfo((struct sockaddr *)&peer, size, from, sizeof from, NULL, 0, NI_NUMERICHOST);
    limit_time(fd, SO_RCVTIMEO, REQUEST_S);
    limit_time(fd, SO_SNDTIMEO, ANSWER_S);
    json_auto_t *request = read_request(fd);
    if (request != NULL) {
        json_auto_t *answer = join_server_answer(d, request, from, out);
        join_server_send_line(fd, answer);
    }
    close(fd);
}

static bool is_waiting(const struct door *d)
{
    for (int i = 0; i < d->n; i++)
        if (!d->guests[i].gone)
            return true;
    return false;
}

bool join_server_serve(struct door *d, struct output *out)
{
    struct sigaction ours = {.sa_handler = on_interrupt}, before[2];
    interrupted = 0;
    sigaction(SIGINT, &ours, &before[0]);
    sigaction(SIGTERM, &ours, &before[1]);
    while (is_waiting(d) && !interrupted) {
        struct pollfd p = {.fd = d->fd, .events = POLLIN};
        if (poll(&p, 1, 1000) > 0)
            serve_one(d, out);
        fflush(out->to);
    }
    sigaction(SIGINT, &before[0], NULL);
    sigaction(SIGTERM, &before[1], NULL);
    return !is_waiting(d);
}
