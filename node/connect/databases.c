/* databases.c: the databases as the hand, routes and poolers know them. */
#include "mesh/io/cluster/cluster.h"
#include "node/connect/databases.h"

#include <string.h>

unsigned hand_member_databases(const struct cluster *c, struct hand_member *out)
{
    unsigned n = 0;
    for (unsigned i = 0; i < c->n; i++) {
        const struct cluster_member *m = &c->members[i];
        if (m->member.role != ROLE_DATABASE || !m->n_pg || m->member.revoked)
            continue;
        out[n] = (struct hand_member){
            .id = m->member.id, .pg = m->pg[0], .pg_other = m->pg[1], .app = m->app, .n_mesh = m->n_mesh};
        memcpy(out[n].mesh, m->mesh, sizeof out[n].mesh);
        snprintf(out[n].name, sizeof out[n].name, "%s", m->member.name);
        n++;
    }
    return n;
}

bool hand_member_add(struct hand_member *members, uint8_t *n, const struct hand_member *more, unsigned n_more)
{
    unsigned before = *n, have = before;
    for (unsigned i = 0; i < n_more && have < MEMBERS_MAX; i++) {
        if (hand_member_find(members, have, more[i].id))
            continue;
        members[have] = more[i];
        __atomic_store_n(n, (uint8_t)++have, __ATOMIC_RELEASE);
    }
    return have > before;
}
