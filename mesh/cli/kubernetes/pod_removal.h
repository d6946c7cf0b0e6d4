/* pod_removal.h: what "pgmesh member remove --kubernetes" does before and after the removal itself.
 *
 * Both steps decide from the cluster's present state, so the command can be repeated.  Both report their errors, and
 * return the exit code. */
#ifndef PGMESH_MESH_CLI_KUBERNETES_POD_REMOVAL_H
#define PGMESH_MESH_CLI_KUBERNETES_POD_REMOVAL_H

#include "mesh/cli/common/order.h"

struct pod_removal {
    const char *name;
    const char *folder;
    const char *chart; /* If it is NULL, helm is not run. */
};

/* Refuses a removal whose values could not be deployed.  From here on, `x` reaches the cluster through other pods. */
int pod_removal_prepare(struct order *o, struct inspect *x, const struct pod_removal *r);
/* Rewrites and deploys the values, once the member's certificate is revoked. */
int pod_removal_finish(struct order *o, struct inspect *x, const struct pod_removal *r);

#endif
