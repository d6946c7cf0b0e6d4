/* plan_restart.c: members that restart at the worst moment, or again and again. */
#include "tests/sim/sim.h"

enum { DB1, DB2, W1 };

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

static void add_fault(struct world *w, enum fault_kind kind, int who, int at_ms, int lasts_ms)
{
    plan_add(w,
             &(struct fault){.kind = kind, .who = who, .other = -1, .at = MS(at_ms), .lasts = MS(lasts_ms)});
}

/* The witness votes a few times, and returns to an old copy of its vote file.  While nobody hears it, it restarts more often
 * than it has ever written that file.  Then the primary asks for its vote again. */
void plan_old_copy_restarts(struct world *w)
{
    enum {
        COPY_MS = 2500,
        RESTARTS = 30,
        RESTART_MS = 60,
        RETURN_MS = COPY_MS + (RESTARTS + 2) * RESTART_MS
    };

    w->plan_rolls_back = true;
    add_fault(w, FAULT_CMD_PAUSE, DB1, 1000, 0);
    add_fault(w, FAULT_CMD_RESUME, DB1, 1500, 0);

    add_fault(w, FAULT_CUT_MEMBER, W1, COPY_MS - 10, RETURN_MS - COPY_MS);
    add_fault(w, FAULT_ROLLBACK, W1, COPY_MS, RESTART_MS / 2);
    for (int i = 1; i <= RESTARTS; i++)
        add_fault(w, FAULT_AGENT_CRASH, W1, COPY_MS + i * RESTART_MS, RESTART_MS / 2);

    add_fault(w, FAULT_CMD_PAUSE, DB1, RETURN_MS + 1000, 0);
    add_fault(w, FAULT_CMD_RESUME, DB1, RETURN_MS + 1500, 0);
    w->healed_at = MS(RETURN_MS + 2000);
}
