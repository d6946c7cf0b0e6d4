/* two_sites.h: chooses the synchronous standbys so that every commit reaches two sites, and checks whether it
 * does. */
#ifndef PGMESH_MESH_CORE_PRIMARY_TWO_SITES_H
#define PGMESH_MESH_CORE_PRIMARY_TWO_SITES_H

#include "mesh/core/state/core_state.h"

bool two_sites_same_site(const struct core *c, member_id a, member_id b);
/* Chooses the synchronous standbys from the `n` candidates in `could`.  The two-site rule is applied if the cluster
 * state has it or a running command is introducing it.  Returns false if the set has fewer than sync_standbys members,
 * or none in another site although the rule needs one.  Under durability strict, the caller then keeps the old set. */
bool two_sites_form(const struct core *c, const struct sync_member *could, unsigned n, struct sync_set *out);

/* Tells whether every commit that this set acknowledges reaches a site other than the primary's. */
bool two_sites_set_holds(const struct core *c, const struct record *r, const struct sync_set *set);
/* Tells whether every commit now reaches two sites, whether or not the cluster state requires that.  While the
 * synchronous standbys are being changed, both the old and the new set must ensure it. */
bool two_sites_in_force(const struct core *c);

/* Emits an event when commits fall back to one site despite the rule, and another when that ends. */
void two_sites_tell(struct core *c);

/* If a member is not known to understand a cluster state with the two-site rule, describes it in `detail` and
 * returns a hint.  Otherwise returns NULL.  Scheduled operations need the same protocol version. */
const char *two_sites_explain_unread(const struct core *c, char *detail, size_t size);

#endif
