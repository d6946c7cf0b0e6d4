/* data_loss.h: how much of the primary's WAL a takeover under async would lose, and whether that is too much (max_loss).
 *
 * The measure is the last end of its WAL that the primary told of: what it wrote after its last heartbeat is seen by nobody.  Where
 * it has told of none in its term, too much may be missing.  The candidate alone judges it, before it asks for votes and when it
 * proposes somebody; voters do not. */
#ifndef PGMESH_MESH_CORE_CONSENSUS_DATA_LOSS_H
#define PGMESH_MESH_CORE_CONSENSUS_DATA_LOSS_H

#include "mesh/core/state/core_state.h"

/* Any step: what the primary, or its RELEASE, says now. */
void data_loss_hear(struct core *c);
/* Would more than max_loss be lost with this one as primary?  Never under sync and strict. */
bool data_loss_is_too_large(const struct core *c, const struct sealed *s);
/* The same, as a clause for people: "12 MB that db1 wrote are missing here, and max_loss is 1 MB". */
void data_loss_describe(const struct core *c, char *text, size_t size);
/* The same as an event that calls for an operator. */
void data_loss_emit(struct core *c);

#endif
