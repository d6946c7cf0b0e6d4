#include "tests/sim/sim.h"

/* I11  a commit on two sites: while the record has the rule and its sets reach beyond the primary's site, an acknowledged commit
 * is in the WAL of another site; under strict always.  And the sets reach there again once a standby of another site streams. */

/* The standbys of that set that are where the primary is; it confirms nothing itself. */
static unsigned near(const struct world *w, const struct record *r, const struct sync_set *set)
{
    int p = world_index(w, r->primary);
    unsigned n = 0;
    for (int k = 0; k < set->n; k++) {
        int i = world_index(w, set->m[k].id);
        n += i != p && i >= 0 && w->m[i].site == w->m[p].site;
    }
    return n;
}

static bool reaches_out(const struct world *w, const struct record *r)
{
    return r->sync[0].k > near(w, r, &r->sync[0]) && (!r->joint || r->sync[1].k > near(w, r, &r->sync[1]));
}

void inv_i11_acked(struct world *w, int i, lsn_t lsn)
{
    const struct record *r = world_record(w);
    struct content point = wal_normal(w, (struct content){w->m[i].pg.at.branch, lsn});
    bool rules = r->commit_sites == 2 && r->durability != DURABILITY_ASYNC && r->primary == w->m[i].id &&
                 r->term == wal_term(w, w->m[i].pg.at);
    if (!rules || (r->durability == DURABILITY_SYNC && !reaches_out(w, r)))
        return;
    for (int k = 0; k < w->n_databases; k++)
        if (w->m[k].site != w->m[i].site && w->m[k].pg.exists && wal_holds(w, w->m[k].pg.at, point))
            return;
    for (int k = w->n_databases; k < w->n; k++)
        if (w->m[k].site != w->m[i].site && w->log[k].ever_flushed >= lsn)
            return;
    violate(w, "I11", "%s acknowledges a commit at %llx that is in no other site", world_name(w, i),
            (unsigned long long)lsn);
}

/* Could commits be in another site, and need not be? */
bool inv_i11_stays_home(const struct world *w)
{
    const struct record *r = world_record(w);
    int p = world_primary(w);
    if (p < 0 || r->commit_sites != 2 || r->durability == DURABILITY_ASYNC || reaches_out(w, r))
        return false;
    for (int i = 0; i < w->n_databases; i++)
        if (w->m[i].site != w->m[p].site && w->m[i].up && w->m[i].setup.settings.confirms &&
            !w->m[i].setup.settings.delay_ms && record_is_database(r, w->m[i].id) && w->m[i].pg.conn &&
            w->m[i].pg.upstream == p)
            return true;
    return false;
}
