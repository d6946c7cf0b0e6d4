/* control.h: what an application host answers at its control socket, so that "pgmesh where" and "pgmesh status" work there as on an observer's. */
#ifndef PGMESH_NODE_HOSTS_CLIENT_CONTROL_H
#define PGMESH_NODE_HOSTS_CLIENT_CONTROL_H

#include "node/hosts/client/cluster.h"

#include <jansson.h>

/* A new reference. */
json_t *control_answer_host(const struct followed *f, const json_t *request, instant now);

#endif
