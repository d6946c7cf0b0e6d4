/* plan_seal.c: directed plans in which a standby cannot replay its WAL when db1, the primary, is lost. */
#include "tests/sim/sim.h"

enum { DB1, DB2, DB3 };

static void add_fault(struct world *w, enum fault_kind kind, int who, int at_ms, int lasts_ms, uint32_t arg)
{
    plan_add(w,
             &(struct fault){
                 .kind = kind, .who = who, .other = -1, .at = MS(at_ms), .lasts = MS(lasts_ms), .arg = arg});
}

/* Returns when db1 is lost for good. */
static int lose_primary(struct world *w)
{
    int ms = 1500 + (int)rng_below(&w->rng, 500);
    add_fault(w, FAULT_HOST_CRASH, DB1, ms, 0, 0);
    w->site_lost = true;
    w->healed_at = MS(ms + 1000);
    return ms;
}

/* db2 is ahead and cannot read WAL that db3 has. */
void plan_unreadable_ahead(struct world *w)
{
    int ms = lose_primary(w);
    add_fault(w, FAULT_WAL_UNREADABLE, DB2, ms - 400, 0, 0);
    add_fault(w, FAULT_CUT_REPLICATION, DB3, ms - 150, 200, 0);
}

/* db3 needs longer for its replay than a failover may take. */
void plan_replay_backlog(struct world *w)
{
    int ms = lose_primary(w);
    add_fault(w, FAULT_SLOW_REPLAY, DB3, ms - 300, 0, 10000);
}

/* Both standbys lose the end of their WAL between their seals and the promotion. */
void plan_damaged_elect(struct world *w)
{
    int ms = lose_primary(w);
    for (int who = DB2; who <= DB3; who++)
        plan_add(w, &(struct fault){.kind = FAULT_WAL_UNREADABLE,
                                    .when = WHEN_ACCEPT,
                                    .prompt = true,
                                    .who = who,
                                    .other = -1,
                                    .at = MS(ms),
                                    .lasts = MS(1000),
                                    .arg = 3001});
}
