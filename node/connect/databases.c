/* databases.c: the databases as the hand, routes and poolers know them. */
#include "mesh/io/cluster/address_book.h"
#include "mesh/io/cluster/folder.h"
#include "node/connect/databases.h"

#include <stdlib.h>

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

/* A copy that lasts as long as the process, the same one for the same address. */
static const char *keep_ip(const char *ip)
{
    static struct kept {
        struct kept *next;
        char ip[ADDRESS_IP_SIZE];
    } *all;
    struct kept *k = all;
    while (k && strcmp(k->ip, ip) != 0)
        k = k->next;
    if (k)
        return k->ip;

    k = malloc(sizeof *k);
    if (!k)
        return NULL;
    snprintf(k->ip, sizeof k->ip, "%s", ip);
    k->next = all;
    all = k;
    return k->ip;
}

unsigned hand_member_resolved(const struct folder *f, struct hand_member *out)
{
    unsigned n = hand_member_databases(&f->cluster, out);
    for (struct hand_member *m = out; m < out + n; m++)
        for (unsigned i = 0; i < HAND_HOSTS; i++) {
            const char *ips[2];
            address_book_trust(f->addresses, cluster_member(&f->cluster, m->id), hand_member_host(m, i), ips);
            for (int k = 0; k < 2; k++)
                m->ips[i][k] = ips[k] ? keep_ip(ips[k]) : NULL;
        }
    return n;
}

bool hand_member_update(struct hand_member *members, unsigned n, const struct hand_member *news,
                        unsigned n_news)
{
    bool changed = false;
    for (struct hand_member *m = members; m < members + n; m++) {
        const struct hand_member *now = hand_member_find(news, n_news, m->id);
        bool removed = now == NULL;
        changed = __atomic_exchange_n(&m->removed, removed, __ATOMIC_ACQ_REL) != removed || changed;

        for (unsigned i = 0; now && i < HAND_HOSTS; i++) {
            /* A name that the roster has dropped keeps its address until the next reload. */
            const char *host = hand_member_host(m, i), *first = hand_member_ip(now, host, 0);
            for (unsigned k = 0; k < 2 && first && first != host; k++) {
                const char *ip = hand_member_ip(now, host, k);
                changed = __atomic_exchange_n(&m->ips[i][k], ip, __ATOMIC_ACQ_REL) != ip || changed;
            }
        }
    }
    return changed;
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

bool hand_member_count(struct hand_member_tally *t, const struct hand_member *now, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        unsigned at = 0;
        while (at < t->n && t->ids[at] != now[i].id)
            at++;
        if (at == MEMBERS_MAX)
            return false;
        if (at == t->n)
            t->ids[t->n++] = now[i].id;
    }
    return true;
}
