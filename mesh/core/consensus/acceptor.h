/* acceptor.h: the voter: its verdict, grants, promises, accepted records; and what is decided. */
#ifndef PGMESH_MESH_CORE_CONSENSUS_ACCEPTOR_H
#define PGMESH_MESH_CORE_CONSENSUS_ACCEPTOR_H

#include "mesh/core/state/core_state.h"

void grant_consider(struct core *c, const struct frame *f, const struct heartbeat *h);
/* What our heartbeat says of our grant. */
void grant_fill(const struct core *c, struct heartbeat *h);
/* A PREPARE, an ACCEPT or a SEAL of that ballot is refused: the refusal, counted; and sent. */
struct nack nack_make(struct core *c, struct ballot ballot, enum nack_reason reason);
void nack_send(struct core *c, member_id to, struct ballot ballot, enum nack_reason reason);
/* The voter's answer to a proposer, itself perhaps: 0, or why it refuses.  What it accepts it tells everybody. */
enum nack_reason promise_give(struct core *c, const struct prepare *p, member_id origin,
                              struct promised *answer);
enum nack_reason proposal_accept(struct core *c, const struct accept *a, member_id origin);
/* The same for frames of others. */
enum reject on_prepare(struct core *c, const struct prepare *p, member_id origin);
enum reject on_accept(struct core *c, const struct accept *a, member_id origin);
enum reject on_accepted(struct core *c, const struct accepted *a);
enum reject on_decided(struct core *c, const struct certificate *cert);
enum reject on_release(struct core *c, const struct release *r);
void verdict_update(struct core *c);
void round_see(struct core *c, struct ballot b);

#endif
