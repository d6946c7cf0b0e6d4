/* sealing.h: produces this database server's seal for a failover.  A seal is a signed statement that the server
 * has stopped receiving WAL, and of where its WAL ends. */
#ifndef PGMESH_MESH_CORE_CONSENSUS_SEALING_H
#define PGMESH_MESH_CORE_CONSENSUS_SEALING_H

#include "mesh/core/state/core_state.h"

enum reject on_seal(struct core *c, const struct seal *s, member_id origin);
/* Tells whether the cluster's first start can be repeated in the next term.  This member must be the first primary,
 * must have given up its term before any primary accepted writes, and must have stopped PostgreSQL. */
bool start_repeatable(const struct core *c);
/* Tells whether a sync set lists our directory, although it is on a timeline of no term, as after a promotion by hand.  It
 * then gives no seal, which would count in the set but rank below every other, whatever it had acknowledged. */
bool sealing_is_off_record(const struct core *c);
/* Begins to stop receiving WAL for the failover that `origin`, which may be this member, is running.  *refused is the
 * reason for a refusal, or 0. */
enum reject sealing_begin(struct core *c, const struct seal *s, member_id origin, enum nack_reason *refused);
/* Signs our final WAL position once PostgreSQL has stopped receiving WAL.  Returns true if this member is itself
 * running the failover, and puts the statement into *own. */
bool sealing_drive(struct core *c, struct sealed_statement *own);

/* During a failover, sets g->fetch_from and g->fetch_to if another standby's WAL ends after ours, but that standby
 * may not be promoted or has not replayed it.  We then copy the missing WAL, so that we can be promoted instead. */
void sealing_choose_source(const struct core *c, struct pg_goal *g);

#endif
