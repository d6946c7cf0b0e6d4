/* lookup.c: see lookup.h. */
#include "mesh/io/system/lookup.h"

#include "mesh/io/system/workers.h"
#include "mesh/io/util/clock.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { STACK_BYTES = 256 * 1024, WAIT_TICK_MS = 2, DISCARD_PORT = 9 };

struct lookup {
    char name[ADDRESS_HOST_SIZE];
    struct ip_list found;
    const char *error;
    atomic_bool done;
    atomic_int holders; /* the caller and the thread; the last one frees it */
};

union endpoint {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

static atomic_int running;

/* False for an address at which no single host can be reached. */
static bool print_ip(char out[static ADDRESS_IP_SIZE], const union endpoint *e)
{
    if (e->any.sa_family == AF_INET) {
        uint32_t first = ntohl(e->v4.sin_addr.s_addr) >> 24;
        return first != 0 && first < 224 && inet_ntop(AF_INET, &e->v4.sin_addr, out, ADDRESS_IP_SIZE);
    }
    const struct in6_addr *a = &e->v6.sin6_addr;
    return e->any.sa_family == AF_INET6 && !IN6_IS_ADDR_UNSPECIFIED(a) && !IN6_IS_ADDR_MULTICAST(a) &&
           !IN6_IS_ADDR_LINKLOCAL(a) && !IN6_IS_ADDR_V4MAPPED(a) &&
           inet_ntop(AF_INET6, a, out, ADDRESS_IP_SIZE);
}

static int compare_ips(const void *a, const void *b)
{
    int family = (strchr(a, ':') != NULL) - (strchr(b, ':') != NULL);
    return family != 0 ? family : strcmp(a, b);
}

static void add_ip(struct ip_list *list, const struct addrinfo *a)
{
    union endpoint e = {0};
    char ip[ADDRESS_IP_SIZE] = "";
    memcpy(&e, a->ai_addr, a->ai_addrlen < sizeof e ? a->ai_addrlen : sizeof e);
    if (list->n == LOOKUP_IPS_MAX || !print_ip(ip, &e))
        return;
    for (int i = 0; i < list->n; i++)
        if (strcmp(list->of[i], ip) == 0)
            return;
    memcpy(list->of[list->n++], ip, sizeof ip);
}

static void release(struct lookup *l)
{
    if (atomic_fetch_sub(&l->holders, 1) == 1)
        free(l);
}

static void *resolve(void *arg)
{
    struct lookup *l = arg;
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *all = NULL;
    int error = getaddrinfo(l->name, NULL, &hints, &all);
    if (error == 0) {
        for (const struct addrinfo *a = all; a; a = a->ai_next)
            add_ip(&l->found, a);
        freeaddrinfo(all);
    }
    qsort(l->found.of, (size_t)l->found.n, sizeof l->found.of[0], compare_ips);
    if (l->found.n == 0)
        l->error = error != 0 ? gai_strerror(error) : "The name has no usable address";
    atomic_fetch_sub(&running, 1);
    atomic_store(&l->done, true);
    release(l);
    return NULL;
}

struct lookup *lookup_begin(const char *name)
{
    struct lookup *l = atomic_fetch_add(&running, 1) < LOOKUP_THREADS_MAX ? calloc(1, sizeof *l) : NULL;
    if (l) {
        snprintf(l->name, sizeof l->name, "%s", name);
        atomic_store(&l->holders, 2);
        if (workers_start_without_signals(resolve, l, STACK_BYTES))
            return l;
    }
    free(l);
    atomic_fetch_sub(&running, 1);
    return NULL;
}

bool lookup_poll(const struct lookup *l, struct ip_list *found, const char **error)
{
    if (!atomic_load(&l->done))
        return false;
    *found = l->found;
    *error = l->error;
    return true;
}

void lookup_end(struct lookup **l)
{
    if (*l)
        release(*l);
    *l = NULL;
}

const char *lookup_wait(const char *name, int timeout_ms, struct ip_list *found)
{
    const char *error = "The name server did not answer in time";
    long long until = clock_ms() + timeout_ms;
    struct lookup *l = lookup_begin(name);
    found->n = 0;
    while (l && !lookup_poll(l, found, &error) && clock_ms() < until)
        poll(NULL, 0, WAIT_TICK_MS);
    lookup_end(&l);
    return error;
}

/* Connecting a datagram socket only selects a route.  IPv4 refuses that from a source which the host does not
 * have, and IPv6 prefers the destination itself as the source if it can. */
static bool find_source(const char *ip, bool from_itself, char source[static ADDRESS_IP_SIZE])
{
    union endpoint to = {0}, from = {0};
    socklen_t size = sizeof from;
    bool v4 = strchr(ip, ':') == NULL;
    to.any.sa_family = v4 ? AF_INET : AF_INET6;
    if (inet_pton(to.any.sa_family, ip, v4 ? (void *)&to.v4.sin_addr : (void *)&to.v6.sin6_addr) != 1)
        return false;
    int fd = socket(to.any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return false;
    bool good = !(v4 && from_itself) || bind(fd, &to.any, sizeof to) == 0;
    *(v4 ? &to.v4.sin_port : &to.v6.sin6_port) = htons(DISCARD_PORT);
    good = good && connect(fd, &to.any, sizeof to) == 0 && getsockname(fd, &from.any, &size) == 0 &&
           print_ip(source, &from);
    close(fd);
    return good;
}

bool lookup_is_local(const char *ip)
{
    char source[ADDRESS_IP_SIZE];
    return find_source(ip, true, source) && strcmp(source, ip) == 0;
}

bool lookup_source(const char *ip, char source[static ADDRESS_IP_SIZE])
{
    return find_source(ip, false, source);
}

const char *lookup_wildcard(void)
{
    int fd = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return "0.0.0.0";
    close(fd);
    return "::";
}
