/* pg_restore_archive.h: the archive of a fetched backup, and where it ends.
 *
 * PostgreSQL takes every failure of restore_command for the end, and without a recovery target it then reports success.  So we
 * run the command ourselves, behind the same wall, and list its repositories if it is pgBackRest.  The archive is surveyed
 * before the replay, because it may still be growing.  These functions set r->why when they fail. */
#ifndef PGMESH_NODE_PG_RESTORE_PG_RESTORE_ARCHIVE_H
#define PGMESH_NODE_PG_RESTORE_PG_RESTORE_ARCHIVE_H

#include "node/pg/archive/pg_listing_take.h"
#include "node/pg/restore/pg_restore_backup.h"

/* Reads the backup's restore_command into r->archive, which the next two functions use.  It may be empty. */
bool pg_restore_archive_open(struct pg_restore_job *r);
/* As pg_archive_get_check().  The reason for any other answer than ARCHIVE_PRESENT is in r->archive.why. */
enum archive_found pg_restore_archive_check(struct pg_restore_job *r, const char *name);
/* Likewise, but sets *text to the contents of a history file, which the caller frees. */
enum archive_found pg_restore_archive_read_history(struct pg_restore_job *r, uint32_t timeline, char **text);

/* Sets up *order to list the repositories of `command`, in which pgBackRest runs its command `word`.  Returns false if the
 * command does not show them.  The order is valid until the next call. */
bool pg_restore_archive_find_repositories(struct pg_restore_job *r, const char *command, const char *word,
                                          struct listing_order *order);

/* Proves that restore_command delivers WAL, and finds the end of the WAL that the archive is known to hold for r->followed. */
bool pg_restore_archive_survey(struct pg_restore_job *r);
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
