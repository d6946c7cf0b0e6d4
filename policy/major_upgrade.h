/* major_upgrade.h: the cluster's data become those of another PostgreSQL system: a major upgrade by pg_upgrade, or the way back from one
 * (docs/internals/membership.md, "A major upgrade").
 *
 * PostgreSQL tells clusters apart by their system identifier, and so does the record.  It may name another one only where the cluster's
 * root key has said so: a line of the roster, {from, to}.  Those lines tell as well which directories are the cluster's own of
 * before, to be replaced by copies, and which are a stranger's, never to be touched. */
#ifndef PGMESH_POLICY_MAJOR_UPGRADE_H
#define PGMESH_POLICY_MAJOR_UPGRADE_H

#include <stdint.h>

enum { RENEWALS_MAX = 16 };

struct renewal {
    uint64_t from, to;
};
struct renewals {
    uint8_t n; /* the last ones, in the order in which they were signed */
    struct renewal r[RENEWALS_MAX];
};

/* One more; the oldest goes when there is no room. */
static inline void renewals_add(struct renewals *all, struct renewal one)
{
    for (int i = 0; i < all->n; i++)
        if (all->r[i].from == one.from && all->r[i].to == one.to)
            return;
    if (all->n == RENEWALS_MAX) {
        for (int i = 1; i < RENEWALS_MAX; i++)
            all->r[i - 1] = all->r[i];
        all->n--;
    }
    all->r[all->n++] = one;
}

static inline bool renewals_allow(const struct renewals *all, uint64_t from, uint64_t to)
{
    for (int i = 0; i < all->n; i++)
        if (all->r[i].from == from && all->r[i].to == to)
            return true;
    return false;
}

/* Were the cluster's data those of `system_id`, or allowed to become so? */
static inline bool renewals_know(const struct renewals *all, uint64_t system_id)
{
    for (int i = 0; i < all->n; i++)
        if (all->r[i].from == system_id || all->r[i].to == system_id)
            return true;
    return false;
}

#endif
