/* takeover.h: when this database starts a takeover, and whether one would succeed. */
#ifndef PGMESH_MESH_CORE_CONSENSUS_TAKEOVER_H
#define PGMESH_MESH_CORE_CONSENSUS_TAKEOVER_H

#include "mesh/core/state/core_state.h"

void takeover_consider(struct core *c);
/* Are those databases alive and fit that could take over without us: enough, sealed, to prove that nothing is lost? */
bool takeover_possible(const struct core *c);
/* Would another database take over by itself if we gave our term up now? */
bool takeover_expected(const struct core *c);
/* Could `target` take over at once, were the term released now?  ANSWER_NONE: yes; otherwise why it, or those whom it needs, would
 * still refuse: whoever was started a moment ago is in quarantine. */
enum answer_code takeover_waits(const struct core *c, member_id target);
instant takeover_deadline(const struct core *c);

#endif
