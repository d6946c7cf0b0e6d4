/* hand.h: the hand on PostgreSQL: takes goals, works towards them on its own threads, posts samples.
 *
 * hand_goal(), hand_sync() and hand_lease() are called by the loop and never block.  Samples leave through `post`, from
 * any of the hand's threads, at once when something changed and every 200 ms anyway.
 *
 *   worker   one goal at a time, one step of pg_act's table after the other; a goal with other contents interrupts it
 *   writer   a kept session that writes and flushes; its silence is the primary's failure
 *   fresh    a new connection every few seconds: a kept one does not notice a hung postmaster
 *   status   what PostgreSQL says of replication, replay and itself */
#ifndef PGMESH_NODE_PG_HAND_H
#define PGMESH_NODE_PG_HAND_H

#include "node/pg/state/hand_setup.h"

struct hand;
/* Checks what can be checked (user, programs, owned parameters) and starts the threads.  A PostgreSQL that an earlier
 * agent started is taken over as it runs.  NULL and a problem otherwise. */
struct hand *hand_open(const struct hand_setup *setup, struct problem *err);

/* Would hand_open() succeed with that configuration, and PostgreSQL start with it?  Changes nothing; of `setup` it needs
 * configuration and members.  `cut`: a descriptor that can be read once nobody waits for the answer any more, which then
 * comes at once and means nothing; -1: none. */
bool hand_check(const struct hand_setup *setup, int cut, struct problem *err);

/* `pgmesh-node --upgrade` (node/pg/pg_upgrade.h): "17", "17-link", "back", "undo", with "-check" only looked at; "forget";
 * "analyze"; "kept"; or a restore, as a JSON object with "to", "from", "timeline" and "check". */
struct json_t;
bool hand_upgrade(const struct hand_setup *setup, const char *what, struct json_t **found, struct problem *err);

/* Only what PostgreSQL thinks of the parameters and pg_hba lines, for a member of another host. */
bool hand_check_settings(const struct config *c, struct problem *err);

/* Passes on the present database servers.  `revoked` is the result of pg_revoked_update(). */
void hand_members(struct hand *h, const struct hand_member *members, unsigned n, bool revoked);

/* What is set for the whole cluster by now.  PostgreSQL is asked first, and keeps what it had where it refuses. */
void hand_parameters(struct hand *h, const struct parameters *parameters);

void hand_goal(struct hand *h, const struct pg_goal *goal);
/* The core has dealt with that sample, and has stored its risks.  `may_scrub` says whether it is this server's turn,
 * and `warm_list` which list of buffers the primary offers. */
void hand_sample_taken(struct hand *h, const struct pg_sample *sample, bool may_scrub, uint16_t warm_list);
void hand_sync(struct hand *h, const struct pg_sync_order *order);
void hand_lease(struct hand *h, instant until, uint64_t term);

/* Does a PostgreSQL run, or come up, on our directory?  One that an earlier agent started is seen from the start. */
bool hand_runs(struct hand *h);
/* Tells whether the sample still lacks what this agent's settings have done to the running server. */
bool hand_is_loading_settings(struct hand *h);

/* An orderly end: PostgreSQL is stopped as by GOAL_SHUTDOWN whatever the goal was.  hand_is_down() then tells when every
 * process is gone. */
void hand_stop(struct hand *h);
bool hand_is_down(struct hand *h);

/* The agent is about to be replaced: asks for a long lease, and waits until it is held, for at most `ms`.  PostgreSQL and
 * the goal go on. */
void hand_leave(struct hand *h, int ms);

/* Ends the threads.  A PostgreSQL that still runs goes on running. */
void hand_close(struct hand **h);

#endif
