/* pod_advice.h: what the status says only of members that run in Kubernetes. */
#ifndef PGMESH_MESH_IO_CLIENT_POD_ADVICE_H
#define PGMESH_MESH_IO_CLIENT_POD_ADVICE_H

#include "mesh/io/client/view.h"

/* Tells whether the member, which may be NULL, is a pod of the Helm chart. */
bool pod_advice_applies(const struct view_member *m);
/* Returns why Kubernetes may not evict a pod of a cluster that accepts writes, or NULL. */
const char *pod_advice_explain_readiness(const struct view *v);
/* Returns what to do about a finding of a pod, or NULL if the finding's own hint applies. */
const char *pod_advice_find_hint(const struct view *v, const struct view_member *m,
                                 const struct finding_row *f);

#endif
