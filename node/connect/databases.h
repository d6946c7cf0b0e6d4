/* databases.h: the database servers of a cluster, as the PostgreSQL manager, routes and poolers know them. */
#ifndef PGMESH_NODE_CONNECT_DATABASES_H
#define PGMESH_NODE_CONNECT_DATABASES_H

#include "mesh/io/util/address.h"
#include "mesh/wire/pg.h"
#include "mesh/io/cluster/cluster.h"

struct hand_member {
    member_id id;
    char name[NAME_SIZE];
    struct address pg;       /* of PostgreSQL, for the other members; host "" when it has none */
    struct address pg_other; /* the same over a second network; host "" without one */
    struct address app;      /* the same for applications */
    uint8_t n_mesh;
    struct address mesh[ADDRESSES_MAX]; /* its own, of the cluster file */
};

/* Its PostgreSQL by way 0 or 1: over the first network or the second. */
static inline const struct address *hand_member_at(const struct hand_member *m, unsigned way)
{
    return way ? &m->pg_other : &m->pg;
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
/* Appends those of `more` that are not among the *n `members` (room for MEMBERS_MAX); false: there were none.  Other threads
 * read the list meanwhile: an entry stands before it is counted, and is never changed. */
bool hand_member_add(struct hand_member *members, uint8_t *n, const struct hand_member *more,
                     unsigned n_more);

/* An operator's program may be asked before a promotion (node/routing/promote_program.h). */
enum hand_permit { HAND_PERMIT_WAIT, HAND_PERMIT_GIVEN, HAND_PERMIT_REFUSED };

#endif
