/* notice.h: what is noticed for people's sake; nothing is decided by it. */
#ifndef PGMESH_MESH_CORE_STATE_NOTICE_H
#define PGMESH_MESH_CORE_STATE_NOTICE_H

#include "mesh/core/state/core_state.h"

/* A heartbeat of the member at index i came over its own link; what it says of ours, NULL: nothing. */
void notice_link(struct core *c, int i, const struct heard *self);
/* 0: our own link to it is silent. */
uint32_t notice_rtt_us(const struct core *c, int i);
void notice_sample(struct core *c);
/* What our heartbeat says: EVIDENCE_NEVER, or the outage before the decided term, as we (an observer) saw it. */
uint32_t notice_outage_ms(const struct core *c);
/* Takes the outage that the hosts of our relay measured, unless we measured one ourselves. */
void notice_hosts_outage(struct core *c);
void notice_outage(struct core *c, int i);
/* Our verdict would promise a takeover; those of a quorum would. */
void notice_considered(struct core *c, bool would, bool agree);
void notice_decided(struct core *c, const struct record *before);
void notice_followers(struct core *c);
/* For counters: "grant_runs". */
const char *nack_name(enum nack_reason r);
/* For people: "its grant to the primary runs". */
const char *nack_clause(enum nack_reason r);

#endif
