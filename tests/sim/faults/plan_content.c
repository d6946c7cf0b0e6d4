/* plan_content.c: directed plans in which servers have different WAL.  db1 is the first primary. */
#include "tests/sim/sim.h"

enum { DB1, DB2, DB3 };

static void add_fault(struct world *w, enum fault_kind kind, int who, int at_ms, int lasts_ms, uint32_t arg)
{
    plan_add(w,
             &(struct fault){
                 .kind = kind, .who = who, .other = -1, .at = MS(at_ms), .lasts = MS(lasts_ms), .arg = arg});
}

static int draw_time(struct world *w)
{
    return 1500 + (int)rng_below(&w->rng, 500);
}

/* Commits wait for db2, which is cut off.  db1 restarts, or gives up its term and is elected again, and is then lost. */
void plan_unconfirmed_shown(struct world *w)
{
    int ms = draw_time(w);
    add_fault(w, FAULT_CUT_MEMBER, DB2, ms, 7000, 1);
    if (rng_chance(&w->rng, 500))
        add_fault(w, FAULT_PG_CRASH, DB1, ms + 800, 0, 0);
    else
        add_fault(w, FAULT_PG_HANG, DB1, ms + 300, 3500, 0);
    add_fault(w, FAULT_HOST_CRASH, DB1, ms + 6500, 3500, 0);
    w->healed_at = MS(ms + 10100);
}

/* The power fails everywhere, and db1 loses the end of its WAL, which db3 may not have received either.  If db1's agent
 * can notice that, the standbys may be late. */
void plan_short_primary(struct world *w)
{
    int ms = draw_time(w);
    bool shows = rng_chance(&w->rng, 400);
    if (rng_chance(&w->rng, 500))
        add_fault(w, FAULT_CUT_REPLICATION, DB3, ms - 500, 600, 0);
    add_fault(w, FAULT_WAL_LOST, DB1, ms, 500, 2 * rng_below(&w->rng, 2000) + shows);
    for (int i = DB2; i < w->n; i++) {
        bool is_late = shows && i < w->n_databases;
        add_fault(w, FAULT_HOST_CRASH, i, ms, 450 + (int)rng_below(&w->rng, is_late ? 5000 : 300), 0);
    }
    w->healed_at = MS(ms + 5600);
}

/* db3 runs alone, briefly and without a trace.  db1 is lost before db3 is back, so db3 is sealed before any comparison. */
void plan_sealed_apart(struct world *w)
{
    int ms = draw_time(w);
    add_fault(w, FAULT_RAN_ALONE, DB3, ms, 700, 0);
    add_fault(w, FAULT_HOST_CRASH, DB1, ms + 400 + (int)rng_below(&w->rng, 200), 5000, 0);
    w->healed_at = MS(ms + 5700);
}

/* db3 runs alone while its member is stopped.  Where its agent can notice that, db1 may be lost before db3 is back. */
void plan_ran_alone(struct world *w)
{
    int ms = draw_time(w);
    bool shows = rng_chance(&w->rng, 500);
    uint32_t bytes = shows ? 500000 : rng_below(&w->rng, 200000);
    add_fault(w, FAULT_RAN_ALONE, DB3, ms, 2500, 2 * bytes + shows);
    int lost_ms = ms + (shows ? 2000 + (int)rng_below(&w->rng, 700) : 4500);
    if (shows) { /* The failover waits until db3 can seal, and db2 cannot compare its WAL with a new primary's. */
        add_fault(w, FAULT_CUT_MEMBER, DB2, lost_ms, 2500, 0);
        add_fault(w, FAULT_CUT_REPLICATION, DB2, lost_ms, 5000, 0);
    }
    add_fault(w, FAULT_HOST_CRASH, DB1, lost_ms, 5000, 0);
    w->healed_at = MS(lost_ms + 5100);
}
