#include "mesh/io/cluster/listen_check.h"

#include "mesh/io/system/control.h"

#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "mesh/io/system/port_owner.h"
#include "mesh/io/cluster/address_book.h"

/* A command can wait for a slow name server, but a member's start must not. */
enum { COMMAND_LOOKUP_MS = 5000, START_LOOKUP_MS = 500 };

/* Tests whether the address can be bound here.  The port is left to the kernel, because the configured one
 * may be in use by the running member. */
static bool is_of_this_host(const struct addrinfo *a)
{
    int fd = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return errno != EAFNOSUPPORT;
    bool here = bind(fd, a->ai_addr, a->ai_addrlen) == 0 || errno != EADDRNOTAVAIL;
    close(fd);
    return here;
}

bool listen_check_address(const char *host, const char *option, struct problem *err)
{
    struct addrinfo wanted = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE}, *found = NULL;
    int error = getaddrinfo(host, NULL, &wanted, &found);
    if (error != 0)
        return problem_fact(err, "%s: could not resolve host name \"%s\": %s", option, host,
                            gai_strerror(error));
    bool here = false;
    for (const struct addrinfo *a = found; a && !here; a = a->ai_next)
        here = is_of_this_host(a);
    freeaddrinfo(found);
    if (here)
        return true;
    problem_fact(err, "%s: %s is not an address of this host", option, host);
    return problem_hint(err, "\"ip address\" lists the addresses of this host.");
}

static bool is_assigned(const char *host)
{
    struct ifaddrs *all = NULL;
    struct in_addr v4;
    struct in6_addr v6;
    bool is_4 = inet_pton(AF_INET, host, &v4) == 1, is_6 = !is_4 && inet_pton(AF_INET6, host, &v6) == 1;
    /* All of 127.0.0.0/8 is local, although the loopback interface lists only one address. */
    bool found = is_4 && ntohl(v4.s_addr) >> 24 == IN_LOOPBACKNET;
    if (getifaddrs(&all) != 0)
        return listen_check_address(host, "", NULL);

    for (const struct ifaddrs *i = all; i && !found; i = i->ifa_next) {
        const void *a = i->ifa_addr;
        int family = a ? i->ifa_addr->sa_family : AF_UNSPEC;
        found = (is_4 && family == AF_INET &&
                 memcmp(&((const struct sockaddr_in *)a)->sin_addr, &v4, sizeof v4) == 0) ||
                (is_6 && family == AF_INET6 &&
                 memcmp(&((const struct sockaddr_in6 *)a)->sin6_addr, &v6, sizeof v6) == 0);
    }
    freeifaddrs(all);
    return found;
}

static bool resolves_here(const char *name, int timeout_ms)
{
    struct ip_list found;
    bool here = false;
    lookup_wait(name, timeout_ms, &found);
    for (int i = 0; i < found.n && !here; i++)
        here = is_assigned(found.of[i]);
    return here;
}

bool listen_check_is_assigned(const char *host)
{
    return address_is_name(host) ? resolves_here(host, COMMAND_LOOKUP_MS) : is_assigned(host);
}

int listen_check_list(const struct folder *f, struct address out[static ADDRESSES_MAX])
{
    const struct cluster_member *m = f->self;
    int n = 0;
    if (f->config.n_listen > 0) {
        memcpy(out, f->config.listen, sizeof f->config.listen);
        return f->config.n_listen;
    }

    /* A name may come to mean another address, so its port is bound on all of them, and only once. */
    for (int i = 0; i < m->n_mesh; i++) {
        bool everywhere = false, listed = false;
        for (int k = 0; k < m->n_mesh; k++)
            everywhere =
                everywhere || (m->mesh[k].port == m->mesh[i].port && address_is_name(m->mesh[k].host));
        out[n] = m->mesh[i];
        if (everywhere)
            snprintf(out[n].host, sizeof out[n].host, "%s", lookup_wildcard());
        for (int k = 0; k < n && everywhere; k++)
            listed = listed || address_equal(&out[k], &out[n]);
        n += !listed;
    }
    return n;
}

/* Tells whether `host` refers to this machine.  This check runs at every start and must not hang on a name server,
 * so the stored address is tried first, and the lookup has a short timeout. */
static bool is_own_host(const struct folder *f, const char *host)
{
    if (!address_is_name(host))
        return listen_check_address(host, "", NULL);
    const struct address_entry *e = address_book_find(f->addresses, f->self->member.id, host);
    return (e && lookup_is_local(e->stated)) || resolves_here(host, START_LOOKUP_MS);
}

/* Tells whether the process `who` is this member itself.  The running member may use a different control socket
 * from the one in the configuration being checked, so a process that was started with the same configuration file
 * counts too. */
static bool is_member(const struct folder *f, pid_t who)
{
    pid_t member = port_owner_at(f->config.control_socket);
    return (member != 0 && (who == member || who == LISTENER_HIDDEN)) ||
           port_owner_was_given(who, f->config.file);
}

static bool check_port(const struct folder *f, const struct address *a, const char *option,
                       struct problem *err)
{
    char name[LISTENER_NAME_SIZE];
    pid_t who;
    if (!port_owner_takes(a->host, a->port, &who) || is_member(f, who))
        return true;
    port_owner_name(who, name);
    problem_fact(err, "%s: port %u is used by %s", option, a->port, name);
    return problem_hint(err, "Stop that program, or give the member another port.");
}

bool listen_check_mesh(const struct folder *f, struct problem *err)
{
    struct address a[ADDRESSES_MAX];
    const char *option = f->config.n_listen > 0 ? "listen" : "the member's address";
    int n = listen_check_list(f, a);
    if (!control_path_check(f->config.control_socket, err))
        return false;
    for (int i = 0; i < n; i++)
        if (!listen_check_address(a[i].host, option, err) || !check_port(f, &a[i], option, err))
            return false;
    return true;
}

bool listen_check_has_member(const struct folder *f)
{
    struct address a[ADDRESSES_MAX];
    for (int i = 0, n = listen_check_list(f, a); i < n; i++)
        if (!address_is_any(&a[i]) && listen_check_address(a[i].host, "", NULL))
            return true;
    for (int i = 0; i < f->self->n_mesh; i++)
        if (is_own_host(f, f->self->mesh[i].host))
            return true;
    return false;
}
