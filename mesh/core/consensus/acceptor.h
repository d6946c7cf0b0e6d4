/* acceptor.h: the voter's side of the protocol.  A voter judges whether the primary is alive, and grants it
 * leases.  As a Paxos acceptor, it gives promises, accepts proposals, and learns what was decided. */
#ifndef PGMESH_MESH_CORE_CONSENSUS_ACCEPTOR_H
#define PGMESH_MESH_CORE_CONSENSUS_ACCEPTOR_H

#include "mesh/core/state/core_state.h"

void grant_consider(struct core *c, const struct frame *f, const struct heartbeat *h);
/* Puts this voter's current lease grant into its heartbeat. */
void grant_fill(const struct core *c, struct heartbeat *h);
/* These refuse a PREPARE, ACCEPT or SEAL request for `ballot`.  nack_make() builds and counts the refusal, and
 * nack_send() also sends it. */
struct nack nack_make(struct core *c, struct ballot ballot, enum nack_reason reason);
void nack_send(struct core *c, member_id to, struct ballot ballot, enum nack_reason reason);
/* These handle the PREPARE and ACCEPT requests of a proposer, which may be this member.  Both return 0, or the
 * reason for a refusal.  proposal_accept() announces an acceptance to all members. */
enum nack_reason promise_give(struct core *c, const struct prepare *p, member_id origin,
                              struct promised *answer);
enum nack_reason proposal_accept(struct core *c, const struct accept *a, member_id origin);
/* These handle the frames that arrive from other members. */
enum reject on_prepare(struct core *c, const struct prepare *p, member_id origin);
enum reject on_accept(struct core *c, const struct accept *a, member_id origin);
/* A STORE is on disk. */
void on_stored(struct core *c, const struct vote_summary *stored);
enum reject on_accepted(struct core *c, const struct accepted *a);
enum reject on_decided(struct core *c, const struct certificate *cert);
enum reject on_release(struct core *c, const struct release *r);
void verdict_update(struct core *c);
void round_see(struct core *c, struct ballot b);

#endif
