/* sealing.h: this database states that it receives nothing any more, and where its WAL ends. */
#ifndef PGMESH_MESH_CORE_CONSENSUS_SEALING_H
#define PGMESH_MESH_CORE_CONSENSUS_SEALING_H

#include "mesh/core/state/core_state.h"

enum reject on_seal(struct core *c, const struct seal *s, member_id origin);
/* We are the first primary, gave the term up before any primary was ever ready, and PostgreSQL is stopped: the start can be
 * repeated in the next term. */
bool start_repeatable(const struct core *c);
/* The same of ourselves too: `refused` is 0, or why not. */
enum reject sealing_begin(struct core *c, const struct seal *s, member_id origin, enum nack_reason *refused);
/* Seals when all is ready.  True: it was asked for by ourselves, and the statement is `own`. */
bool sealing_drive(struct core *c, struct sealed_statement *own);

/* While a takeover is open: if another sealed standby is a little ahead and has not replayed its WAL, the goal is to copy the rest. */
void sealing_choose_source(const struct core *c, struct pg_goal *g);

#endif
