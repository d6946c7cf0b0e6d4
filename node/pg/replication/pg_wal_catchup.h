/* pg_wal_catchup.h: copies the WAL that this standby lacks from another standby or from a witness log.
 *
 * In a failover, the member with the most WAL may be a witness, have much left to replay, or be barred from promotion.  With
 * its WAL, our standby can be promoted instead.  A standby that follows copies what its primary has removed.
 * No WAL receiver is involved, so nothing is acknowledged to any primary.
 * pg_wal_extend.h verifies and writes what is fetched here. */
#ifndef PGMESH_NODE_PG_REPLICATION_PG_WAL_CATCHUP_H
#define PGMESH_NODE_PG_REPLICATION_PG_WAL_CATCHUP_H

#include "node/pg/wal/pg_wal_extend.h"

struct hand;

/* Copies the WAL between *end, the end of our last readable record, and `target`, and advances *end over what it has
 * written.  Returns true if pg_wal may have changed, even after a failure.  h->sample.sealed is cleared before that. */
bool pg_wal_catchup(struct hand *h, member_id source, struct wal_point *end, struct wal_point target);
/* Asks a witness what its log holds.  Returns false if the member is no witness, or does not answer. */
bool pg_wal_catchup_ask_log(struct hand *h, member_id witness, struct wal_log_state *state);

#endif
