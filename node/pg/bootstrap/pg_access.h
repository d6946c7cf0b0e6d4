/* pg_access.h: keeps pgmesh's roles intact, and their access in step with the roster and pg.pass, while the server runs.
 *
 * Only the worker thread calls these functions. */
#ifndef PGMESH_NODE_PG_BOOTSTRAP_PG_ACCESS_H
#define PGMESH_NODE_PG_BOOTSTRAP_PG_ACCESS_H

struct hand;

/* Tells whether a member was revoked so recently that its rules or sessions may be left. */
bool pg_access_is_revoking(void);
/* Makes pg_hba admit exactly the present members, and ends the sessions of revoked ones.  This is cheap if nothing has changed. */
void pg_access_follow_roster(struct hand *h);
/* If pg.pass has changed, gives it to the WAL receiver, and has a primary set its passwords. */
void pg_access_follow_passwords(struct hand *h);

/* The worker of a primary calls this repeatedly.  It repairs the roles once in each term, after a refused login, after
 * a standby has disconnected, and when a role that a failover needs can no longer log in.  The repair needs only the
 * superuser and the local socket.  It commits locally, because the standbys may be unable to connect until it is done. */
void pg_access_repair_roles(struct hand *h);
/* The worker of a standby calls this instead.  It reports an outdated pg.pass, which an open stream would hide. */
void pg_access_watch_standby(struct hand *h);

#endif
