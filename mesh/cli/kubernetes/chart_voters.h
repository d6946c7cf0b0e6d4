/* chart_voters.h: which members the Helm values list as voters.
 *
 * The chart judges the layout by them, and places the proxy pods.  So they stay the same for as long as they are all members.
 * Otherwise a change of votes would replace the proxy pods, and a dead voter without its vote would make the chart refuse the
 * upgrade that creates its successor. */
#ifndef PGMESH_MESH_CLI_KUBERNETES_CHART_VOTERS_H
#define PGMESH_MESH_CLI_KUBERNETES_CHART_VOTERS_H

#include "mesh/io/client/view.h"
#include "mesh/io/cluster/cluster.h"

/* `former` is the text of the values that were written last, or NULL.  `view` is NULL for a new cluster. */
bool chart_voters_include(const struct cluster *c, const struct view *view, const char *former,
                          const struct cluster_member *m);

#endif
