/* pg_promote.h: promotes a standby that has stopped receiving WAL (pg_seal.h), onto the timeline that the core
 * assigned.
 *
 * Replay must have reached the position that the standby reported in its election, and the new timeline must begin
 * there.  No step needs an SQL session. */
#ifndef PGMESH_NODE_PG_FAILOVER_PG_PROMOTE_H
#define PGMESH_NODE_PG_FAILOVER_PG_PROMOTE_H

#include "node/pg/plan/pg_step.h"

struct hand;
struct problem;

enum pg_outcome pg_promote_standby(struct hand *h);
/* Completes GOAL_PROMOTE once the server is a primary.  Kills the server if it is on the wrong timeline, or if its
 * timeline forked too early. */
enum pg_outcome pg_promote_finish(struct hand *h);
/* Stores the running server's system identifier, timeline and flush position in h->sample.  Returns the timeline, or
 * 0 if the server does not answer. */
uint32_t pg_promote_identify(struct hand *h);
/* Like pg_promote_identify(), but reads a primary's timeline from its files if it accepts no replication connection. */
uint32_t pg_promote_find_timeline(struct hand *h);
/* Removes placeholder history files above the highest real one before a standby starts.  PostgreSQL would
 * take them for the newest timeline. */
void pg_promote_clean_history(struct hand *h);
/* Creates placeholder history files for timelines `from` to `to` - 1, so that a promotion chooses timeline `to`. */
bool pg_promote_fill_history(struct hand *h, uint32_t from, uint32_t to, struct problem *err);
/* Asks the server to promote itself.  The caller must have armed the guard process, which fences the server when the
 * lease expires. */
bool pg_promote_signal(struct hand *h);

#endif
