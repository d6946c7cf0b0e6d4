/* plan_regions.c: directed plans for db1 and db2 in one region, db3 and db4 in another, and a witness in a third; and lemmas
 * L25 to L27, about leaves. */
#include "mesh/core/state/core_state.h"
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

/* To the other region this looks like the loss of the primary's, which goes on writing. */
void plan_region_cut_off(struct world *w)
{
    int ms = 1500 + (int)rng_below(&w->rng, 500);
    plan_add(w,
             &(struct fault){
                 .kind = FAULT_CUT_SITE, .who = DB3, .other = -1, .at = MS(ms), .lasts = MS(4000), .arg = 1});
    w->healed_at = MS(ms + 4100);
}

/* Only db4, which would otherwise cascade, may acknowledge commits. */
void plan_leaf_alone_confirms(struct world *w)
{
    w->m[DB2].setup.settings.confirms = w->m[DB3].setup.settings.confirms = false;
    w->healed_at = MS(4000);
}

/* The same, and the last WAL has reached only db3 when db1 and db3 are lost. */
void plan_feeder_lost_with_primary(struct world *w)
{
    int ms = 3000 + (int)rng_below(&w->rng, 500);
    plan_leaf_alone_confirms(w);
    add_fault(w, FAULT_CUT_REPLICATION, DB2, ms - 300, 400);
    add_fault(w, FAULT_CUT_REPLICATION, DB4, ms - 300, 400);
    add_fault(w, FAULT_HOST_CRASH, DB1, ms, 3000);
    add_fault(w, FAULT_HOST_CRASH, DB3, ms, 3000);
    w->healed_at = MS(ms + 3100);
}

/* db3 has WAL beyond the fork, and misses the takeover because its agent is stopped. */
void plan_feeder_left_behind(struct world *w)
{
    int ms = 3000 + (int)rng_below(&w->rng, 500);
    add_fault(w, FAULT_CUT_REPLICATION, DB2, ms - 300, 400);
    add_fault(w, FAULT_CUT_REPLICATION, DB4, ms - 300, 1300);
    add_fault(w, FAULT_PAUSE_AGENT, DB3, ms, 4000);
    add_fault(w, FAULT_HOST_CRASH, DB1, ms, 3000);
    w->healed_at = MS(ms + 4100);
}

/* db3 gets nothing from the primary, and goes on sending keepalives to db4. */
void plan_feeder_cut_off(struct world *w)
{
    int ms = 3000 + (int)rng_below(&w->rng, 500);
    plan_add(
        w, &(struct fault){
               .kind = FAULT_CUT_PAIR, .who = DB3, .other = DB1, .at = MS(ms), .lasts = MS(5000), .arg = 1});
    w->healed_at = MS(ms + 5100);
}

/* The takeover needs the leaf's vote, and the feeder notices the cut only after a timeout. */
void plan_region_lost_async(struct world *w)
{
    int ms = 3000 + (int)rng_below(&w->rng, 500);
    plan_add(w,
             &(struct fault){
                 .kind = FAULT_CUT_SITE, .who = DB1, .other = -1, .at = MS(ms), .lasts = MS(4000), .arg = 1});
    w->healed_at = MS(ms + 4100);
}

/* db3 is promoted while db4 hears no member, and then db4's PostgreSQL loses its connection. */
void plan_feeder_promoted(struct world *w)
{
    int ms = 3000 + (int)rng_below(&w->rng, 500);
    add_fault(w, FAULT_CUT_REPLICATION, DB2, ms - 300, 400);
    add_fault(w, FAULT_CUT_MEMBER, DB4, ms, 3000);
    add_fault(w, FAULT_HOST_CRASH, DB1, ms, 3000);
    add_fault(w, FAULT_PG_CRASH, DB4, ms + 1200 + (int)rng_below(&w->rng, 1000), 0);
    w->healed_at = MS(ms + 3100);
}

/* L25  WAL of an earlier term ends for a leaf where the term that it follows began. */
void regions_check_wal(struct world *w, int leaf)
{
    const struct pg *p = &w->m[leaf].pg;
    if (wal_term(w, p->at) >= p->follows_term)
        return;
    for (int b = 0; b < w->n_branches; b++)
        if (w->branch[b].term == p->follows_term &&
            wal_holds(w, (struct content){(uint16_t)b, w->branch[b].fork}, p->at))
            return;
    violate(w, "L25", "%s receives WAL that term %llu has abandoned", world_name(w, leaf),
            (unsigned long long)p->follows_term);
}

/* L26 and L27 are checked under the plans made for them: other faults can stop an agent, or delay a heartbeat, for any time. */
void regions_check_leaf(struct world *w, int i)
{
    struct pg *p = &w->m[i].pg;
    if (i != DB4 || !w->bias || !w->m[i].up)
        return;
    bool starves = p->conn && p->upstream == DB3 && w->m[DB3].pg.phase == PG_RECOVERY && !w->m[DB3].pg.conn;
    if (!starves)
        p->chain_whole_at = w->now;
    if (w->bias->directed == plan_feeder_cut_off && w->now - p->chain_whole_at > SECONDS(3))
        violate(w, "L26", "db4 still counts as streaming, 3 s after its feeder has lost the primary");
    if (w->bias->directed == plan_region_lost_async && w->repl[DB1][DB3].cut &&
        w->m[i].core->judged.verdict == VERDICT_UNFENCED && decided(w->m[i].core)->term == w->first.term)
        violate(w, "L26", "db4 holds the takeover up for a primary that is cut off");
    if (w->bias->directed == plan_feeder_promoted && p->goal.kind == GOAL_REWIND &&
        wal_term(w, p->at) > p->goal.term)
        violate(w, "L27", "db4 is to be rewound from a primary that its feeder has replaced");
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
