/* trouble.h: gathers the facts for the rule of policy/give_up.h, and carries out its decision for a primary that has no
 * lease. */
#ifndef PGMESH_MESH_CORE_PRIMARY_TROUBLE_H
#define PGMESH_MESH_CORE_PRIMARY_TROUBLE_H

#include "mesh/core/state/core_state.h"
#include "policy/give_up.h"

/* Notes whether PostgreSQL works, and which disks are slow.  Call it in every step, before the functions below. */
void trouble_observe(struct core *c, int64_t silent_ms);
/* Returns for how long one of this server's disks has not answered, or 0.  `why` names that disk. */
int64_t trouble_measure_stall(const struct core *c, const char **why);
/* Tells whether killing PostgreSQL would help against a trouble that has lasted so long. */
bool trouble_needs_kill(const struct core *c, enum trouble trouble, int64_t lasted_ms, int64_t patience_ms);
/* Returns the standbys to which this primary should try to switch over now, as a mask.  If there are any, `why` is set. */
uint32_t trouble_advise_switchover(const struct core *c, const char **why);
/* Tells whether that member could replace this primary now, without losing a commit, and would then accept commits. */
bool trouble_is_replaceable_by(const struct core *c, int i);
/* Tells whether a failover would be better than a restart of PostgreSQL in this term. */
bool trouble_has_fit_successor(const struct core *c);
/* Asks the guard to keep PostgreSQL frozen instead of killing it, for as long as the rule allows. */
void trouble_await_lease(struct core *c);

#endif
