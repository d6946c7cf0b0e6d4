/* pg_restore_archive.h: tells a restore_command that fails from the end of the archive.
 *
 * PostgreSQL cannot: it takes every failure for the end, and without a recovery target it then reports success.  So we run
 * the command ourselves, behind the same wall.  The archive is surveyed before the replay, because it may still be
 * growing.  These functions set r->why when they fail. */
#ifndef PGMESH_NODE_PG_RESTORE_PG_RESTORE_ARCHIVE_H
#define PGMESH_NODE_PG_RESTORE_PG_RESTORE_ARCHIVE_H

#include "node/pg/restore/pg_restore_timeline.h"

/* Proves that restore_command delivers WAL, and finds the end of the WAL that the archive is known to hold. */
bool pg_restore_archive_survey(struct pg_restore_job *r, struct pg_restore_target target);
/* Checks that the replay after the survey, which has begun `timeline`, got that far.  `restored` is the last segment that
 * PostgreSQL has fetched, or "". */
bool pg_restore_archive_check_end(struct pg_restore_job *r, uint32_t timeline, const char *restored);

/* After a replay that has run out of WAL, tells whether restore_command is the cause.  `restored` is the last file that
 * PostgreSQL has fetched, or "". */
bool pg_restore_archive_blame_command(struct pg_restore_job *r, const char *restored);

/* Returns the highest number that `has`, or `first` if none above it does.  It asks about few numbers, so it can
 * miss those that follow a gap of more than seven. */
uint64_t pg_restore_archive_search(uint64_t first, bool (*has)(uint64_t segment));

#endif
