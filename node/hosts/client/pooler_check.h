/* pooler_check.h: pgmesh-hosts --check-pgbouncer.  "pgmesh doctor" runs it, because that program has no libpq. */
#ifndef PGMESH_NODE_HOSTS_CLIENT_POOLER_CHECK_H
#define PGMESH_NODE_HOSTS_CLIENT_POOLER_CHECK_H

#include "mesh/io/util/problem.h"

/* Prints a warning for each harmful setting of the running PgBouncer that this host.conf or node.conf names.
 * Fails if that PgBouncer cannot be asked, or does not lead to the local port although it should. */
bool pooler_check_run(const char *config_file, struct problem *err);

#endif
