/* pg_archive_timeline.h: timelines in the archive that the cluster never had, such as that of a trial restore.
 *
 * No standby follows them (pg_restore_filter.h).  No promotion may take their numbers either, or the archive would mix the WAL of two
 * histories under one name. */
#ifndef PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_TIMELINE_H
#define PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_TIMELINE_H

#include <stdbool.h>

struct hand;

/* Asks restore_command for the history files above our timeline.  For the thread of the archive. */
void pg_archive_timeline_look(struct hand *h, bool primary);
/* Before a standby is started again: if it failed on the history file of such a timeline in pg_wal, renames that file.  For the
 * worker. */
void pg_archive_timeline_set_aside(struct hand *h);
/* After a rewind: renames the segments in pg_wal whose timeline is above the cluster's.  pg_rewind keeps the one in which a promotion
 * by hand began, and replay would read it once the cluster has a timeline of that number.  False if one is left.  For the worker. */
bool pg_archive_timeline_set_aside_segments(struct hand *h);

#endif
