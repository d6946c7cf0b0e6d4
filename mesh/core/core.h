/* core.h: the entry points of the core, a deterministic machine that turns one event into an ordered list of
 * effects.
 *
 * The daemons and the simulator call the same functions.  The caller stamps each event with the time and with
 * fresh randomness, and performs the effects in order: a STORE that precedes a SEND is on disk before the
 * SEND goes out.  The core reads no clock, allocates nothing and does no I/O. */
#ifndef PGMESH_MESH_CORE_CORE_H
#define PGMESH_MESH_CORE_CORE_H

#include "mesh/core/state/core_types.h"

/* Defined in core_state.h, for the core's own files, the status view and the simulator's invariants. */
struct core;
size_t core_size(void);

/* Starts the machine in `core` (core_size() bytes, from the caller).  Raises the incarnation counter: the effects
 * begin with a STORE.  false and *why: a setup that cannot be right (self not in the roster, first record invalid, a
 * store that this program cannot read: to start without it would take its votes away). */
bool core_start(struct core *core, const struct core_setup *setup, struct effects *out, const char **why);
/* One event. */
void core_step(struct core *core, const struct event *event, struct effects *out);
/* When to call with EVENT_TICK if nothing else happens. */
instant core_deadline(const struct core *core);
/* Asserts every local invariant; called at the start and end of each step. */
void core_check(const struct core *core);

#endif
