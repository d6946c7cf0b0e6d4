/* I13  PostgreSQL is killed only if another server has taken over, or is shown to be able to do better.  Otherwise it
 * waits for a bounded time.
 *
 * In every history, each kill is compared with what is true of the world.  News travels slowly on bad links, so those
 * checks leave a margin.  The plans of a bad day leave none: they contain nothing that a kill could cure. */
#include <string.h>

#include "mesh/core/state/core_state.h"
#include "mesh/core/trouble/trouble_news.h"
#include "policy/give_up.h"
#include "tests/sim/sim.h"

enum { NEWS_MS = 2000, SAMPLE_MS = 300 };

static void check_harmless(struct world *w, int i, const char *who)
{
    if (w->now >= w->harmless_from)
        violate(w, "I13", "%s kills PostgreSQL of %s, although that cures nothing", who, world_name(w, i));
}

void inv_i13_observe(struct world *w)
{
    for (int i = 0; i < w->n_databases; i++) {
        struct sim_member *m = &w->m[i];
        bool is_fit = m->up && m->pg.phase == PG_RECOVERY && m->disk.stalled_until <= w->now;
        if (is_fit)
            m->unfit_since = 0;
        else if (m->unfit_since == 0)
            m->unfit_since = w->now;
    }
}

static bool has_late_news(const struct world *w)
{
    for (int k = 0; k < w->n_faults; k++) {
        enum fault_kind kind = w->fault[k].kind;
        if (kind == FAULT_LOSS || (kind >= FAULT_CUT_MEMBER && kind <= FAULT_CUT_SOME) ||
            kind == FAULT_PAUSE_VM || kind == FAULT_PAUSE_AGENT)
            return true;
    }
    return false;
}

static bool might_have_successor(const struct world *w, int primary)
{
    for (int i = 0; i < w->n_databases; i++)
        if (i != primary && (w->m[i].unfit_since == 0 || w->now - w->m[i].unfit_since < MS(NEWS_MS)))
            return true;
    return has_late_news(w);
}

static const char *find_reason(const struct emitted_event *e)
{
    for (unsigned k = 0; k < e->n; k++)
        if (strcmp(e->fields[k].name, "reason") == 0)
            return event_field_text(e, &e->fields[k]);
    return "";
}

void inv_i13_event(struct world *w, int i, const struct emitted_event *e)
{
    const struct sim_member *m = &w->m[i];
    if (e->code != EV_PRIMARY_FAILING)
        return;
    check_harmless(w, i, "the agent");
    if (m->pg.phase != PG_PRIMARY || strcmp(find_reason(e), TROUBLE_NO_ANSWER) != 0)
        return;
    inv_i13_observe(w);
    ns_t awake = w->now - m->stood_still_at;
    ns_t busy = m->busy_since != 0 ? w->now - m->busy_since : 0;
    if (w->commanded)
        return; /* An operator may have accepted a loss. */
    if (busy > MS(SAMPLE_MS) && busy < MS(GIVE_UP_SILENT_MS) - MS(NEWS_MS) && awake > MS(SAMPLE_MS))
        violate(w, "I13", "%s gives up although PostgreSQL is working", world_name(w, i));
    if (!might_have_successor(w, i))
        violate(w, "I13", "%s gives up although no other server could do better", world_name(w, i));
}

void inv_i13_guard_kills(struct world *w, int i)
{
    const struct sim_member *m = &w->m[i];
    check_harmless(w, i, "the guard");
    ns_t frozen = w->now - m->guard.froze_at;
    bool is_awake = m->up && !m->paused_until && m->stood_still_at < m->guard.froze_at;
    /* A server that has learned of a takeover stops asking for the lease. */
    bool has_asked = is_awake && m->core->hold.asking && m->core->hold.term == m->pg.armed_term &&
                     !instant_is_never(m->core->hold.watch.lapsed) &&
                     instant_elapsed_most(m->core->now, m->core->hold.watch.lapsed).ns > MS(SAMPLE_MS);
    if (has_asked && frozen < MS(GIVE_UP_FROZEN_MS) / 2)
        violate(w, "I13", "%s is killed after %lld ms without a lease, and knows of no successor",
                world_name(w, i), (long long)(frozen / MS(1)));
    if (frozen > 3 * MS(GIVE_UP_FROZEN_MS) && is_awake)
        violate(w, "I13", "%s was frozen for %lld ms", world_name(w, i), (long long)(frozen / MS(1)));
}
