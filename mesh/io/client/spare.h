/* spare.h: whether a member can be taken down without stopping writes, and why not.
 *
 * The answers come from the forecast that "pgmesh ready" prints.  Each is a clause, or NULL if nothing is in the way. */
#ifndef PGMESH_MESH_IO_CLIENT_SPARE_H
#define PGMESH_MESH_IO_CLIENT_SPARE_H

#include "mesh/io/client/view.h"

/* Returns why this member does not yet do its part, so that no other one should be taken down. */
const char *spare_explain_member(const struct view *v, const struct view_member *m);
/* Returns why the loss of some member would stop writes. */
const char *spare_explain_cluster(const struct view *v);
/* Tells whether all members do their part, and writes would survive the loss of any one. */
bool spare_is_possible(const struct view *v);
/* Tells whether all members do their part and strict mode alone is in the way, so that waiting would not help. */
bool spare_is_barred_by_strict(const struct view *v);
/* Tells whether writes work, and the primary would lose its lease without this member. */
bool spare_is_needed_for_writes(const struct view *v, const struct view_member *m);

#endif
