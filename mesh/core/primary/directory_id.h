/* directory_id.h: decides when a data directory loses its id, and when it gets a new one.
 *
 * The cluster state lists each synchronous standby with the id of its data directory, and assumes that this
 * directory has all the WAL that was acknowledged under the id.  A new id is not listed, so the directory's WAL
 * position proves nothing in a failover until the primary has made it synchronous.  Drawing a new id is therefore
 * always safe, and an operator can still promote the server. */
#ifndef PGMESH_MESH_CORE_PRIMARY_DIRECTORY_ID_H
#define PGMESH_MESH_CORE_PRIMARY_DIRECTORY_ID_H

#include "mesh/core/state/core_state.h"

/* Clears the id of our data directory if its WAL is distrusted, or if it was replaced by an older copy. */
void directory_id_check(struct core *c);
/* Tells whether a rewind was interrupted before it damaged anything, so that the directory need not be
 * cloned. */
bool directory_id_may_rewind_again(const struct core *c);
/* Abandons an unfinished clone or rewind if the old data directory is intact and is needed.  Returns true in that
 * case, and the caller then adopts the directory under a new id. */
bool directory_id_abandon_rebuild(struct core *c);

#endif
