/* pg_restore_segment.h: tells from an archived WAL segment how far a replay must get.  No I/O.
 *
 * PostgreSQL takes a damaged record for the end of the WAL.  The WAL can truly end only before zeros, before the old pages of
 * a recycled file, or with a record that is cut off at the end of a page. */
#ifndef PGMESH_NODE_PG_RESTORE_PG_RESTORE_SEGMENT_H
#define PGMESH_NODE_PG_RESTORE_PG_RESTORE_SEGMENT_H

#include <stddef.h>

#include "policy/base.h"

struct pg_restore_segment {
    uint64_t system_id;
    lsn_t start; /* These two describe the segment that was asked for, */
    uint32_t segment_bytes;
    const uint8_t *bytes; /* and these two the file that was delivered. */
    size_t size;
};

/* Tells whether the file begins with the header of that segment. */
bool pg_restore_segment_is_genuine(const struct pg_restore_segment *s);
/* Returns the position that a replay reaches unless it meets damage.  Returns 0 if no record ends in the file, or if it is
 * no segment of this database system. */
lsn_t pg_restore_segment_find_end(const struct pg_restore_segment *s);

#endif
