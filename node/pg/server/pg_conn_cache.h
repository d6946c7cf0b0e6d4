/* pg_conn_cache.h: the connections to our own PostgreSQL that the worker keeps.
 *
 * A seal and a change of the sync set must not wait for a handshake.  For the worker only: each is a PGconn, opened when
 * it is asked for; NULL when there is none to be had. */
#ifndef PGMESH_NODE_PG_SERVER_PG_CONN_CACHE_H
#define PGMESH_NODE_PG_SERVER_PG_CONN_CACHE_H

struct hand;

void *pg_conn_cache_control(struct hand *h);   /* SQL */
void *pg_conn_cache_walsender(struct hand *h); /* the replication protocol */
/* The server prepares the second one while other things are done. */
void pg_conn_cache_begin_walsender(struct hand *h);
/* Ends the first one when our role lost a right, so that the next is the superuser's; and such a one, to try our role again. */
void pg_conn_cache_check(struct hand *h);
void pg_conn_cache_forget(struct hand *h);

#endif
