/* pg_archive_mark.h: the empty marker files in pg_wal, whose names tell other servers about the archive. */
#ifndef PGMESH_NODE_PG_SERVER_PG_ARCHIVE_MARK_H
#define PGMESH_NODE_PG_SERVER_PG_ARCHIVE_MARK_H

#include <stdint.h>

#include "node/pg/server/pg_wal_status.h"

struct hand;

/* Returns a description of our server's pg_wal, including the user that owns its files. */
struct wal_folder pg_archive_wal_folder(const struct hand *h);

/* Logs that the file `name` could not be read or written, as errno says, at most once a minute.  Returns false. */
bool pg_archive_mark_fail(const char *name);
/* Makes `name` the only marker file that begins with `prefix`, or removes them all if it is NULL.  Logs a failure. */
bool pg_archive_mark_replace(struct hand *h, const char *prefix, const char *name);
/* Records how far `timeline` has been archived.  The worker thread calls this after a clean stop of a primary,
 * because as a standby the server will soon remove the archived segments and their status files. */
void pg_archive_mark_write(struct hand *h, uint32_t timeline);

#endif
