/* I18  In a whole cluster, a witness log turns no single fault, a lost site included, into a need for an operator.  I2
 * sees to the commits.  The layouts of single_fault.h survive each such fault without the log. */
#include "tests/sim/sim.h"

enum { WATCHED_MS = 1000, FIRST_PRIMARY = 0 };

/* Without a standby, strict mode needs the log and a base: the standby that is away, or after a failover a backup. */
static bool should_commit(const struct world *w)
{
    int n_servers = 0;
    for (int i = 0; i < w->n_databases; i++)
        n_servers += w->m[i].host_up;

    bool has_log = false;
    for (int i = w->n_databases; i < w->n; i++)
        has_log |= w->log[i].exists && w->m[i].host_up;

    bool has_base = w->m[FIRST_PRIMARY].host_up || w->has_backup;
    return world_record(w)->durability == DURABILITY_SYNC || n_servers > 1 || (has_log && has_base);
}

void inv_i18_check(struct world *w)
{
    if (w->now <= w->healed_at + MS(WATCHED_MS)) {
        w->good_acks = w->acks;
        return;
    }

    const struct sim_member *primary = &w->m[world_primary(w)];
    if (!primary->host_up || primary->pg.phase != PG_PRIMARY)
        violate(w, "I18", "after a single fault, no server takes over from %s",
                world_name(w, world_primary(w)));

    w->done = w->acks > w->good_acks || !should_commit(w);
    if (!w->done && w->now > w->healed_at + 2 * MS(WATCHED_MS))
        violate(w, "I18", "after a single fault, no commit returns under %s",
                world_name(w, world_primary(w)));
}
