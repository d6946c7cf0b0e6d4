/* pg_interlock.h: keeps the interlock (mesh/io/config/interlock.h) set for as long as the data directory is a member's.
 *
 * That is from the first start by pgmesh, or the end of an adoption, until failover is paused permanently.  A failure is
 * logged, and never keeps PostgreSQL from starting. */
#ifndef PGMESH_NODE_PG_SERVER_PG_INTERLOCK_H
#define PGMESH_NODE_PG_SERVER_PG_INTERLOCK_H

struct hand;

/* Sets the interlock now.  The worker calls this before it starts a primary. */
void pg_interlock_set(struct hand *h);
/* Does so after a start or a stop, and every few seconds, because others may replace postgresql.conf. */
void pg_interlock_keep(struct hand *h);

#endif
