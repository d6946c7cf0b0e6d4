/* pace.h: how often we speak to whom, and how late the others may be without anything being wrong. */
#ifndef PGMESH_MESH_CORE_STATE_PACE_H
#define PGMESH_MESH_CORE_STATE_PACE_H

#include "mesh/core/state/core_state.h"

/* When the next heartbeat is due. */
instant pace_due(const struct core *c);
/* Is one to be sent at the end of this step, an answer perhaps; to whom? */
bool pace_take(struct core *c, uint32_t *to);
/* For how much longer than a beat the member at index `to` may be without a heartbeat of the one at `from`, with nothing
 * wrong.  Either may be ourselves. */
span pace_slack(const struct core *c, int from, int to);
/* Does the member at that index hear us late, by its own word, or we it? */
bool link_is_bad(const struct core *c, int index);

#endif
