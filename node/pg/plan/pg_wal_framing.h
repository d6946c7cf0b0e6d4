/* pg_wal_framing.h: finds the ends of the records in a stream of WAL.
 *
 * A flush can end inside a record, but recovery never does.  The WAL comes from our own running server, so only the
 * lengths are followed, and no checksum is computed. */
#ifndef PGMESH_NODE_PG_PLAN_PG_WAL_FRAMING_H
#define PGMESH_NODE_PG_PLAN_PG_WAL_FRAMING_H

#include <stddef.h>

#include "policy/base.h"

enum { WAL_FRAMING_HEADER = 24 }; /* the size of a record's header, and of a short page header */

/* The caller sets the first three fields, and zeroes the others. */
struct wal_framing {
    uint32_t page_bytes, segment_bytes;
    lsn_t at;         /* of the next byte; at first the beginning of a page */
    lsn_t record_end; /* of the last complete record, as recovery would report it; 0: none was seen */

    uint64_t left;   /* the bytes that the current record still lacks, with its padding; 0: not known yet */
    uint32_t seen;   /* how much of its header has passed */
    bool is_padding; /* The rest of this segment is unused. */
    uint8_t page_header[WAL_FRAMING_HEADER], record_header[WAL_FRAMING_HEADER];
};

void wal_framing_feed(struct wal_framing *f, const uint8_t *bytes, size_t n);

#endif
