/* I15  While the primary holds its lease and commits promptly, pgmesh's own acts lose no acknowledged commit, in any mode,
 * and writes resume.  In the plans of plan_lasting.h, that is so until the primary's host is lost. */
#include "tests/sim/sim.h"

enum { SWITCHOVER_S = 5 };

static bool applies(const struct world *w)
{
    return w->lasting.has_begun && !w->lasting.is_primary_lost;
}

void inv_i15_acked(struct world *w, int i, lsn_t lsn)
{
    w->lasting.acked = wal_normal(w, (struct content){w->m[i].pg.at.branch, lsn});
    w->lasting.acked_at = w->now;
}

/* Whether a kill loses a commit is a matter of luck, so the kill itself counts. */
void inv_i15_event(struct world *w, int i, const struct emitted_event *e)
{
    if (applies(w) && e->code == EV_PRIMARY_FAILING)
        violate(w, "I15", "%s is killed although it commits promptly", world_name(w, i));
}

void inv_i15_ready(struct world *w, int i)
{
    if (applies(w) && !wal_holds(w, w->m[i].pg.at, w->lasting.acked))
        violate(w, "I15", "%s is ready without a commit that a working primary acknowledged",
                world_name(w, i));
}

void inv_i15_check(struct world *w)
{
    if (w->now - w->lasting.acked_at > SECONDS(SWITCHOVER_S))
        violate(w, "I15", "no commit returns under %s, although the primary worked",
                world_name(w, world_primary(w)));
}
