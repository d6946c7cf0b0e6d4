/* pg_roles_repair.h: repairs pgmesh's database roles if somebody has altered or dropped them, and logs the
 * changes.
 *
 * The repair needs only the superuser and the local socket.  It commits locally, because the standbys may be
 * unable to connect until it is done. */
#ifndef PGMESH_NODE_PG_BOOTSTRAP_PG_ROLES_REPAIR_H
#define PGMESH_NODE_PG_BOOTSTRAP_PG_ROLES_REPAIR_H

struct hand;

/* The worker of a primary calls this repeatedly.  It repairs the roles once in each term, after a refused login, after
 * a standby has disconnected, and when a role that a failover needs can no longer log in. */
void pg_roles_repair(struct hand *h);
/* The worker of a standby calls this instead.  It reports an outdated pg.pass, which an open stream would hide. */
void pg_roles_watch_standby(struct hand *h);

#endif
