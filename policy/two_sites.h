/* two_sites.h: on how many sites a commit lies, and which standbys must confirm it so that it is on two (docs/internals/takeover.md, "The
 * sync set").
 *
 * It chooses a set, and proves nothing: what a takeover needs is counted by the set that the record names (durability.h). */
#ifndef PGMESH_POLICY_TWO_SITES_H
#define PGMESH_POLICY_TWO_SITES_H

#include "policy/record.h"

/* How many standbys of the primary's site and of others go into the set, and how many of them confirm each commit. */
struct spread {
    unsigned near, far, k;
};

/* Of so many that could confirm; `wanted` is sync_standbys.  With none elsewhere (far = 0) it is the set of one site. */
struct spread two_sites_choose(unsigned near, unsigned far, unsigned wanted);

/* A database, as far as the rule is concerned: its site, and what its owner lets it do. */
struct spread_place {
    const char *site;
    bool confirms, leads; /* as a standby it may confirm commits; it may be the primary */
};

/* Is there a standby in another site that may confirm what this primary commits?  `primary` is an index. */
bool two_sites_is_possible(const struct spread_place *places, unsigned n, unsigned primary);
/* Would the rule change anything?  It is possible, and without it a standby in the site of some primary may confirm alone. */
bool two_sites_would_help(const struct spread_place *places, unsigned n, unsigned primary);

/* Is each commit that this set has confirmed in another site than the primary's, and do its members there suffice for a takeover?
 * `near`: how many are in the primary's site; the primary itself counts, where a set names it after a takeover. */
static inline bool two_sites_holds(const struct sync_set *set, unsigned near)
{
    return set->k > near;
}

#endif
