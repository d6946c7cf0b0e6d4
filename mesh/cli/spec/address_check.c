/* address_check.c: see address_check.h. */
#include "mesh/cli/spec/address_check.h"

#include <string.h>

/* Address number i of the member's PostgreSQL; NULL past the end. */
static const struct address *pg_at(const struct cluster_member *m, int i)
{
    if (i < m->n_pg)
        return &m->pg[i];
    return i == m->n_pg && m->n_pg > 0 ? &m->app : NULL;
}

static bool share_address(const struct cluster_member *m, const struct cluster_member *k)
{
    for (int a = 0; a < m->n_mesh; a++)
        for (int b = 0; b < k->n_mesh; b++)
            if (address_equal(&m->mesh[a], &k->mesh[b]))
                return true;
    for (int a = 0; pg_at(m, a) != NULL; a++)
        for (int b = 0; pg_at(k, b) != NULL; b++)
            if (address_equal(pg_at(m, a), pg_at(k, b)))
                return true;
    return false;
}

static bool is_outward(const struct cluster_member *m)
{
    for (int i = 0; i < m->n_mesh; i++)
        if (!address_is_loopback(&m->mesh[i]))
            return true;
    return false;
}

/* An address at which only programs of its own host find the member; NULL: none. */
static const struct address *find_loopback(const struct cluster_member *m)
{
    if (!is_outward(m))
        return &m->mesh[0];
    for (int i = 0; pg_at(m, i) != NULL; i++)
        if (address_is_loopback(pg_at(m, i)))
            return pg_at(m, i);
    return NULL;
}

/* Somebody on another host, who would not find that address; NULL: nobody, or some of the others are on this host alone as well. */
static const struct cluster_member *find_misled(const struct cluster *c, const struct cluster_member *m)
{
    const struct cluster_member *misled = NULL;
    for (int i = 0; i < c->n; i++) {
        const struct cluster_member *k = &c->members[i];
        if (k->member.revoked || k->n_mesh == 0 || strcmp(k->member.name, m->member.name) == 0)
            continue;
        if (!is_outward(k))
            return NULL;
        if (strcmp(m->mesh[0].host, k->mesh[0].host) != 0)
            misled = k;
    }
    return misled;
}

bool address_check_peers(const struct cluster *c, const struct cluster_member *m, struct problem *err)
{
    char printed[ADDRESS_TEXT_SIZE];
    for (int i = 0; i < c->n; i++) {
        const struct cluster_member *k = &c->members[i];
        if (k->member.revoked || strcmp(k->member.name, m->member.name) == 0 || !share_address(m, k))
            continue;
        problem_fact(err, "member %s already uses that address", k->member.name);
        return problem_hint(err, "Specify a different address or port. Members on one host need different "
                                 "ports.");
    }
    const struct address *at = find_loopback(m);
    const struct cluster_member *misled = at != NULL ? find_misled(c, m) : NULL;
    if (misled == NULL)
        return true;
    problem_fact(err, "address %s is not reachable from other hosts", address_print(printed, at));
    return problem_hint(err, "Specify the address at which %s reaches %s.", misled->member.name,
                        m->member.name);
}
