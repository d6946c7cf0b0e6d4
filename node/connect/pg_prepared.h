/* pg_prepared.h: runs a periodic query as a prepared statement, because planning a query on the catalogs takes far longer
 * than executing it. */
#ifndef PGMESH_NODE_CONNECT_PG_PREPARED_H
#define PGMESH_NODE_CONNECT_PG_PREPARED_H

#include "node/connect/pg_link.h"

/* Works like pg_link_query(), but prepares the query on its first use in a session.  `sql` must be a constant with a single
 * statement, because it is recognized by its address.  After a timeout, the session must be closed. */
PGresult *pg_prepared_query(PGconn *c, const char *sql, struct pg_link_wait wait);

#endif
