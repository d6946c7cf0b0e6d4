/* plan_lasting.c: see plan_lasting.h. */
#include <string.h>

#include "mesh/core/state/core_state.h"
#include "tests/sim/sim.h"

enum { DB1 };
enum {
    BEGIN_S = 5,   /* The quarantine is over, and the sync set is complete. */
    NOTICED_S = 4, /* A stalled disk becomes a finding. */
    STEADY_S = 30, /* Nothing changes for this long before the primary is lost. */
    BORNE_S = 65,  /* By then, a primary with a stalled disk has left if it ever will. */
    FOR_EVER_S = 3600,
    SLOW_MS = 1500,
    WAIT_STEP_MS = 250
};

static void vary_standbys(struct world *w, struct layout *l)
{
    if (rng_chance(&w->rng, 400)) {
        regions_parse(&l->regions, "a=eu b=us");
        l->regions.near = l->commit_sites == 0 && rng_chance(&w->rng, 600);
        l->distant = rng_chance(&w->rng, 500);
    }
    if (l->k == 1 && rng_chance(&w->rng, 250))
        l->confirms_off = 2U << rng_below(&w->rng, 2);
    l->bounded = rng_chance(&w->rng, 200);
    l->max_loss_kb = 1024;
}

bool plan_lasting_draw_layout(struct world *w, struct layout *l)
{
    static const struct {
        int databases, witnesses, site_of[5];
    } rows[] = {{2, 1, {0, 1, 2}},
                {2, 3, {0, 1, 2, 0, 1}},
                {3, 2, {0, 0, 1, 2, 1}},
                {3, 2, {0, 1, 1, 2, 0}},
                {4, 1, {0, 0, 1, 1, 2}}};

    bool is_brief = w->bias ? w->bias->directed == plan_succession : w->seed % 64 == 4;
    if (!is_brief && (w->bias ? w->bias->directed != plan_lasting : w->seed % 128 != 100))
        return false;

    /* The first two rows leave no choice. */
    uint32_t first = is_brief ? 2 : 0, row = first + rng_below(&w->rng, sizeof rows / sizeof *rows - first);
    w->lasting.is_brief = is_brief;
    *l = (struct layout){
        .databases = rows[row].databases, .witnesses = rows[row].witnesses, .sites = 3, .quiet = true};
    memcpy(l->site_of, rows[row].site_of, sizeof rows[row].site_of);

    l->durability = (enum durability)rng_below(&w->rng, 3);
    l->commit_sites = l->durability != DURABILITY_ASYNC && rng_chance(&w->rng, 600) ? 2 : 0;
    l->k = l->databases > 2 && rng_chance(&w->rng, 200) ? 2 : 1;
    l->keeps_wal = rng_chance(&w->rng, 400);
    l->has_backup = l->keeps_wal && rng_chance(&w->rng, 500);
    l->has_second_log = rng_chance(&w->rng, 500);
    if (l->databases > 2 && rng_chance(&w->rng, 250))
        l->barred = 2U << rng_below(&w->rng, 2);
    if (is_brief)
        vary_standbys(w, l);
    return true;
}

/* Half of the draws are about disks.  A finding that stands for more than a report has a fault of its own. */
static uint64_t draw_finding(struct world *w, int i)
{
    uint64_t allowed = rng_chance(&w->rng, 500) ? PREFLIGHT_SICK : UINT64_MAX;
    allowed &= ~(PREFLIGHT_STATE_UNWRITABLE | PREFLIGHT_WAL_DISTRUSTED | PREFLIGHT_WAL_DIVERGED |
                 PREFLIGHT_WITNESS_UNREACHABLE);

    for (;;) {
        const struct finding_row *f = finding_first(allowed & UINT64_C(1) << rng_below(&w->rng, 64));
        if (f != NULL && (w->m[i].role == ROLE_DATABASE || (f->effects & FINDING_ANY_ROLE)))
            return f->bit;
    }
}

static enum sickness draw_sickness(struct world *w, int i)
{
    static const enum sickness of_primary[] = {SICK_REPORTED, SICK_LOG_HUNG, SICK_STATE_HUNG};
    static const enum sickness of_others[] = {SICK_REPORTED,   SICK_REPORTED,   SICK_STATE_SLOW,
                                              SICK_STATE_HUNG, SICK_STATE_FULL, SICK_LOG_HUNG};

    if (i == DB1)
        return of_primary[rng_below(&w->rng, 3)];
    return of_others[rng_below(&w->rng, w->m[i].role == ROLE_DATABASE ? 6 : 5)];
}

void plan_succession(struct world *w)
{
    enum {
        SHORT_MS = 3000,
        LONG_MS = 8000,
        IDLE_MS = 1500
    }; /* either side of the 5 s for which a standby keeps up */
    struct lasting *l = &w->lasting;

    for (int i = DB1 + 1; i < w->n_databases; i++) {
        w->m[i].setup.settings.priority = rng_chance(&w->rng, 300) ? 50 : 100;
        l->cut_off |= rng_chance(&w->rng, 150) ? 1U << i : 0;
        if (rng_chance(&w->rng, 500)) {
            l->sickness[i] = SICK_REPORTED;
            l->finding[i] = rng_chance(&w->rng, 500) ? PREFLIGHT_UNREACHABLE : draw_finding(w, i);
        }
    }
    if (w->n_databases > 3 && rng_chance(&w->rng, 200))
        w->m[1 + rng_below(&w->rng, 3)].setup.settings.delay_ms = 2000;

    l->lost_at = SECONDS(BEGIN_S) + MS(l->cut_off != 0 && rng_chance(&w->rng, 500) ? LONG_MS : SHORT_MS);
    if (rng_chance(&w->rng, 600)) {
        l->idle_from = l->lost_at;
        l->lost_at += MS(IDLE_MS);
    }
    w->healed_at = SECONDS(BEGIN_S);
}

bool plan_lasting_is_idle(const struct world *w)
{
    return w->lasting.idle_from != 0 && w->now >= w->lasting.idle_from && !w->lasting.is_primary_lost;
}

void plan_lasting(struct world *w)
{
    struct lasting *l = &w->lasting;
    if (l->is_brief) {
        plan_succession(w);
        return;
    }

    for (int n = 1 + rng_chance(&w->rng, 400); n > 0; n--) {
        int i = (int)rng_below(&w->rng, (uint32_t)w->n);
        l->sickness[i] = draw_sickness(w, i);
        l->finding[i] = l->sickness[i] == SICK_REPORTED ? draw_finding(w, i) : 0;
    }

    bool is_stalled = l->sickness[DB1] == SICK_LOG_HUNG || l->sickness[DB1] == SICK_STATE_HUNG;
    l->lost_at = SECONDS(BEGIN_S + STEADY_S + (is_stalled ? BORNE_S : NOTICED_S));
    w->healed_at = SECONDS(BEGIN_S);
}

uint64_t plan_lasting_find_findings(const struct world *w, int i)
{
    return w->lasting.has_begun ? w->lasting.finding[i] : 0;
}

static uint32_t measure_wait(const struct world *w, ns_t since)
{
    return (uint32_t)((w->now - since) / MS(WAIT_STEP_MS) * WAIT_STEP_MS);
}

static struct disk_report test_disks(const struct world *w, int i)
{
    const struct disk *d = &w->m[i].disk;
    enum sickness sickness = w->lasting.has_begun ? w->lasting.sickness[i] : SICK_NOT;
    struct disk_report report = {.findings = plan_lasting_find_findings(w, i)};

    if (sickness == SICK_STATE_FULL)
        return (struct disk_report){.findings = PREFLIGHT_STATE_DISK | PREFLIGHT_STATE_UNWRITABLE};
    if (sickness == SICK_STATE_SLOW)
        return (struct disk_report){.findings = PREFLIGHT_STATE_DISK, .state_ms = SLOW_MS};

    if (sickness == SICK_LOG_HUNG)
        report.log_ms = measure_wait(w, SECONDS(BEGIN_S));
    if (d->spares_data && d->stalled_until > w->now)
        report.state_ms = measure_wait(w, d->stalled_since);
    report.findings |= report.log_ms > NOTICED_S * 1000 ? PREFLIGHT_LOG_DISK : 0;
    report.findings |= report.state_ms > NOTICED_S * 1000 ? PREFLIGHT_STATE_DISK : 0;
    return report;
}

void plan_lasting_report_disks(struct world *w, int i)
{
    const struct disk_report *known = &w->m[i].core->disks, report = test_disks(w, i);

    if (report.findings != known->findings || report.state_ms != known->state_ms ||
        report.log_ms != known->log_ms)
        world_step_member(w, i, &(struct event){.kind = EVENT_DISKS, .disks = &report});
}

/* For the others, a member that stops at its next write is like one whose write never ends. */
static void begin_sickness(struct world *w, int i)
{
    struct disk *d = &w->m[i].disk;
    enum sickness sickness = w->lasting.sickness[i];

    if (sickness != SICK_NOT)
        TELL(w, "%s gets sickness %d, with findings %llx", world_name(w, i), (int)sickness,
             (unsigned long long)w->lasting.finding[i]);
    if (w->lasting.cut_off >> i & 1) {
        TELL(w, "%s receives no more WAL", world_name(w, i));
        net_cut(w, DB1, i, 1, true);
        net_cut(w, i, DB1, 1, true);
    }
    if (sickness == SICK_STATE_SLOW)
        d->write_ns = MS(SLOW_MS);
    if (sickness == SICK_STATE_HUNG || sickness == SICK_STATE_FULL) {
        d->spares_data = true;
        d->stalled_since = w->now;
        d->stalled_until = SECONDS(FOR_EVER_S);
    }
}

void plan_lasting_advance(struct world *w)
{
    struct lasting *l = &w->lasting;

    if (!l->has_begun) {
        inv_i16_begin(w);
        for (int i = 0; i < w->n; i++)
            begin_sickness(w, i);
        l->has_begun = true;
    }
    for (int i = 0; i < w->n; i++)
        plan_lasting_report_disks(w, i);

    if (l->is_primary_lost) {
        inv_i17_check(w);
        return;
    }
    if (!l->is_brief) {
        inv_i15_check(w);
        inv_i16_check(w);
    }

    if (w->now >= l->lost_at) {
        inv_i17_forecast(w);
        TELL(w, "%s is lost", world_name(w, world_primary(w)));
        l->is_primary_lost = true;
        host_die(w, world_primary(w));
    }
}
