/* single_fault.c: see single_fault.h. */
#include "tests/sim/witness/single_fault.h"

#include <string.h>

#include "tests/sim/sim.h"

enum {
    BEGIN_MS = 5000, /* The quarantine is over, and the sync set is complete. */
    SETTLED_S = 8,   /* A failover and two changes of the sync set are over. */
    FOR_EVER_S = 3600
};

bool single_fault_is_drawn(const struct world *w)
{
    return w->bias ? w->bias->directed == plan_single_fault : w->seed % 128 == 36;
}

/* The first witness has a log, and the second may.  Each is in a site of its own, in the primary's or in a standby's. */
void single_fault_draw_layout(struct world *w, struct layout *l)
{
    static const struct {
        int databases, witnesses, site_of[5];
    } rows[] = {{2, 1, {0, 1, 2}},
                {2, 3, {0, 1, 2, 0, 1}},
                {2, 3, {0, 1, 0, 1, 2}},
                {2, 3, {0, 1, 1, 0, 2}},
                {3, 2, {0, 1, 2, 0, 1}}};
    uint32_t row = rng_below(&w->rng, sizeof rows / sizeof *rows);

    *l = (struct layout){.databases = rows[row].databases, .witnesses = rows[row].witnesses, .sites = 3};
    memcpy(l->site_of, rows[row].site_of, sizeof rows[row].site_of);
    l->k = 1;
    l->quiet = l->keeps_wal = true;
    l->durability = rng_chance(&w->rng, 500) ? DURABILITY_SYNC : DURABILITY_STRICT;
    l->has_backup = rng_chance(&w->rng, 500);
    l->has_second_log = rng_chance(&w->rng, 500);
}

static void add_fault(struct world *w, enum fault_kind kind, int who, ns_t at)
{
    plan_add(w,
             &(struct fault){.kind = kind, .who = who, .other = -1, .at = at, .lasts = SECONDS(FOR_EVER_S)});
}

/* The fault is one of the log, the loss of a host, or the loss of its site. */
void plan_single_fault(struct world *w)
{
    ns_t at = MS(BEGIN_MS + rng_below(&w->rng, 1000));
    int victim = (int)rng_below(&w->rng, (uint32_t)w->n);
    int log_host = log_draw_host(w);
    uint32_t kind = rng_below(&w->rng, 5);

    if (kind == 0)
        add_fault(w, FAULT_LOG_LOST + rng_below(&w->rng, FAULT_LOG_OFF - FAULT_LOG_LOST + 1), log_host, at);
    for (int i = 0; kind != 0 && i < w->n; i++)
        if (i == victim || (kind > 2 && w->m[i].site == w->m[victim].site))
            add_fault(w, FAULT_HOST_CRASH, i, at + MS(rng_below(&w->rng, 5)));
    w->healed_at = at + SECONDS(SETTLED_S);
}
