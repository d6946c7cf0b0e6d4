/* content.h: decides which server gives way when a standby's WAL is not a prefix of the primary's WAL
 * (docs/internals/takeover.md, "The contents of the WAL").
 *
 * The standby's PostgreSQL manager compares the two before the standby receives any WAL, and reports a difference.
 * A primary that has admitted no application since its start has acknowledged no commit that only it has, so it
 * gives up its term.  Otherwise the standby gives way.  Until that is settled, the standby is left unchanged.  The
 * data directory of the server that gives way is marked as distrusted (node/pg/wal/pg_wal_trust.h). */
#ifndef PGMESH_MESH_CORE_PRIMARY_CONTENT_H
#define PGMESH_MESH_CORE_PRIMARY_CONTENT_H

#include "mesh/core/state/core_state.h"

/* The reason that the primary reports when it gives up its term because it has lost WAL. */
extern const char CONTENT_PRIMARY_IS_SHORT[];

/* Tells whether a standby has shown that this primary has lost WAL.  The primary calls this in every step. */
bool content_primary_is_short(struct core *c);
/* Tells whether the standby `listed` must remain synchronous because its WAL has yet to be compared with ours. */
bool content_is_awaited(const struct core *c, const struct sync_member *listed);
/* Tells whether this standby and the newly elected primary had the same last WAL records at the election.  The standby
 * then need not connect to the primary to compare their WAL before streaming, which would delay commits. */
bool content_standby_matches(const struct core *c);
/* Tells whether this standby must wait until another one has compared its WAL with that of a restarted primary. */
bool content_standby_defers(struct core *c);
/* Tells whether this standby must give way: its WAL differs from the primary's, and the primary keeps its term. */
bool content_standby_gives_way(const struct core *c);

#endif
