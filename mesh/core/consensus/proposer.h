/* proposer.h: ballots of our own: a change by the primary, or a takeover. */
#ifndef PGMESH_MESH_CORE_CONSENSUS_PROPOSER_H
#define PGMESH_MESH_CORE_CONSENSUS_PROPOSER_H

#include "mesh/core/state/core_state.h"

bool propose_change(struct core *c, const struct record *want);
void propose_takeover(struct core *c, const struct command *command);
enum reject on_promise(struct core *c, const struct promised *p);
enum reject on_nack(struct core *c, const struct nack *n, member_id origin);
enum reject on_sealed(struct core *c, const struct sealed_statement *s);
void proposer_drive(struct core *c);
void proposer_stop(struct core *c, bool backoff);
/* A record was decided, after `before`. */
void proposer_decided(struct core *c, const struct record *before);

/* One more than the highest timeline that anybody has seen. */
uint32_t timeline_next(const struct core *c, uint32_t from);

#endif
