/* risks.h: keeps on disk the known reasons why a failover may lose commits (risks), such as unsafe settings.  After a
 * restart of the agent, such a failover would otherwise be reported as free of loss.
 *
 * The stored risks are the primary's own (drift.h), those that other members have heard from it, and those of past
 * failovers (caveats.h).  A new kind of risk is stored in the step that finds it, before any heartbeat or status
 * reports it. */
#ifndef PGMESH_MESH_CORE_PRIMARY_RISKS_H
#define PGMESH_MESH_CORE_PRIMARY_RISKS_H

#include "mesh/core/state/core_state.h"

/* Restores the risks that an earlier run has stored.  The vote file must have been read. */
void risks_restore(struct core *c, const struct stored_risks *stored);

/* Stores the risks if they have changed.  The core calls this at the end of every step, before it sends a
 * heartbeat. */
void risks_store(struct core *c);

#endif
