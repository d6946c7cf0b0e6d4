/* commit_hold.h: tracks whether the primary has had the commit library (pgmesh_commit.so) loaded for its whole term.
 *
 * That is assumed only if the primary's latest report in the term says that the library is loaded, and no member has
 * heard otherwise.  Members pass a report of a missing library on, because a primary can restart without it while some
 * of them cannot hear that primary.  It still needs a lease from a quorum, so the next election includes a voter that
 * heard the report.  The result is only shown to operators, and no decision depends on it. */
#ifndef PGMESH_MESH_CORE_STATE_COMMIT_HOLD_H
#define PGMESH_MESH_CORE_STATE_COMMIT_HOLD_H

#include "mesh/core/state/core_state.h"

void commit_hold_hear(struct core *c, member_id sender, const struct heartbeat *h);
/* On the primary, notes the state of the library from the latest observation of PostgreSQL. */
void commit_hold_observe(struct core *c);
/* Emits an event if the library was loaded throughout the term of `before`.  Call this when the term directly
 * after that one has been decided. */
void commit_hold_note_failover(struct core *c, const struct record *before);
/* Tells whether the library has been loaded so far in the term of `r`.  Always returns false under async, where
 * commits do not wait for a standby and the library has no effect. */
bool commit_hold_covers(const struct core *c, const struct record *r);

#endif
