/* databases.h: the database servers of a cluster, as the PostgreSQL manager, routes and poolers know them. */
#ifndef PGMESH_NODE_CONNECT_DATABASES_H
#define PGMESH_NODE_CONNECT_DATABASES_H

#include "mesh/io/util/address.h"
#include "mesh/wire/pg.h"
#include "mesh/io/cluster/cluster.h"

#include <string.h>

enum { HAND_HOSTS = ADDRESSES_MAX + PG_ADDRESSES_MAX };

struct hand_member {
    member_id id;
    char name[NAME_SIZE];
    struct address pg;       /* of PostgreSQL, for the other members; host "" when it has none */
    struct address pg_other; /* the same over a second network; host "" without one */
    struct address app;      /* the same for applications */
    uint8_t n_mesh;
    struct address mesh[ADDRESSES_MAX]; /* its own, of the cluster file */
    /* The IP addresses of those hosts in mesh, pg and pg_other that are names; NULL: none.  Unlike the rest they
     * change while other threads read them, so they are swapped atomically and point to text that is never freed. */
    const char *ips[HAND_HOSTS][2];
    bool removed; /* It has left the roster.  This changes too, so read it with hand_member_is_removed(). */
};

static inline bool hand_member_is_removed(const struct hand_member *m)
{
    return __atomic_load_n(&m->removed, __ATOMIC_ACQUIRE);
}

/* Its PostgreSQL by way 0 or 1: over the first network or the second. */
static inline const struct address *hand_member_at(const struct hand_member *m, unsigned way)
{
    return way ? &m->pg_other : &m->pg;
}
/* Its host number i, of HAND_HOSTS; "" if there is none. */
static inline const char *hand_member_host(const struct hand_member *m, unsigned i)
{
    return i < ADDRESSES_MAX ? m->mesh[i].host : hand_member_at(m, i - ADDRESSES_MAX)->host;
}
/* The first or second IP address of one of its host names, NULL if that is not known.  Any other host stands for itself. */
static inline const char *hand_member_ip(const struct hand_member *m, const char *host, unsigned which)
{
    for (unsigned i = 0; address_is_name(host) && i < HAND_HOSTS; i++)
        if (strcmp(hand_member_host(m, i), host) == 0)
            return __atomic_load_n(&m->ips[i][which], __ATOMIC_ACQUIRE);
    return which == 0 ? host : NULL;
}
/* Where to connect to that host of the member, without a lookup.  While its address is not known, and once it is removed and
 * must get no password from us, this is the broadcast address, which TCP refuses at once. */
static inline const char *hand_member_dial(const struct hand_member *m, const char *host)
{
    const char *ip = hand_member_ip(m, host, 0);
    return ip && !hand_member_is_removed(m) ? ip : "255.255.255.255";
}
/* The one with that id; NULL: it is not among them. */
static inline const struct hand_member *hand_member_find(const struct hand_member *members, size_t n,
                                                         member_id id)
{
    for (size_t i = 0; i < n; i++)
        if (members[i].id == id)
            return &members[i];
    return NULL;
}
/* The cluster's databases that are not revoked, into room for MEMBERS_MAX; how many. */
unsigned hand_member_databases(const struct cluster *c, struct hand_member *out);
struct folder;
/* The same with the IP addresses that are known for their host names.  For one thread only. */
unsigned hand_member_resolved(const struct folder *f, struct hand_member *out);
/* Takes the IP addresses of the n `members` from `news`, and marks those as removed that it lacks; true if any has changed. */
bool hand_member_update(struct hand_member *members, unsigned n, const struct hand_member *news,
                        unsigned n_news);
/* Appends those of `more` that are not among the *n `members` (room for MEMBERS_MAX); false: there were none.  Other threads
 * read the list meanwhile: an entry stands before it is counted, and is never changed. */
bool hand_member_add(struct hand_member *members, uint8_t *n, const struct hand_member *more,
                     unsigned n_more);
/* The numbers that such a list has taken. */
struct hand_member_tally {
    unsigned n;
    member_id ids[MEMBERS_MAX];
};
/* Counts the present databases as hand_member_add() does.  False if the list has no room for one of them, so it must begin anew. */
bool hand_member_count(struct hand_member_tally *t, const struct hand_member *now, unsigned n);

/* An operator's program may be asked before a promotion (node/routing/promote_program.h). */
enum hand_permit { HAND_PERMIT_WAIT, HAND_PERMIT_GIVEN, HAND_PERMIT_REFUSED };

#endif
