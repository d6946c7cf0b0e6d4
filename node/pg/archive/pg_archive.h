/* pg_archive.h: keeps the WAL archive complete across failovers and switchovers.
 *
 * A standby marks the WAL that it receives as archived (NAME.done in pg_wal/archive_status), on the assumption
 * that its primary archives it.  But a primary that fails or stops may have archived less than it has sent, and
 * then nobody archives the rest.  Also, the last segment of a base backup has no status file, so a new primary
 * archives it a second time, which many archive commands refuse forever.  This module corrects the status files,
 * as pg_archive_rule.h decides:
 *
 * - A standby asks the primary which files are still unarchived, whenever a segment has been completed since the
 *   last answer, and marks the older files as done.  While the primary's archiver is stuck or far behind, the
 *   standby retains the WAL with a slot, and fetches what predates its own base backup (pg_archive_gap.h).
 * - Before a promotion, the standby removes the status of the files that the primary had not archived at its last
 *   answer.  These files are "in doubt".
 * - The new primary asks the former one about the files in doubt, as soon as that server runs as a standby.  It
 *   marks those that were archived as done, and archives the rest.  Without an answer within DOUBT_MS, it archives
 *   them all.
 *
 * So no segment is skipped.  A segment is archived twice if the former primary archived it after its last answer
 * and does not return soon.  archive_command must therefore accept the same file twice, as PostgreSQL's manual
 * asks.
 *
 * None of this applies with archive_mode "off", or with "always", where each server archives for itself. */
#ifndef PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_H
#define PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_H

#include "node/pg/archive/pg_archive_doubt.h"
#include "node/pg/archive/pg_archive_keep.h"

/* The main function of the archive thread, whose argument is the struct hand.  This work has its own thread so that an
 * archive or a former primary that hangs cannot delay a failover. */
void *pg_archive_thread(void *hand);

#endif
