/* plan_sick.c: one member's disk is sick and is never repaired (I14), and the conditions that look alike but that no
 * failover cures (I13). */
#include "tests/sim/sim.h"

enum { DB1, DB2 };
enum { BEGIN_MS = 4000, FOR_EVER_S = 3600, ANSWER_MS = 150 };

static void add_fault(struct world *w, enum fault_kind kind, int who, ns_t at, ns_t lasts)
{
    plan_add(w, &(struct fault){.kind = kind, .who = who, .other = -1, .at = at, .lasts = lasts});
}

static void expect_commits(struct world *w, ns_t at)
{
    w->serves_from = at;
    w->healed_at = at - SECONDS(2);
}

/* The primary answers for a moment between long waits.  Returns when the last of them is over. */
static ns_t add_waits(struct world *w, enum fault_kind kind, ns_t until)
{
    ns_t at = MS(BEGIN_MS);
    while (at < until) {
        ns_t lasts = MS(rng_range(&w->rng, 2000, 8000));
        add_fault(w, kind, DB1, at, lasts);
        at += lasts + MS(ANSWER_MS);
    }
    return at;
}

void plan_primary_limps(struct world *w)
{
    add_fault(w, FAULT_LIMP, DB1, add_waits(w, FAULT_LIMP, SECONDS(30)), SECONDS(FOR_EVER_S));
    expect_commits(w, MS(BEGIN_MS) + SECONDS(45));
}

void plan_long_load(struct world *w)
{
    w->harmless_from = MS(BEGIN_MS);
    w->healed_at = add_waits(w, FAULT_LOAD, SECONDS(38));
}

/* The WAL senders block too, because they log to that disk. */
void plan_primary_state_stalls(struct world *w)
{
    ns_t blocked = MS(BEGIN_MS + rng_below(&w->rng, 3000));
    add_fault(w, FAULT_STATE_STALL, DB1, MS(BEGIN_MS), SECONDS(FOR_EVER_S));
    add_fault(w, FAULT_CUT_REPLICATION, DB1, blocked, SECONDS(FOR_EVER_S));
    expect_commits(w, blocked + SECONDS(10));
}

void plan_all_states_stall(struct world *w)
{
    ns_t lasts = MS(rng_range(&w->rng, 3000, 10000));
    for (int i = 0; i < w->n; i++)
        add_fault(w, FAULT_STATE_STALL, i, MS(BEGIN_MS), lasts);
    add_fault(w, FAULT_CUT_REPLICATION, DB1, MS(BEGIN_MS), lasts);
    w->harmless_from = MS(BEGIN_MS);
    w->healed_at = MS(BEGIN_MS) + lasts + SECONDS(1);
}

/* The standby goes on acknowledging commits, but the next failover must not need its seal. */
void plan_standby_state_stalls(struct world *w)
{
    ns_t crash = MS(BEGIN_MS + 6000 + rng_below(&w->rng, 1000));
    add_fault(w, FAULT_STATE_STALL, DB2, MS(BEGIN_MS), SECONDS(FOR_EVER_S));
    add_fault(w, FAULT_HOST_CRASH, DB1, crash, SECONDS(FOR_EVER_S));
    expect_commits(w, crash + SECONDS(5));
}
