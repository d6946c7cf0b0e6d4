/* versions.h: what the versions of PostgreSQL, and of the libraries by which its hosts sort text, mean for the cluster. */
#ifndef PGMESH_MESH_CLI_STATUS_VERSIONS_H
#define PGMESH_MESH_CLI_STATUS_VERSIONS_H

#include "mesh/cli/common/output.h"
#include "mesh/io/client/view.h"

/* What is wrong and what to do, a sentence each; a new reference. */
json_t *versions_findings(const struct view *v);
/* Does that database sort text by another version than the primary?  A sentence, or NULL. */
const char *versions_sort_differently(const struct view *v, const struct view_member *m);
/* What to do when that one becomes the primary. */
extern const char versions_reindex[];

#endif
