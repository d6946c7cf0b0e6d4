/* status_host.h: what "pgmesh status" says on an application host, which is no member and knows only where the primary is. */
#ifndef PGMESH_MESH_CLI_COMMON_STATUS_HOST_H
#define PGMESH_MESH_CLI_COMMON_STATUS_HOST_H

#include "mesh/cli/common/output.h"
#include "mesh/io/client/view.h"

/* Has an application host answered (node/hosts/client/control.c)? */
bool status_host_is(const struct view *v);
/* What to do where relays do not take its key any more. */
const char *status_host_line(const struct view *v);
void status_host_print(struct output *o, const struct view *v);

#endif
