/* pg_archive_audit.h: notices an archive that lacks WAL although archive_command has succeeded.
 *
 * The command may do nothing at all, and pgBackRest drops WAL beyond archive-push-queue-max.  The next listing would show
 * that, but it may be an hour away, and may fail.  Fetching every segment back would double the traffic, so we ask only for
 * those that can have been in so long a queue.  Other tools are not asked, because they do not tell a missing file from an error or a delay.
 *
 * Only the archive thread calls these functions while the server runs. */
#ifndef PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_AUDIT_H
#define PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_AUDIT_H

#include "policy/base.h"
#include "policy/instant.h"

struct hand;

/* It begins as all zeros whenever our server changes its phase.  Positions are those of the starts of segments. */
struct archive_audit {
    bool discards;          /* archive_command does nothing. */
    bool has_waited;        /* The archive was behind at the last call. */
    lsn_t archived;         /* the first unarchived segment at the last call */
    lsn_t doubt, doubt_end; /* the segments for which we have yet to ask */
    instant failed;
};

/* Call this every few seconds on a primary, with its first unarchived segment.  A loss goes to pg_archive_gap_set_lost(). */
void pg_archive_audit_watch(struct hand *h, struct archive_audit *a, lsn_t archived, uint32_t segment_bytes,
                            bool is_behind);

#endif
