/* plan_regions.c: directed plans for db1 and db2 in one region, db3 and db4 in another, and a witness in a third. */
#include "tests/sim/sim.h"

enum { DB1, DB2, DB3, DB4 };

static void add_fault(struct world *w, enum fault_kind kind, int who, int at_ms, int lasts_ms)
{
    plan_add(w,
             &(struct fault){.kind = kind, .who = who, .other = -1, .at = MS(at_ms), .lasts = MS(lasts_ms)});
}

/* db2 has acknowledged commits that are still crossing the ocean when its region is lost. */
void plan_region_lost(struct world *w)
{
    int ms = 1500 + (int)rng_below(&w->rng, 500);
    add_fault(w, FAULT_CUT_REPLICATION, DB3, ms - 200, 400);
    add_fault(w, FAULT_CUT_REPLICATION, DB4, ms - 200, 400);
    add_fault(w, FAULT_HOST_CRASH, DB1, ms, 3000);
    add_fault(w, FAULT_HOST_CRASH, DB2, ms, 3000);
    w->healed_at = MS(ms + 3100);
}

/* Only the other region has the last commits when the primary is lost. */
void plan_near_standby_behind(struct world *w)
{
    int ms = 1500 + (int)rng_below(&w->rng, 500);
    add_fault(w, FAULT_CUT_REPLICATION, DB2, ms - 400, 600);
    add_fault(w, FAULT_HOST_CRASH, DB1, ms, 3000);
    w->healed_at = MS(ms + 3100);
}

void plan_region_switchover(struct world *w)
{
    int ms = 2000 + (int)rng_below(&w->rng, 500);
    add_fault(w, FAULT_CMD_SWITCHOVER, DB3, ms, 0);
    w->healed_at = MS(ms + 3000);
}

void plan_feeder_lost(struct world *w)
{
    int ms = 3000 + (int)rng_below(&w->rng, 500);
    add_fault(w, FAULT_HOST_CRASH, DB3, ms, 0);
    w->healed_at = MS(ms + 1000);
}

/* Under strict, commits wait for the leaf once db2 is lost, because its feeder may not acknowledge them. */
void plan_leaf_needed(struct world *w)
{
    int ms = 3000 + (int)rng_below(&w->rng, 500);
    w->m[DB3].setup.settings.confirms = false;
    add_fault(w, FAULT_HOST_CRASH, DB2, ms, 0);
    w->healed_at = MS(ms + 1000);
}

/* Do commits still wait for the standby that is lost? */
static bool keeps_lost_standby(const struct world *w)
{
    return w->bias->directed == plan_leaf_needed && !sync_set_find(&world_record(w)->sync[0], w->m[DB4].id);
}

/* With no fault but that switchover, the primary always has a standby beside it. */
static bool keeps_remote_standby(const struct world *w)
{
    const struct record *r = world_record(w);
    if (w->bias->directed != plan_region_switchover || world_primary(w) < 0)
        return false;
    for (int k = 0; k < r->sync[0].n; k++)
        if (w->m[world_index(w, r->sync[0].m[k].id)].site != w->m[world_primary(w)].site)
            return true;
    return false;
}

bool plan_region_has_wrong_set(const struct world *w)
{
    return w->bias && (keeps_remote_standby(w) || keeps_lost_standby(w));
}
