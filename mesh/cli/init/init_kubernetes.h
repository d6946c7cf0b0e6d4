/* init_kubernetes.h: the end of "pgmesh init --kubernetes": the first start, and what to run next.
 *
 * Whatever Kubernetes keeps, it can run again: a Job, a hook, a Secret.  So the first start does not come from there.  It
 * comes from one process on the operator's machine, which waits for the pods, signs it once, and exits. */
#ifndef PGMESH_MESH_CLI_INIT_INIT_KUBERNETES_H
#define PGMESH_MESH_CLI_INIT_INIT_KUBERNETES_H

#include "mesh/cli/common/inspect.h"
#include "mesh/cli/spec/make.h"

/* Refuses before anything is written if that process could not reach Kubernetes. */
bool init_kubernetes_check(struct problem *err);
/* Leaves "pgmesh start --wait" running in the background; its process id, or 0 after a notice. */
pid_t init_kubernetes_start(struct inspect *x, const struct made *made);
void init_kubernetes_tell(struct output *out, const struct made *made, pid_t starter);

#endif
