#define _GNU_SOURCE
#include "mesh/io/cluster/listen_check.h"

#include "mesh/io/system/control.h"

#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <netdb.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "mesh/io/system/port_owner.h"

/* Any port will do: that of the option may be in use by the member that runs. */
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
        return problem_fact(err, "%s: could not look \"%s\" up: %s", option, host, gai_strerror(error));
    bool here = false;
    for (const struct addrinfo *a = found; a && !here; a = a->ai_next)
        here = is_of_this_host(a);
    freeaddrinfo(found);
    if (here)
        return true;
    problem_fact(err, "%s: %s is not an address of this host", option, host);
    return problem_hint(err, "\"ip address\" lists those that it has.");
}

bool listen_check_is_assigned(const char *host)
{
    struct ifaddrs *all = NULL;
    struct in_addr v4;
    struct in6_addr v6;
    bool is_4 = inet_pton(AF_INET, host, &v4) == 1, is_6 = !is_4 && inet_pton(AF_INET6, host, &v6) == 1;
    bool found = is_4 && ntohl(v4.s_addr) >> 24 == IN_LOOPBACKNET; /* the interface shows but one of them */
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

/* Where the member listens: what is configured, else its addresses in the cluster file. */
static int mesh_addresses(const struct folder *f, const struct address **of, const char **option)
{
    bool set = f->config.n_listen > 0;
    *of = set ? f->config.listen : f->self->mesh;
    *option = set ? "listen" : "the member's address";
    return set ? f->config.n_listen : f->self->n_mesh;
}

/* This very member, which runs: also when the file that is checked names another control socket. */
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
    const struct address *a;
    const char *option;
    int n = mesh_addresses(f, &a, &option);
    if (!control_path_check(f->config.control_socket, err))
        return false;
    for (int i = 0; i < n; i++)
        if (!listen_check_address(a[i].host, option, err) || !check_port(f, &a[i], option, err))
            return false;
    return true;
}

bool listen_check_has_member(const struct folder *f)
{
    const struct address *a;
    const char *option;
    int n = mesh_addresses(f, &a, &option);
    for (int i = 0; i < n; i++)
        if (!address_is_any(&a[i]) && listen_check_address(a[i].host, option, NULL))
            return true;
    for (int i = 0; i < f->self->n_mesh; i++)
        if (listen_check_address(f->self->mesh[i].host, option, NULL))
            return true;
    return false;
}
