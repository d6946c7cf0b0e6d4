/* slow_standby.c: commits that wait for standbys, what the agent sees of them, and lemma L24, which bounds the wait. */
#include "tests/sim/sim.h"

enum { DB1, DB2, DB3 };
enum { SET_CHANGE_MS = 700 }; /* two samples, two decisions and a reload */

void slow_sample(struct world *w, int i, struct pg_sample *s)
{
    const struct pg *p = &w->m[i].pg;
    int oldest = -1;
    for (int c = 0; c < SIM_CLIENTS; c++)
        if (p->wait[c] != 0 && (oldest < 0 || p->wait_since[c] < p->wait_since[oldest]))
            oldest = c;
    if (oldest < 0 || p->phase != PG_PRIMARY || !s->answering)
        return;
    s->commit_wait_ms = (uint32_t)((w->now - p->wait_since[oldest]) / MS(1));
    s->commit_wait_lsn = p->wait[oldest];

    /* With any other fault, a commit may have to wait for a quorum. */
    bool only_slow = w->bias && w->bias->directed == plan_slow_standbys;
    if (only_slow && s->commit_wait_ms > 2 * w->m[i].setup.settings.standby_timeout_ms + SET_CHANGE_MS)
        violate(w, "L24", "a commit on %s has waited for %u ms", world_name(w, i), s->commit_wait_ms);
}

/* Both standbys stream and answer, but confirm seconds late. */
void plan_slow_standbys(struct world *w)
{
    for (int who = DB2; who <= DB3; who++)
        plan_add(w, &(struct fault){.kind = FAULT_SLOW_FLUSH,
                                    .who = who,
                                    .other = -1,
                                    .at = MS(1500 + rng_below(&w->rng, 500)),
                                    .lasts = MS(5000),
                                    .arg = 1500 + rng_below(&w->rng, 3000)});
    w->healed_at = MS(11500);
}

/* A standby returns.  The primary's agent dies after it has written the larger set, before all walsenders know it. */
void plan_restart_in_joint(struct world *w)
{
    plan_add(w, &(struct fault){
                    .kind = FAULT_HOST_CRASH, .who = DB3, .other = -1, .at = MS(600), .lasts = MS(1700)});
    plan_add(w, &(struct fault){.kind = FAULT_AGENT_CRASH,
                                .when = WHEN_JOINT,
                                .prompt = true,
                                .who = DB1,
                                .other = -1,
                                .at = MS(2310),
                                .delay = MS(rng_below(&w->rng, 40)),
                                .lasts = MS(20)});
    w->healed_at = MS(5000);
}
