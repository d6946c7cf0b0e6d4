/* I16  Under one primary, no finding lowers the number of sites or copies that a commit reaches, while the standbys keep up
 * and can be sealed. */
#include "tests/sim/sim.h"

/* Returns 2 if every choice of k standbys includes one outside the primary's site. */
static unsigned count_sites(const struct world *w, const struct sync_set *set)
{
    unsigned near = 0;

    for (int k = 0; k < set->n; k++) {
        const struct sim_member *m = &w->m[world_index(w, set->m[k].id)];
        near += m->role == ROLE_DATABASE && m->site == w->m[world_primary(w)].site;
    }
    return set->k > near ? 2 : 1;
}

void inv_i16_begin(struct world *w)
{
    const struct record *r = world_record(w);

    w->lasting.term = r->term;
    w->lasting.copies = r->sync[0].k;
    w->lasting.sites = count_sites(w, &r->sync[0]);
}

static bool can_all_be_sealed(const struct world *w)
{
    for (int i = 0; i < w->n_databases; i++)
        if (i != world_primary(w) && w->m[i].disk.stalled_until > w->now)
            return false;
    return true;
}

void inv_i16_check(struct world *w)
{
    const struct record *r = world_record(w);
    const struct lasting *l = &w->lasting;
    if (r->term != l->term || !can_all_be_sealed(w))
        return;

    for (const struct sync_set *set = r->sync; set <= r->sync + r->joint; set++)
        if (set->k < l->copies || count_sites(w, set) < l->sites)
            violate(w, "I16", "commits reach %u standbys and %u sites, instead of %u and %u", set->k,
                    count_sites(w, set), l->copies, l->sites);
}
