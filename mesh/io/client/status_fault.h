/* status_fault.h: the main reason why a cluster is not healthy, short enough for a headline. */
#ifndef PGMESH_MESH_IO_CLIENT_STATUS_FAULT_H
#define PGMESH_MESH_IO_CLIENT_STATUS_FAULT_H

#include "mesh/io/client/view.h"

/* For example "db1 is not reachable"; "" if the cluster is healthy.  In the rotating buffers of format.h. */
const char *status_fault_describe(const struct view *v);

#endif
