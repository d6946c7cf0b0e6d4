/* counter_handoff.h: what is counted here (watch.h) outlives us: the member keeps it for the next pgmesh-http that is started beside it.
 *
 * Asked for once, when the member first answers; given to it when something changed, at most once a second.  A member of an earlier
 * version keeps nothing: then the counts begin at 0. */
#ifndef PGMESH_MESH_HTTP_COUNTER_HANDOFF_H
#define PGMESH_MESH_HTTP_COUNTER_HANDOFF_H

#include "mesh/http/api/http.h"

/* After each look. */
void counter_handoff_run(struct http *h, instant now);

#endif
