/* pg_archive_timeline.h: handles "foreign" timelines, which were never part of this cluster's history.  A test restore
 * of a backup, for example, can leave one in the archive.
 *
 * Standbys must not follow a foreign timeline (pg_restore_filter.h).  A promotion must not reuse its number
 * either, or the archive would mix the WAL of two histories under the same file names. */
#ifndef PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_TIMELINE_H
#define PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_TIMELINE_H

#include <stdint.h>

struct hand;
struct wal_folder;

/* Searches the archive, with restore_command, for timelines later than ours, and raises h->archive_timeline to the
 * newest.  On a primary, also logs a warning about it.  Only the archive thread calls this. */
void pg_archive_timeline_look(struct hand *h, bool primary);
/* Has a placeholder archived for each timeline that the history of `own` skips, if the archive is known to have no
 * history file for it.  Recovery looks for the newest timeline only up to the first missing history file, and would
 * silently end too early.  The same is done for files that we lack and that the former primary listed as `unarchived`.
 * Begins at `from`, and returns the first timeline that could not be settled, or `own`.  Only the archive thread of a
 * primary calls this. */
uint32_t pg_archive_timeline_fill(struct hand *h, const struct wal_folder *wal, uint32_t from, uint32_t own,
                                  const char *unarchived);
/* If PostgreSQL failed to start because pg_wal has the history file of a foreign timeline, renames that file.  The
 * worker thread calls this before it starts a standby again. */
void pg_archive_timeline_set_aside(struct hand *h);
/* Renames the segments in pg_wal whose timeline is later than the cluster's.  pg_rewind keeps the segment in which
 * a manual promotion began, and recovery would read it once the cluster has a timeline of that number.  Returns
 * false if such a segment may remain.  The worker thread calls this after a rewind. */
bool pg_archive_timeline_set_aside_segments(struct hand *h);

#endif
