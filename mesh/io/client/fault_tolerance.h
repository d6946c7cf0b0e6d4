/* fault_tolerance.h: which losses the voters of a cluster survive, if all of them are up.
 *
 * The strings are temporary (mesh/io/util/format.h).  NULL means that there is nothing to report. */
#ifndef PGMESH_MESH_IO_CLIENT_FAULT_TOLERANCE_H
#define PGMESH_MESH_IO_CLIENT_FAULT_TOLERANCE_H

#include "mesh/io/client/view.h"

/* Reports that the loss of a single voter, other than the primary, would stop writes. */
const char *fault_tolerance_warning(const struct view *v);
/* Reports voters that survive less than their number or their sites would allow. */
const char *fault_tolerance_note(const struct view *v);
/* What the cluster would no longer survive without the member's vote and, if it `leaves`, without its database. */
const char *fault_tolerance_cost(const struct view *v, const struct view_member *m, bool leaves);

#endif
