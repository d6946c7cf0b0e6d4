/* pg_wal_end.h: finds where the WAL of a data directory ends, whether or not all of it can be read.
 *
 * Recovery stops at the first record that it cannot read, and does not tell damage from the end of the WAL.  After
 * a restart the server does not even know how much it had received.  So the files are searched for anything that
 * was written beyond the replayed position: intact records, or a damaged commit record at the very end.  A last
 * record that has only partly arrived cannot be an acknowledged commit, and does not count as damage. */
#ifndef PGMESH_NODE_PG_WAL_PG_WAL_END_H
#define PGMESH_NODE_PG_WAL_PG_WAL_END_H

#include "node/pg/wal/pg_wal_reader.h"

struct wal_end {
    lsn_t lsn;      /* No commit that this directory acknowledged lies beyond it. */
    lsn_t complete; /* Replay that has reached this position has missed nothing; at most `lsn`. */
    uint32_t timeline;
};

enum wal_search {
    WAL_SEARCH_NEAR,  /* Search only the next pages, because the server has been streaming. */
    WAL_SEARCH_ALL,   /* Search all later segments, because there may be a gap of any size. */
    WAL_SEARCH_WRITER /* Search all, but allow for a crashed primary's unfinished last records. */
};

/* Finds the end of the WAL.  `replayed` is a record boundary up to which the WAL is known to be good.  `received`
 * is a position up to which it is known to have been written, or 0.  Returns false if a file could not be read. */
bool wal_end_find(struct wal_reader *r, lsn_t replayed, lsn_t received, enum wal_search search,
                  struct wal_end *out);
/* Returns the start of the last intact record that ends at or before `limit`, or 0 if there is none.  `near` is a
 * position that the WAL is known to reach. */
lsn_t wal_end_find_last_record(struct wal_reader *r, lsn_t near, lsn_t limit);
/* Returns the start of the WAL's tail, by which two servers are compared: the record at `last`, and a few before it.
 * Only intact records are included, because damage must not be mistaken for a different history. */
lsn_t wal_end_find_tail(struct wal_reader *r, lsn_t last);
/* Returns a digest of the position, timeline and contents of the tail that ends at `end`.  Returns 0 if no intact
 * record ends there, or if that record is too long to be found quickly. */
uint64_t wal_end_digest_tail(struct wal_reader *r, lsn_t end);
/* Tells whether replay up to `replayed` has covered all complete records before `lsn`.  That is also the case if
 * only the beginning of a single record lies between the two. */
bool wal_end_is_reached(struct wal_reader *r, lsn_t replayed, lsn_t lsn);

#endif
