/* two_sites.c: the rule that every commit must reach two sites (docs/internals/takeover.md, "The sync set").
 *
 * The rule affects only which synchronous standbys the primary proposes next.  A failover ignores the rule, and
 * relies on the standbys that the cluster state lists, whatever their sites are. */
#include "mesh/core/primary/two_sites.h"

#include "mesh/core/state/operation.h"
#include "mesh/core/state/version.h"
#include "policy/two_sites.h"

#include <stdio.h>
#include <string.h>

bool two_sites_same_site(const struct core *c, member_id a, member_id b)
{
    const struct member *one = member_of(c, a), *other = member_of(c, b);
    return one != NULL && other != NULL && strncmp(one->site, other->site, NAME_SIZE) == 0;
}

/* ---- choosing the synchronous standbys --------------------------------------------------------------------------- */

/* Adds up to `most` standbys from our own site (`near`) or from other sites.  Those already in the sync set
 * come first, so that the set does not change needlessly. */
static void take_some(const struct core *c, const struct sync_member *could, unsigned n, bool near,
                      unsigned most, struct sync_set *out)
{
    const struct sync_set *now = &decided(c)->sync[0];
    for (int listed = 1; listed >= 0; listed--)
        for (unsigned i = 0; i < n && most > 0; i++)
            if (two_sites_same_site(c, could[i].id, c->self) == near &&
                (sync_set_find(now, could[i].id) != NULL) == (listed == 1) &&
                sync_set_add(out, could[i].id, could[i].dir))
                most--;
}

bool two_sites_form(const struct core *c, const struct sync_member *could, unsigned n, struct sync_set *out)
{
    unsigned near = 0, wanted = c->set.sync_standbys;
    bool two = operation_commit_sites(c) == 2 && !MUTANT(ONE_SITE_SUFFICES);
    for (unsigned i = 0; i < n; i++)
        near += two_sites_same_site(c, could[i].id, c->self);
    memset(out, 0, sizeof *out);
    if (!two) {
        for (unsigned i = 0; i < n; i++)
            sync_set_add(out, could[i].id, could[i].dir);
        out->k = (uint8_t)(out->n < wanted ? out->n : wanted);
        return out->n > 0 && out->k >= wanted;
    }
    const struct spread s = two_sites_choose(near, n - near, wanted);
    take_some(c, could, n, false, s.far, out);
    take_some(c, could, n, true, s.near, out);
    out->k = (uint8_t)s.k;
    return s.far > 0 && s.k >= wanted;
}

/* ---- checking the current standbys ------------------------------------------------------------------------------- */

bool two_sites_set_holds(const struct core *c, const struct record *r, const struct sync_set *set)
{
    unsigned near = 0;
    for (unsigned i = 0; i < set->n; i++)
        near += two_sites_same_site(c, set->m[i].id, r->primary);
    return two_sites_holds(set, near);
}

bool two_sites_in_force(const struct core *c)
{
    const struct record *r = decided(c);
    return r->durability != DURABILITY_ASYNC && two_sites_set_holds(c, r, &r->sync[0]) &&
           (!r->joint || two_sites_set_holds(c, r, &r->sync[1]));
}

void two_sites_tell(struct core *c)
{
    const struct record *r = decided(c);
    bool missing = r->commit_sites == 2 && r->durability == DURABILITY_SYNC && !two_sites_in_force(c);
    if (missing == c->upkeep.one_site)
        return;
    c->upkeep.one_site = missing;
    event_emit(c, missing ? EV_ONE_SITE : EV_TWO_SITES, .site = c->members[c->self_index].site);
}

/* ---- compatibility --------------------------------------------------------------------------------------------- */

const char *two_sites_explain_unread(const struct core *c, char *detail, size_t size)
{
    for (int i = 0; i < c->n_members; i++) {
        if (version_read_by(c, i) >= FRAME_VERSION_SITES)
            continue;
        snprintf(detail, size, "%s %s.", c->members[i].name,
                 c->peers[i].heard
                     ? "runs an older pgmesh version that does not support this command"
                     : "has been unreachable since the primary's agent started, so its version is unknown");
        return "Upgrade or start that member first. If it is permanently lost, use \"pgmesh member remove\".";
    }
    return NULL;
}
