/* pg_wal_catchup.h: during a failover, copies the last WAL that this standby lacks from another standby.  Both have
 * stopped receiving WAL (pg_seal.h).
 *
 * The standby that received a few bytes more may have much left to replay, or be barred from promotion.  With those
 * bytes, our standby can be promoted instead.  No WAL receiver is involved, so nothing is acknowledged to any
 * primary.  We write nothing unless every record continues our WAL and has a correct checksum. */
#ifndef PGMESH_NODE_PG_FAILOVER_PG_WAL_CATCHUP_H
#define PGMESH_NODE_PG_FAILOVER_PG_WAL_CATCHUP_H

#include "policy/base.h"

struct hand;

enum pg_catchup {
    PG_CATCHUP_NOTHING, /* pg_wal is unchanged */
    PG_CATCHUP_PARTLY,
    PG_CATCHUP_WRITTEN
};

/* Copies the WAL between `from`, the end of our last record, and h->goal.fetch_to.  Clears h->sample.sealed before it
 * writes, because the reported end of the WAL is about to change. */
enum pg_catchup pg_wal_catchup(struct hand *h, uint32_t timeline, lsn_t from);

#endif
