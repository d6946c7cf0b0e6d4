/* pg_archive_late.h: reports for how long the primary's WAL has waited for the archive.
 *
 * An archive that is only streamed leaves no marks in pg_wal.  It is late if nobody reads a slot of the option `slots`. */
#ifndef PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_LATE_H
#define PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_LATE_H

#include "mesh/wire/pg.h"

struct hand;

struct archive_backlog {
    bool is_primary;
    bool has_archiver; /* archive_mode is not "off". */
    bool is_listed;    /* The waiting files could be listed. */
    uint32_t files;
    int64_t wait_s; /* of the oldest of them */
};

/* The archive thread calls this every few seconds. */
void pg_archive_late_watch(struct hand *h, struct archive_backlog backlog);

#endif
