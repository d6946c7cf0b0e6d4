/* notice.h: observations that are only reported to operators.  No decision depends on them. */
#ifndef PGMESH_MESH_CORE_STATE_NOTICE_H
#define PGMESH_MESH_CORE_STATE_NOTICE_H

#include "mesh/core/state/core_state.h"

/* Updates the round-trip time to member i from a heartbeat that came directly from it.  `self` is that heartbeat's
 * entry about the last heartbeat received from us, or NULL. */
void notice_link(struct core *c, int i, const struct heard *self);
/* Returns the round-trip time to member i, or 0 if our direct link to it is silent. */
uint32_t notice_rtt_us(const struct core *c, int i);
void notice_sample(struct core *c);
/* Returns how long no primary answered before that of the current term did, or EVIDENCE_NEVER if not measured here. */
uint32_t notice_outage_ms(const struct core *c);
/* On the primary, notes when commits can return, which is when an outage ends. */
void notice_commits(struct core *c);
/* Journals, once, that the current term began with a restore. */
void notice_restore(struct core *c);
/* Takes the duration of the last outage from the application hosts connected to us, unless we measured it ourselves. */
void notice_hosts_outage(struct core *c);
void notice_outage(struct core *c, int i);
/* Emits an event when this voter would agree to a failover (`would`) but no quorum does (`agree` is false), and
 * another event when that ends. */
void notice_considered(struct core *c, bool would, bool agree);
void notice_decided(struct core *c, const struct record *before);
void notice_followers(struct core *c);
/* Returns the label under which statistics count a voter's refusals for this reason, such as "grant_runs". */
const char *nack_name(enum nack_reason r);
/* Returns the reason for a refusal as a clause for messages. */
const char *nack_clause(enum nack_reason r);

#endif
