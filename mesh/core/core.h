/* core.h: the entry points of the core, a deterministic machine that turns one event into an ordered list of
 * effects.
 *
 * The daemons and the simulator call the same functions.  The caller stamps each event with the time and with
 * fresh randomness, and performs the effects in order: a STORE that precedes a SEND is on disk before the
 * SEND goes out, unless that is marked `at_once`.  The core reads no clock, allocates nothing and does no I/O. */
#ifndef PGMESH_MESH_CORE_CORE_H
#define PGMESH_MESH_CORE_CORE_H

#include "mesh/core/state/core_types.h"

/* The struct is defined in core_state.h, which is meant for the core's own files, the status report and the
 * simulator's invariant checks. */
struct core;
size_t core_size(void);

/* Starts the core in memory of core_size() bytes, which the caller provides.  Starting increments the counter in
 * the vote file, so the effects begin with a STORE.  Returns false and sets *why if this member is not in the
 * roster, the initial cluster state is invalid, or the vote file cannot be read.  A member that started without
 * that file would forget its votes. */
bool core_start(struct core *core, const struct core_setup *setup, struct effects *out, const char **why);
/* Processes one event, and puts the resulting effects into `out`. */
void core_step(struct core *core, const struct event *event, struct effects *out);
/* Returns when the core needs an EVENT_TICK if no other event arrives. */
instant core_deadline(const struct core *core);
/* Asserts every local invariant; called at the start and end of each step. */
void core_check(const struct core *core);

#endif
