/* show.h: a member's view (mesh/io/client/view.h), asked for. */
#ifndef PGMESH_MESH_CLI_COMMON_SHOW_H
#define PGMESH_MESH_CLI_COMMON_SHOW_H

#include "mesh/cli/common/inspect.h"
#include "mesh/io/client/status_summary.h"

/* Finds a member, asks it, reads; *answer is a new reference that `v` points into.  An exit code, complained.  An application host, which
 * knows nothing of how members do, is refused. */
int view_ask(struct inspect *x, struct view *v, json_t **answer);
/* For what such a host can answer as well: where the primary is. */
int view_ask_any(struct inspect *x, struct view *v, json_t **answer);
/* As "pgmesh status" shows it (status.c). */
void status_print(struct output *o, const struct view *v);

#endif
