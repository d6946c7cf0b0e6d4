#include "node/pg/state/pg_witness.h"

#include <string.h>

#include "mesh/io/cluster/folder.h"
#include "node/pg/state/hand_lock.h"
#include "node/pg/state/hand_state.h"

void pg_witness_update(struct hand *h, member_id id, const struct folder *folder)
{
    struct pg_witness *w = &h->witness;
    const struct cluster_member *named = cluster_member(&folder->cluster, id);
    if (!named || named->member.role != ROLE_WITNESS)
        id = w->id;
    if (id == MEMBER_NONE)
        return;

    pthread_mutex_lock(&h->lock);
    w->id = id;
    w->problem.fact[0] = '\0';
    wal_access_fill(&w->access, &folder->cluster, folder->addresses, id, &folder->key, &w->problem);
    pthread_mutex_unlock(&h->lock);
}

bool pg_witness_get_access(struct hand *h, member_id id, struct wal_access *access, struct problem *err)
{
    HAND_ASSERT_UNLOCKED(h);

    const struct pg_witness *w = &h->witness;
    bool ok = true;

    pthread_mutex_lock(&h->lock);
    if (w->id != id)
        ok = problem_fact(err, "member %u is not a known witness", (unsigned)id);
    else if (w->problem.fact[0] != '\0')
        ok = problem_fact(err, "%s", w->problem.fact);
    else
        memcpy(access, &w->access, sizeof *access);
    pthread_mutex_unlock(&h->lock);
    return ok;
}
