/* caveats.h: collects and journals caveats.  A caveat is a reason why a recent failover may have lost commits
 * (mesh/wire/caveat.h).
 *
 * At a failover, each member notes the risks that the former primary last reported: unsafe settings and canceled
 * waits for a standby.  The former primary later adds what it could not report in time, and how much of its WAL
 * was left behind.  Members pass caveats on and keep the worst that they hear, so that all journals agree in the
 * end. */
#ifndef PGMESH_MESH_CORE_CONSENSUS_CAVEATS_H
#define PGMESH_MESH_CORE_CONSENSUS_CAVEATS_H

#include "mesh/core/state/core_state.h"

/* Notes the unsafe settings and canceled commit waits that the primary and its synchronous standbys now report. */
void caveats_watch_term(struct core *c);
/* Records that the failover that ended `term` may have lost commits.  `risk` gives the reasons (unsafe settings,
 * canceled waits for a standby) that still applied when the term ended. */
void caveats_add_ending(struct core *c, uint64_t term, struct commit_risk risk);
/* After a failover, records whether it may have lost commits, given the unsafe settings and canceled commit waits that
 * were reported before it.  `before` is the cluster state of the term that has ended. */
void caveats_note_failover(struct core *c, const struct record *before);
/* On a former primary, records a further reason, found only later, why the failover from it may have lost commits. */
void caveats_add_own(struct core *c, struct commit_risk risk);
/* On a former primary, records how much of its WAL the new primary lacks, according to the latest observation of
 * PostgreSQL. */
void caveats_measure(struct core *c);

void caveats_hear(struct core *c, const struct heartbeat *h);
void caveats_fill(const struct core *c, struct heartbeat *h);

#endif
