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

#endif
