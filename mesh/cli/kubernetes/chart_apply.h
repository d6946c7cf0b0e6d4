/* chart_apply.h: "pgmesh member apply", which takes edited files from the cluster's directory into the chart's values. */
#ifndef PGMESH_MESH_CLI_KUBERNETES_CHART_APPLY_H
#define PGMESH_MESH_CLI_KUBERNETES_CHART_APPLY_H

#include "mesh/cli/common/order.h"

/* Rewrites the values, and deploys them unless `chart` is NULL.  Returns the exit code. */
int chart_apply_directory(struct order *o, struct inspect *x, const char *folder, const char *chart);

#endif
