/* pg_archive_duplicate.h: files that archive_command refuses because the archive has them already.
 *
 * When a server is lost between the copy of a file and the note of it, its successor archives that file once more.  A command like
 * `test ! -f ARCHIVE/%f && cp %p ARCHIVE/%f`, the example of PostgreSQL's manual, then fails for ever, and all later WAL
 * waits behind.  The former primary knows better once it is back; and restore_command shows what the archive has. */
#ifndef PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_DUPLICATE_H
#define PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_DUPLICATE_H

#include <stdbool.h>
#include <stdint.h>

struct hand;
struct hand_member;
struct wal_folder;

/* What that server, the former primary, notes as archived, as one text for wal_is_done_in(); NULL: it does not answer, or is no
 * standby yet.  To be freed. */
char *pg_archive_done_by(struct hand *h, const struct hand_member *former);

/* For the thread of the archive on a primary whose archive stands still: looks at the file that was refused last.  `former` may be
 * NULL. */
void pg_archive_duplicate_look(struct hand *h, const struct wal_folder *wal,
                               const struct hand_member *former);

/* For the thread of the archive: does that command find the file within the time? */
bool pg_archive_duplicate_fetches(struct hand *h, const char *restore_command, const char *name,
                                  int limit_ms);

/* For the worker, around a rewind: it takes pg_wal over from its source, the notes included, and what this server has archived
 * would be forgotten. */
void pg_archive_duplicate_save(struct hand *h);
void pg_archive_duplicate_restore(struct hand *h);

#endif
