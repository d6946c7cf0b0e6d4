/* pg_wal_compare.h: checks whether the WAL of our data directory is a prefix of the primary's.
 *
 * Two servers can differ within one timeline, so comparing LSNs is not enough.  Our last intact records are
 * compared, byte by byte, with what the primary sends for the same positions.  They are requested as a WAL
 * receiver would request them, so the comparison needs no privilege that streaming does not need.  Our own server
 * need not be running. */
#ifndef PGMESH_NODE_PG_WAL_PG_WAL_COMPARE_H
#define PGMESH_NODE_PG_WAL_PG_WAL_COMPARE_H

#include "node/pg/plan/pg_stream.h"
#include "policy/base.h"

struct hand;
struct hand_member;

/* Compares our last WAL records with the primary's, ignoring records that end after `limit`.  Only the worker
 * thread calls this. */
enum wal_match pg_wal_compare(struct hand *h, const struct hand_member *primary, lsn_t limit, int timeout_ms);

#endif
