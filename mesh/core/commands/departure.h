/* departure.h: the switchovers that a primary begins of its own accord.
 *
 * A primary that is about to be shut down switches over first, so that poolers and local ports can hold their clients
 * back.  That needs no signature, because whoever can stop the member can already make it give up its term.  There is one
 * attempt, and if that fails the member shuts down as usual.  A primary that ails but still commits switches over when the
 * rule of policy/give_up.h says so.  Both are ordinary switchovers, with all their checks. */
#ifndef PGMESH_MESH_CORE_COMMANDS_DEPARTURE_H
#define PGMESH_MESH_CORE_COMMANDS_DEPARTURE_H

#include "mesh/core/state/core_state.h"

void departure_begin(struct core *c);
/* Advances the departure.  The phase becomes DEPARTURE_READY when the member may shut down. */
void departure_drive(struct core *c);

#endif
