/* pg_archive_audit.h: notices an archive that lacks WAL although archive_command has succeeded.
 *
 * The command may do nothing at all.  pgBackRest drops WAL beyond archive-push-queue-max, and goes on in a repository
 * that has been created anew.  Fetching every segment back would double the traffic, so we ask only for those that
 * can have been in so long a queue.  Other tools are not asked, because they do not tell a missing file from an error or a delay.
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
    bool has_backup;        /* A backup of this timeline has been seen. */
    lsn_t archived;         /* the first unarchived segment at the last call */
    lsn_t doubt, doubt_end; /* the segments for which we have yet to ask */
    lsn_t anchor;           /* the last archived segment when the repository was last listed */
    instant listed, failed;
};

/* Call this every few seconds on a primary, with its first unarchived segment.  A loss goes to pg_archive_gap_set_lost(). */
void pg_archive_audit_watch(struct hand *h, struct archive_audit *a, lsn_t archived, uint32_t segment_bytes,
                            bool is_behind);
/* Tells whether this server was backed up on `timeline`, which may have expired the backups of others. */
bool pg_archive_audit_has_backup(struct hand *h, uint32_t timeline, uint32_t segment_bytes);

#endif
