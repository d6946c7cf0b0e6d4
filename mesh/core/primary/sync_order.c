/* sync_order.c: see sync_order.h. */
#include "mesh/core/primary/sync_order.h"

#include "mesh/core/primary/two_sites.h"

#include <string.h>

/* A failed order is repeated after RETRY_MS rather than in every step.  One without a result is given again
 * after ORDER_MS. */
enum { RETRY_MS = 200, ORDER_MS = 5000 };

struct sync_set syncset_setting(const struct core *c, const struct record *r)
{
    struct sync_set s = r->joint && !c->upkeep.backwards ? r->sync[1] : r->sync[0];
    if (r->durability != DURABILITY_STRICT)
        return s;
    /* A name that nobody has: commits wait.  After a takeover the inherited set may lie in the new primary's site. */
    if (s.n == 0 || (r->commit_sites == 2 && !two_sites_set_holds(c, r, &s) && !MUTANT(STRICT_STAYS_HOME)))
        s = (struct sync_set){.k = 1};
    return s;
}

void sync_order_give(struct core *c)
{
    const struct sync_set set = syncset_setting(c, decided(c));
    const struct record *r = decided(c);
    struct upkeep *u = &c->upkeep;
    struct pg_sync_order *o = &c->sync_order;
    uint64_t seq = o->seq + 1;
    bool maybe_empty =
        u->known ? u->in_pg.k == 0 : r->joint && r->sync[0].n == 0 && r->durability != DURABILITY_STRICT;

    memset(o, 0, sizeof *o);
    o->seq = seq;
    o->set = set;
    o->from_empty = set.k && (maybe_empty || c->drift.unproven_wait);
    /* A set stands alone in the record only after it was in force, and PostgreSQL is started or promoted with it. */
    o->unchanged = set.n && (!r->joint || MUTANT(JOINT_UNPROVEN)) && !o->from_empty;

    /* The proof that the setting is in force covers the WAL senders of both sets. */
    for (int k = 0; k <= (r->joint ? 1 : 0); k++)
        for (int i = 0; i < r->sync[k].n; i++)
            o->before[o->n_before++] = r->sync[k].m[i];

    u->known = false;
    u->running = true;
    u->ordered = c->now;
    u->in_pg = set;
    effect_add(c, EFFECT_SYNC)->sync = *o;
}

bool sync_order_follow(struct core *c)
{
    struct upkeep *u = &c->upkeep;

    if (u->running && c->sample.sync_seq == c->sync_order.seq && c->sample.sync_progress != PG_GOAL_RUNNING) {
        u->running = false;
        u->known = c->sample.sync_progress == PG_GOAL_REACHED;
        u->in_force = c->sample.sync_lsn;
        c->drift.unproven_wait &= !u->known;
    }

    if (u->running && instant_elapsed_most(c->now, u->ordered).ns > span_ms(ORDER_MS).ns)
        u->running = false;
    const struct sync_set want = syncset_setting(c, decided(c));
    if (want.k == 0 && u->in_pg.k != 0) /* commits do not wait for the proof of a set that was given up */
        u->running = false;
    if (u->running)
        return false;

    if (u->known && sync_set_equal(&u->in_pg, &want))
        return true;

    if (!u->known && !instant_is_never(u->ordered) &&
        instant_elapsed_most(c->now, u->ordered).ns < span_ms(RETRY_MS).ns)
        return false;
    sync_order_give(c);
    return false;
}
