/* pg_conn_cache.h: keeps connections to the local PostgreSQL open, so that a failover or a change of the synchronous
 * standbys does not have to wait for a login.
 *
 * The first two functions open their connection if necessary, and return the PGconn, or NULL on failure.  Only the
 * worker thread may use this module. */
#ifndef PGMESH_NODE_PG_SERVER_PG_CONN_CACHE_H
#define PGMESH_NODE_PG_SERVER_PG_CONN_CACHE_H

struct hand;

void *pg_conn_cache_control(struct hand *h);   /* for SQL */
void *pg_conn_cache_walsender(struct hand *h); /* for replication commands */
/* Begins to open the replication connection, without waiting for it. */
void pg_conn_cache_begin_walsender(struct hand *h);
/* Closes the SQL connection if role pgmesh has lost a privilege, so that the next login falls back to the superuser.  A
 * superuser connection is closed too, so that role pgmesh is tried again. */
void pg_conn_cache_check(struct hand *h);
void pg_conn_cache_forget(struct hand *h);

#endif
