/* takeover.h: decides when this database server starts a takeover (a failover), and predicts whether one would
 * succeed. */
#ifndef PGMESH_MESH_CORE_CONSENSUS_TAKEOVER_H
#define PGMESH_MESH_CORE_CONSENSUS_TAKEOVER_H

#include "mesh/core/state/core_state.h"

void takeover_consider(struct core *c);
/* Tells whether a failover could succeed without this server.  Enough other servers must be alive and able to sign
 * their final WAL positions to prove that no commit is lost. */
bool takeover_possible(const struct core *c);
/* Tells whether no server would start an election if we gave up our term, because of a pause or of observe_only. */
bool takeover_needs_order(const struct core *c);
/* Tells whether another server would take over automatically if we gave up our term now. */
bool takeover_expected(const struct core *c);
/* Returns ANSWER_NONE if `target` could take over as soon as we give up our term.  Otherwise returns why the target, or
 * a member that it needs, would still refuse.  For example, a member takes no part in elections just after its
 * start. */
enum answer_code takeover_waits(const struct core *c, member_id target);
instant takeover_deadline(const struct core *c);

#endif
