/* local_port_servers.c: see local_port_servers.h. */
#include "node/routing/local_port_servers.h"

#include "mesh/io/join/host_query.h"
#include "mesh/io/util/clock.h"

#include <stdio.h>
#include <string.h>

enum {
    RESOLVE_MS = 10000, /* between two lookups of a name that resolves */
    RETRY_MS = 1000,    /* after a lookup that failed */
    LOOKUP_POLL_MS = 20
};

struct known_server *port_servers_find(struct port_servers *all, member_id id)
{
    for (struct known_server *s = all->of; s < all->of + all->n; s++)
        if (s->server.id == id)
            return s;
    return NULL;
}

bool port_servers_make_address(union port_address *out, const char *ip, uint16_t port)
{
    struct sockaddr_storage address;
    bool good = address_to_socket(&address, ip, port) != 0;
    memcpy(out, &address, sizeof *out);
    return good;
}

/* The announced address comes first, because a name may still lead to where the server was.  Debian resolves a host's
 * own name to 127.0.1.1, and pg_hba.conf may trust loopback more than the network, so such an answer is used only if
 * it was asked for. */
static void set_addresses(struct known_server *known)
{
    struct port_server *out = &known->server;
    bool allow_loopback = strcmp(known->app.host, "localhost") == 0;
    out->n_addresses = port_servers_make_address(
        &out->addresses[0], known->numeric ? known->app.host : known->stated, known->app.port);
    for (int i = 0; i < known->found.n && out->n_addresses < PORT_ADDRESSES_MAX; i++) {
        union port_address one;
        if (strcmp(known->found.of[i], known->stated) != 0 &&
            port_servers_make_address(&one, known->found.of[i], known->app.port) &&
            (allow_loopback || !port_address_is_loopback(&one)))
            out->addresses[out->n_addresses++] = one;
    }
}

/* The member is asked over the network that applications use, if it listens there. */
static union port_address find_member_address(const struct folder *f, const struct cluster_member *m)
{
    union port_address out = {.v4.sin_port = htons(m->mesh[0].port)}, other;
    for (int i = 0; i < m->n_mesh; i++)
        if (strcmp(m->mesh[i].host, m->app.host) == 0)
            return (union port_address){.v4.sin_port = htons(m->mesh[i].port)};
    const struct address_entry *named = address_book_find(f->addresses, m->member.id, m->mesh[0].host);
    const char *ip = named ? address_entry_choose(named, "") : m->mesh[0].host;
    return ip && port_servers_make_address(&other, ip, m->mesh[0].port) ? other : out;
}

/* A new place, or that of a server which the roster has forgotten. */
static struct known_server *take_place(struct port_servers *all, const struct folder *f)
{
    if (all->n < MEMBERS_MAX)
        return &all->of[all->n++];
    for (struct known_server *s = all->of; s < all->of + all->n; s++)
        if (cluster_member(&f->cluster, s->server.id) == NULL)
            return s;
    return NULL;
}

bool port_servers_update(struct port_servers *all, const struct folder *f)
{
    bool has_new_name = false;

    for (int i = 0; i < f->cluster.n; i++) {
        const struct cluster_member *m = &f->cluster.members[i];
        struct known_server *known = port_servers_find(all, m->member.id);
        const struct address_entry *named = address_book_find(f->addresses, m->member.id, m->app.host);
        bool is_new = !known || !address_equal(&known->app, &m->app);
        if (m->member.role != ROLE_DATABASE || m->member.revoked)
            continue;
        if (!known)
            known = take_place(all, f);
        if (!known)
            continue;

        if (is_new) {
            lookup_end(&known->lookup);
            *known = (struct known_server){.app = m->app, .numeric = !address_is_name(m->app.host)};
            known->server.id = m->member.id;
            snprintf(known->server.name, sizeof known->server.name, "%s", m->member.name);
            if (named) /* so that the port starts without a name server */
                known->found = named->found;
            has_new_name = has_new_name || !known->numeric;
        }

        const char *site = m->member.site, *own = f->self->member.site;
        known->server.is_local = strcmp(site, own) == 0 ? 2 : regions_join(&f->cluster.regions, site, own);
        known->member = find_member_address(f, m);
        snprintf(known->stated, sizeof known->stated, "%s", named ? named->stated : "");
        set_addresses(known);
    }
    return has_new_name;
}

/* Names are resolved ahead of time, so that a failover never waits for a name server.  A failed lookup
 * leaves the previous addresses in place. */
bool port_servers_resolve(struct port_servers *all, long long *next_at)
{
    long long now = clock_ms();
    bool has_found = false;

    *next_at = 0;
    for (struct known_server *s = all->of; s < all->of + all->n; s++) {
        struct ip_list ips;
        const char *error;
        if (s->numeric)
            continue;

        if (s->lookup && lookup_poll(s->lookup, &ips, &error)) {
            lookup_end(&s->lookup);
            s->lookup_at = now + (error ? RETRY_MS : RESOLVE_MS);
            if (!error) {
                s->found = ips;
                set_addresses(s);
                has_found = true;
            }
        }

        if (!s->lookup && s->lookup_at <= now)
            s->lookup = lookup_begin(s->app.host);
        long long next = s->lookup_at > now ? s->lookup_at : now + LOOKUP_POLL_MS;
        if (*next_at == 0 || next < *next_at)
            *next_at = next;
    }
    return has_found;
}

void port_servers_close(struct port_servers *all)
{
    for (struct known_server *s = all->of; s < all->of + all->n; s++)
        lookup_end(&s->lookup);
}
