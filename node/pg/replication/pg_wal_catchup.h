/* pg_wal_catchup.h: a sealed standby copies the last WAL that it lacks from another sealed standby.
 *
 * The standby that received a few bytes more may be the one that has much to replay, or cannot replay at all.
 * With those bytes this one can be promoted instead.  No WAL receiver is involved, so nothing is acknowledged
 * to any primary, and nothing is written unless every record continues our WAL with a correct checksum. */
#ifndef PGMESH_NODE_PG_REPLICATION_PG_WAL_CATCHUP_H
#define PGMESH_NODE_PG_REPLICATION_PG_WAL_CATCHUP_H

#include "policy/base.h"

struct hand;

enum pg_catchup {
    PG_CATCHUP_NOTHING, /* pg_wal is unchanged */
    PG_CATCHUP_PARTLY,
    PG_CATCHUP_WRITTEN
};

/* Copies from the end of our last record, `from`, up to the goal's fetch_to.  The sample stops saying `sealed`
 * before the first byte is written. */
enum pg_catchup pg_wal_catchup(struct hand *h, uint32_t timeline, lsn_t from);

#endif
