/* pg_sandbox.h: names the folder that archive_command cannot write to because the service's sandbox keeps it read-only.
 *
 * Such a command says "Read-only file system" in PostgreSQL's log, in whatever language, and nobody thinks of the unit. */
#ifndef PGMESH_NODE_PG_ARCHIVE_PG_SANDBOX_H
#define PGMESH_NODE_PG_ARCHIVE_PG_SANDBOX_H

#include <stdbool.h>

#include "mesh/io/util/file.h"

struct hand;

/* For the archive's thread, while WAL waits: tells each folder once. */
void pg_sandbox_watch(struct hand *h);

/* The folder of the last path in quotes that is read-only, or the highest one above it with the same owner; false: there is none. */
bool pg_sandbox_find(const char *log, bool (*is_read_only)(const char *folder),
                     char folder[static FILE_PATH_SIZE]);

#endif
