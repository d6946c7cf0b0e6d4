/* pg_host_check.h: checks that this host has the addresses, port and directories that PostgreSQL needs,
 * before a running server is stopped. */
#ifndef PGMESH_NODE_PG_SETTINGS_PG_HOST_CHECK_H
#define PGMESH_NODE_PG_SETTINGS_PG_HOST_CHECK_H

#include "mesh/io/util/problem.h"

struct hand;

/* Runs all the checks.  The port and socket may be in use only by the server on our own data directory. */
bool pg_host_check(struct hand *h, struct problem *err);

/* Tells whether PostgreSQL's user may create files in the directory.  Returns false with errno if not. */
bool pg_host_check_may_write(struct hand *h, const char *folder);

/* Fails if a crashed primary's WAL is on a file system that has failed.  Its last records may then be only in the cache.
 * A standby that replayed them would require them from then on, and could never start once they were gone. */
bool pg_host_check_unflushed_wal(struct hand *h, struct problem *err);

#endif
