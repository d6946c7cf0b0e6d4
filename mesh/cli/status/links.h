/* links.h: who hears whom, as a member's answer tells it. */
#ifndef PGMESH_MESH_CLI_STATUS_LINKS_H
#define PGMESH_MESH_CLI_STATUS_LINKS_H

#include "mesh/cli/common/output.h"
#include "mesh/cli/common/show.h"

/* The matrix, and a sentence for every link that is not as it should be. */
void links_print(struct output *o, const struct view *v);
/* The sentences alone, in a list that is the caller's; without `all`, those that concern a failover. */
json_t *links_troubles(const struct view *v, bool all);

#endif
