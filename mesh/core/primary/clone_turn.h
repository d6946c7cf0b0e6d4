/* clone_turn.h: makes standbys take turns at cloning the primary while any standby's clone keeps failing.
 *
 * Each clone forces a checkpoint on the primary.  So if the primary is idle (it has written almost no WAL since its
 * last checkpoint), all standbys together may try only once in ten minutes.  A standby whose clones fail reports in its
 * heartbeats how long ago its last clone began or failed.  One that has not tried yet goes first, then the one that has
 * waited longest.  Turns are two minutes apart, and a waiting standby checks at least once a minute whether it may
 * clone (node/pg/plan/pg_clone_backoff.h), so the next in line learns in time that another has begun.  While no clone
 * fails, standbys clone concurrently. */
#ifndef PGMESH_MESH_CORE_PRIMARY_CLONE_TURN_H
#define PGMESH_MESH_CORE_PRIMARY_CLONE_TURN_H

#include "policy/instant.h"

struct core;

/* Returns the earliest time at which this member may begin a clone, or "never" if no clone is failing and
 * there are no turns. */
instant copy_turn(const struct core *c);

/* Tells whether we can know which other servers have failing clones.  Returns false just after our start, while a
 * database server's first heartbeat is still missing. */
bool clone_turn_known(const struct core *c);
/* Tells whether two times returned by copy_turn() are close enough to count as equal.  They are computed from
 * heartbeats, so they never agree exactly. */
bool clone_turn_same(instant a, instant b);

#endif
