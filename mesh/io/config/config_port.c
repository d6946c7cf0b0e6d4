/* config_port.c: see config_port.h. */
#include "mesh/io/config/config_port.h"

#include "mesh/io/config/config_line.h"
#include <string.h>

static bool is_any(const char *entry)
{
    return strcmp(entry, "*") == 0 || strcmp(entry, "0.0.0.0") == 0 || strcmp(entry, "::") == 0;
}

static bool is_localhost(const char *entry)
{
    return strcmp(entry, "localhost") == 0 || strcmp(entry, "127.0.0.1") == 0 || strcmp(entry, "::1") == 0;
}

bool config_check_ports(const struct config *c, struct problem *err)
{
    char entry[CONFIG_PARAMETER_SIZE];
    int addresses = 0, directories = 0;
    bool any = false;

    if (c->local_port == 0 && c->local_port_replicas == 0)
        return true;
    if (c->local_port == c->local_port_replicas) {
        problem_fact(err, "local_port and local_port_replicas are both %u", c->local_port);
        return problem_hint(err, "Use different ports, such as 5432 and 5433.");
    }

    for (const char *at = c->local_port_listen; config_line_next_entry(&at, entry, sizeof entry);) {
        bool is_address = is_any(entry) || is_localhost(entry) || address_is_ip(entry);
        if (!is_address && entry[0] != '/') {
            problem_fact(err, "invalid entry \"%s\" in local_port_listen", entry);
            return problem_hint(err,
                                "Use an IP address without a port, localhost, *, or an absolute directory.");
        }
        addresses += is_address;
        directories += !is_address;
        any = any || strcmp(entry, "*") == 0;
    }

    if (any && addresses > 1)
        return problem_fact(err, "local_port_listen cannot combine * with other addresses");
    return addresses + directories > 0 || problem_fact(err, "local_port_listen is empty");
}

static bool listen_lists_overlap(const char *list, const char *other_list)
{
    char a[CONFIG_PARAMETER_SIZE], b[CONFIG_PARAMETER_SIZE];
    while (config_line_next_entry(&list, a, sizeof a))
        for (const char *at = other_list; config_line_next_entry(&at, b, sizeof b);)
            if (strcmp(a, b) == 0 || (is_localhost(a) && is_localhost(b)) ||
                (a[0] != '/' && b[0] != '/' && (is_any(a) || is_any(b))))
                return true;
    return false;
}

bool config_check_ports_differ(const struct config *c, const struct config *other, struct problem *err)
{
    const uint16_t ports[] = {c->local_port, c->local_port_replicas};
    for (int i = 0; i < 2; i++)
        if (ports[i] != 0 && (ports[i] == other->local_port || ports[i] == other->local_port_replicas) &&
            listen_lists_overlap(c->local_port_listen, other->local_port_listen)) {
            problem_fact(err, "local port %u is already used by \"%s\"", ports[i], other->file);
            return problem_hint(err, "Give each cluster its own port.");
        }
    return true;
}
