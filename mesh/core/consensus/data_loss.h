/* data_loss.h: estimates how much WAL an asynchronous failover would lose, and compares that with max_loss.
 *
 * The estimate starts from the last WAL position that the primary reported, so it misses what the primary
 * wrote after its last heartbeat.  If the primary has reported no position in its term, the loss counts as
 * too large.  Only the candidate checks this, before it asks for votes and when it proposes a server.  Voters
 * do not. */
#ifndef PGMESH_MESH_CORE_CONSENSUS_DATA_LOSS_H
#define PGMESH_MESH_CORE_CONSENSUS_DATA_LOSS_H

#include "mesh/core/state/core_state.h"

/* Notes the primary's WAL position from its latest heartbeat or its RELEASE message.  This function may be called
 * in any step. */
void data_loss_hear(struct core *c);
/* Tells whether promoting the server whose final WAL position is `s` would lose more than max_loss.  Always
 * returns false if the durability is sync or strict. */
bool data_loss_is_too_large(const struct core *c, const struct sealed *s);
/* Returns another standby that can be promoted without losing more than max_loss, or MEMBER_NONE. */
member_id data_loss_find_standby(const struct core *c);
/* Describes, as a clause for a message, how much WAL this member lacks and what max_loss allows. */
void data_loss_describe(const struct core *c, char *text, size_t size);
/* Emits the event which tells the operator that max_loss prevents a failover. */
void data_loss_emit(struct core *c);

#define RELEASE_STOPPED "PostgreSQL was stopped"
/* Tells whether the primary may only be restarting, and is worth waiting for, because the server whose final WAL position is
 * `s` lacks commits or is no fit successor. */
bool data_loss_awaits_primary(const struct core *c, const struct sealed *s);
/* Tells whether nothing may be lost, so that a primary whose PostgreSQL has crashed must restart it. */
bool data_loss_forbids_release(const struct core *c);

#endif
