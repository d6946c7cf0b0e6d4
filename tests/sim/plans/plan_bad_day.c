/* plan_bad_day.c: conditions that no failover cures.  PostgreSQL must come through them without being killed (I13). */
#include "policy/quorum.h"
#include "tests/sim/sim.h"

enum { DB1, DB2 };
enum { BEGIN_MS = 4000 }; /* The quarantine is over, and the sync set is complete. */

static void add_fault(struct world *w, enum fault_kind kind, int who, ns_t at, ns_t lasts)
{
    plan_add(w, &(struct fault){.kind = kind, .who = who, .other = -1, .at = at, .lasts = lasts});
    if (w->healed_at < at + lasts + SECONDS(1))
        w->healed_at = at + lasts + SECONDS(1);
}

/* Gives the fault to every member in the mask, at the same time and for the same random length. */
static void add_condition(struct world *w, enum fault_kind kind, uint32_t members)
{
    ns_t at = MS(BEGIN_MS + rng_below(&w->rng, 300));
    ns_t lasts = MS(rng_range(&w->rng, 200, rng_chance(&w->rng, 200) ? 8000 : 2500));
    w->harmless_from = at;
    for (int i = 0; i < w->n; i++)
        if (members >> i & 1U)
            add_fault(w, kind, i, at, lasts);
}

void plan_blackout(struct world *w)
{
    add_condition(w, FAULT_CUT_ALL, 1U << DB1);
}

void plan_only_copy_stalls(struct world *w)
{
    add_condition(w, rng_chance(&w->rng, 500) ? FAULT_DISK_STALL : FAULT_PG_HANG, 1U << DB1);
    ns_t until = w->healed_at - SECONDS(1);
    for (int i = DB2; i < w->n_databases; i++)
        add_fault(w, FAULT_DISK_STALL, i, MS(BEGIN_MS / 2), until - MS(BEGIN_MS / 2));
}

void plan_all_disks_stall(struct world *w)
{
    add_condition(w, FAULT_DISK_STALL, UINT32_MAX);
}

void plan_other_disks_stall(struct world *w)
{
    add_condition(w, FAULT_DISK_STALL, ~(1U << DB1));
}

void plan_load(struct world *w)
{
    add_condition(w, FAULT_LOAD, 1U << DB1);
}

/* The standbys' disks work, but too few voters could store their votes. */
static void plan_voters_stall(struct world *w)
{
    const struct voters *v = &w->first.voters;
    uint32_t stalled = UINT32_MAX << w->n_databases | 1U << DB1;
    uint32_t working = 0;
    for (int k = 0; k < v->n; k++)
        if (!(stalled >> world_index(w, v->v[k].id) & 1U))
            working |= 1U << k;
    add_condition(w, FAULT_DISK_STALL, quorum_reached(v, working) ? UINT32_MAX : stalled);
}

static void plan_others_paused(struct world *w)
{
    add_condition(w, rng_chance(&w->rng, 500) ? FAULT_PAUSE_AGENT : FAULT_PAUSE_VM, ~(1U << DB1));
}

/* All disks stall for longer than a primary may stay frozen, and its lease lapses for a moment meanwhile. */
void plan_lapse_in_stall(struct world *w)
{
    w->harmless_from = MS(BEGIN_MS);
    for (int i = 0; i < w->n; i++)
        add_fault(w, FAULT_DISK_STALL, i, MS(BEGIN_MS), SECONDS(15));
    add_fault(w, FAULT_PAUSE_VM, DB1, MS(BEGIN_MS + 1200 + rng_below(&w->rng, 500)), MS(900));
}

void plan_bad_day(struct world *w)
{
    static void (*const plans[])(struct world *) = {
        plan_blackout, plan_only_copy_stalls, plan_all_disks_stall, plan_other_disks_stall,
        plan_load,     plan_voters_stall,     plan_others_paused};
    plans[rng_below(&w->rng, sizeof plans / sizeof *plans)](w);
}

/* A load that shows no progress silences the primary, and then its successor for less than twice answer_timeout. */
void plan_silence_follows(struct world *w)
{
    ns_t patience = MS(w->m[DB1].setup.settings.answer_timeout_ms);
    add_fault(w, FAULT_PG_HANG, DB1, MS(BEGIN_MS), 2 * patience);
    w->harmless_from = MS(BEGIN_MS) + SECONDS(8);
    add_fault(w, FAULT_PG_HANG, DB2, w->harmless_from, patience * 3 / 2);
}
