/* pg_delayed.h: a standby that replays late on purpose (`delay` in node.conf, recovery_min_apply_delay).
 *
 * What it has received and not replayed is what such a standby is for: no change of the primary may bring it up to now.  So it is bound
 * to a history only by what it has replayed, and WAL past a fork is dropped instead of rewound.
 *
 * PostgreSQL's startup process waits for the delay and does little else: it neither ends a receiver nor starts one before all WAL
 * that is here is replayed. */
#ifndef PGMESH_NODE_PG_REPLICATION_PG_DELAYED_H
#define PGMESH_NODE_PG_REPLICATION_PG_DELAYED_H

#include <stdbool.h>
#include <stdint.h>

struct hand;
struct hand_member;

/* By how much the goal under way lets replay stay behind; 0: it does not. */
uint32_t pg_delayed_wanted_ms(const struct hand *h);
/* Is replay behind on purpose, with the configuration that is in force? */
bool pg_delayed_is(const struct hand *h);

/* Ends the receiver, unless it gets its WAL from `right` (NULL: from whomever). */
void pg_delayed_cut(struct hand *h, const struct hand_member *right);

/* Of a stopped server: drops the WAL past the place where the goal's upstream went another way, if nothing of it was replayed.  It is
 * put aside as any that diverged (node/pg/datadir/pg_diverged.h).  PostgreSQL then replays up to there, and streams what the cluster went on with. */
void pg_delayed_drop(struct hand *h);
/* Of a running one: is there such WAL?  Then the server is stopped, and started again without it. */
void pg_delayed_watch(struct hand *h);

#endif
