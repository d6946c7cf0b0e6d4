/* status_warnings.h: what a server that serves has, and what ends badly when nobody looks: an archive that is behind, connections that
 * run out, slots that keep WAL, parameters that wait for a restart. */
#ifndef PGMESH_MESH_IO_CLIENT_STATUS_WARNINGS_H
#define PGMESH_MESH_IO_CLIENT_STATUS_WARNINGS_H

#include "mesh/io/client/view.h"

/* A sentence for each, in a list that is the caller's.  `notes`: only those that can wait; else only those that cannot. */
json_t *status_warnings_list(const struct view *v, bool notes);
/* Is there a sentence for this pre-flight finding? */
bool status_warnings_tells(const char *finding);

#endif
