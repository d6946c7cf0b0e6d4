/* plan_restart.c: a primary that restarts in the middle of a change. */
#include "tests/sim/sim.h"

enum { DB1, DB2 };

/* A quorum accepts the change that drops a lost standby, but its ACCEPTED frames are lost, and the primary's agent dies.
 * The record is then decided although nobody knows it, so grants alone must not give the new agent a lease. */
void plan_decided_unheard(struct world *w)
{
    struct fault f = {.kind = FAULT_CUT_ALL,
                      .when = WHEN_ACCEPTED,
                      .skip = 1 + (int)rng_below(&w->rng, 2),
                      .prompt = true,
                      .who = DB1,
                      .other = -1,
                      .at = SECONDS(1),
                      .lasts = MS(40 + rng_below(&w->rng, 60))};
    plan_add(w, &f);
    f.kind = FAULT_AGENT_CRASH;
    f.delay = MS(10);
    f.lasts = MS(20);
    plan_add(w, &f);
    plan_add(w, &(struct fault){
                    .kind = FAULT_HOST_CRASH, .who = DB2, .other = -1, .at = MS(900), .lasts = SECONDS(3)});
    w->healed_at = SECONDS(5);
}
