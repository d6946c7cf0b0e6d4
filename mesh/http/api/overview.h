/* overview.h: what the page at "/" shows of this cluster, in the words of "pgmesh status" and "pgmesh history" (mesh/io/client/status_summary.h). */
#ifndef PGMESH_MESH_HTTP_API_OVERVIEW_H
#define PGMESH_MESH_HTTP_API_OVERVIEW_H

#include "mesh/http/api/route.h"

/* /overview: the cluster as our member sees it now.  It is also what other pgmesh-http ask for. */
void overview_answer(struct http *h, const struct request *r, struct reply *out);
/* /course: the last hour; also while our member does not answer. */
void overview_course(struct http *h, const struct request *r, struct reply *out);

#endif
