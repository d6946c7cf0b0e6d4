/* warm_wait.h: the wait of a planned switchover for its target's cache.  The primary accepts writes meanwhile. */
#ifndef PGMESH_MESH_CLI_OPERATE_WARM_WAIT_H
#define PGMESH_MESH_CLI_OPERATE_WARM_WAIT_H

#include "mesh/cli/common/order.h"

#define WARM_WAIT_HELP "how long to wait while the standby is warming its cache (default: 60)"

/* Parses the value of --warm, which is NULL if the option was not given.  Returns an exit code. */
int warm_wait_parse(struct inspect *x, const char *value, long long *ms);
/* Waits for at most *left_ms, and subtracts the time waited.  This replaces the order's view.  Returns an exit code. */
int warm_wait_for_target(struct order *o, const char *name, long long *left_ms);

#endif
