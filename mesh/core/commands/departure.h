/* departure.h: a primary that is about to be shut down switches over first, so that poolers and local ports hold their
 * clients back.
 *
 * It is the switchover that an operator's command begins, with all of its checks.  It needs no signature, because whoever
 * can stop the member can already make it give up its term.  There is one attempt; without it the shutdown is an ordinary
 * one. */
#ifndef PGMESH_MESH_CORE_COMMANDS_DEPARTURE_H
#define PGMESH_MESH_CORE_COMMANDS_DEPARTURE_H

#include "mesh/core/state/core_state.h"

void departure_begin(struct core *c);
/* Ends in DEPARTURE_READY when the member has nothing more to wait for. */
void departure_drive(struct core *c);

#endif
