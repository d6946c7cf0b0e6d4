/* pg_sandbox.h: names the directory that archive_command cannot write to because the service's sandbox makes
 * it read-only.
 *
 * PostgreSQL's log then says only "Read-only file system", which does not point the operator to the systemd
 * unit. */
#ifndef PGMESH_NODE_PG_ARCHIVE_PG_SANDBOX_H
#define PGMESH_NODE_PG_ARCHIVE_PG_SANDBOX_H

#include "mesh/io/util/file.h"

struct hand;

/* Searches PostgreSQL's log for a directory that the sandbox makes read-only, and reports each one once.  The
 * archive thread calls this while WAL is waiting to be archived. */
void pg_sandbox_watch(struct hand *h);

/* Finds the last quoted path in `log` that lies in a read-only directory.  Sets `folder` to the topmost read-only
 * directory above that path with the same owner as the nearest one.  Returns false if there is no such path. */
bool pg_sandbox_find(const char *log, bool (*is_read_only)(const char *folder),
                     char folder[static FILE_PATH_SIZE]);

#endif
