/* pg_delayed.h: manages a standby with delayed replay (`delay` in node.conf, recovery_min_apply_delay).
 *
 * The delay is the purpose of such a standby, so a failover must not make it catch up.  If it has WAL past the new
 * timeline's fork but has not replayed it, we remove that WAL, and no rewind is needed.  While the startup process
 * waits for the delay, it does not stop the WAL receiver, and it starts one only when all local WAL is replayed. */
#ifndef PGMESH_NODE_PG_REPLICATION_PG_DELAYED_H
#define PGMESH_NODE_PG_REPLICATION_PG_DELAYED_H

#include <stdint.h>

struct hand;
struct hand_member;

/* Returns the replay delay that the current goal asks for, or 0 for none. */
uint32_t pg_delayed_wanted_ms(const struct hand *h);
/* Tells whether the configuration in force delays replay. */
bool pg_delayed_is(const struct hand *h);

/* Terminates the WAL receiver unless it streams from `right`. If that is NULL, any receiver is terminated. */
void pg_delayed_cut(struct hand *h, const struct hand_member *right);

/* On a stopped server, removes the WAL past the point where the upstream's timeline forks from ours, provided that
 * none of it was replayed.  That WAL is saved first, like any diverged WAL (node/pg/wal/pg_diverged.h).
 * PostgreSQL then replays up to the fork, and streams the cluster's WAL from there. */
void pg_delayed_drop(struct hand *h);
/* Checks a running server for WAL past the fork.  If there is any, the server is restarted without it. */
void pg_delayed_watch(struct hand *h);

#endif
