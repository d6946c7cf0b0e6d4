/* helm.h: runs helm for the release of a cluster, which has the cluster's name. */
#ifndef PGMESH_MESH_CLI_KUBERNETES_HELM_H
#define PGMESH_MESH_CLI_KUBERNETES_HELM_H

#include "mesh/io/cluster/cluster.h"

/* Checks that helm can read the chart and finds the release, and that helm_upgrade() would not undo a failed upgrade. */
bool helm_check(const struct cluster *c, const char *chart, struct problem *err);
/* Applies FOLDER/values.yaml, and keeps the release's other values.  helm's output goes where ours goes. */
bool helm_upgrade(const struct cluster *c, const char *chart, const char *folder);
/* Would helm_upgrade() be accepted with these changes, given as for helm's --set?  It changes nothing. */
bool helm_rehearse(const struct cluster *c, const char *chart, const char *folder, const char *changes,
                   struct problem *err);

#endif
