/* pg_sessions.h: SQL that reads a few rows of pg_stat_activity without paying for all of them.
 *
 * The view searches the process array once for each session, whatever the query's conditions are.  Its cost therefore
 * grows with the square of their number, to about 40 ms for 2,000.  It also locks pg_authid. */
#ifndef PGMESH_NODE_PG_SERVER_PG_SESSIONS_H
#define PGMESH_NODE_PG_SERVER_PG_SESSIONS_H

/* A subquery for the processes whose backend number, "id", satisfies the condition. */
#define PG_SESSIONS_WHERE(condition) \
    "(SELECT a.* FROM pg_stat_get_backend_idset() id, pg_stat_get_activity(pg_stat_get_backend_pid(id)) a" \
    " WHERE " condition ")"

/* The processes that have no client, such as the startup process. */
#define PG_SESSIONS_BACKGROUND PG_SESSIONS_WHERE("pg_stat_get_backend_client_port(id) IS NULL")

/* The sessions on a Unix socket. */
#define PG_SESSIONS_LOCAL      PG_SESSIONS_WHERE("pg_stat_get_backend_client_port(id) = -1")

/* The number of sessions that count against max_connections. */
#define PG_SESSIONS_COUNT \
    "(SELECT count(pg_stat_get_backend_client_port(id)) FROM pg_stat_get_backend_idset() id" \
    " WHERE pg_stat_get_backend_pid(id) NOT IN (SELECT pid FROM pg_stat_get_wal_senders()))"

#endif
