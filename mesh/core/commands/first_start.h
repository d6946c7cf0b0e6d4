/* first_start.h: "pgmesh start", by which an admin tells a member without a vote file that the cluster is
 * new.
 *
 * A member cannot tell a new volume from one that replaces a lost volume, so it never assumes that it is new.
 * The command names the nonce of the running process, so it cannot be replayed after a restart.
 *
 * A witness needs no command if the other voters can start the cluster without it.  The primary then admits it like any
 * voter that has lost its vote file, which is safe whether or not it is really new. */
#ifndef PGMESH_MESH_CORE_COMMANDS_FIRST_START_H
#define PGMESH_MESH_CORE_COMMANDS_FIRST_START_H

#include "mesh/core/state/core_state.h"

/* Tells whether member i waits for "pgmesh start": it has no vote file, and both it and this member know only the
 * initial cluster state.  Sets *nonce to the random number that identifies member i's running process. */
bool first_start_is_awaited(const struct core *c, int i, uint64_t *nonce);
/* Executes COMMAND_START and answers it. m->why holds the nonce as 16 hexadecimal digits, followed by " adopt" if
 * the database servers may have data already. */
void first_start_execute(struct core *c, const struct command *m, member_id from);
/* On the primary, proposes the admission of a witness that has no vote file and is not known to have had one. */
void first_start_admit_witness(struct core *c);

#endif
