/* two_sites.h: commits on two sites: which of the standbys that could confirm do, and whether that holds now. */
#ifndef PGMESH_MESH_CORE_PRIMARY_TWO_SITES_H
#define PGMESH_MESH_CORE_PRIMARY_TWO_SITES_H

#include "mesh/core/state/core_state.h"

bool two_sites_same_site(const struct core *c, member_id a, member_id b);
/* The set of `n` standbys that could confirm, by the rule that the record has or that is ordered.  False: it is less than what
 * was asked for (fewer than sync_standbys, or none in another site); under strict the set then stays as it is. */
bool two_sites_form(const struct core *c, const struct sync_member *could, unsigned n, struct sync_set *out);

/* Is each commit that this set has confirmed in another site than the primary's? */
bool two_sites_set_holds(const struct core *c, const struct record *r, const struct sync_set *set);
/* The same of all sets that count now, whether the record has the rule or not. */
bool two_sites_in_force(const struct core *c);

/* The primary tells when commits begin to be in one site only although the rule is in force, and when that ends. */
void two_sites_tell(struct core *c);

/* The first member of which it is not known that its program reads a record with the rule; NULL: all do. */
const struct member *two_sites_unread_by(const struct core *c, bool *heard);

#endif
