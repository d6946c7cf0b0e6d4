/* pods.h: members that run in Kubernetes, under the names that the Helm chart gives them.
 *
 * Member M of cluster C has the StatefulSet and the Service C-M, and the address C-M.NAMESPACE.svc.  That address is all
 * that marks a member as a pod, so the cluster file and the roster tell everything that the chart needs. */
#ifndef PGMESH_MESH_CLI_KUBERNETES_PODS_H
#define PGMESH_MESH_CLI_KUBERNETES_PODS_H

#include "mesh/cli/spec/plan.h"
#include "mesh/io/cluster/cluster.h"

enum { PODS_NAMESPACE_SIZE = 64 };

/* Makes a pod of each member that has no address, and refuses what Kubernetes or the chart could not run. */
bool pods_plan(struct plan *p, const char *kube_namespace, struct problem *err);
/* Tells whether the member has the address of a pod.  pods_include() also requires that it is not revoked. */
bool pods_match_address(const struct cluster *c, const struct cluster_member *m, const char *kube_namespace);
bool pods_include(const struct cluster *c, const struct cluster_member *m, const char *kube_namespace);
/* False if no member is a pod. */
bool pods_find_namespace(const struct cluster *c, char out[static PODS_NAMESPACE_SIZE]);

#endif
