/* pg_access.h: keeps the access of pgmesh's roles in step with the roster and with pg.pass, while the server runs.
 *
 * Only the worker thread calls these functions. */
#ifndef PGMESH_NODE_PG_BOOTSTRAP_PG_ACCESS_H
#define PGMESH_NODE_PG_BOOTSTRAP_PG_ACCESS_H

#include <stdbool.h>

struct hand;

/* Tells whether a member was revoked so recently that its rules or sessions may be left. */
bool pg_access_is_revoking(void);
/* Makes pg_hba admit exactly the present members, and ends the sessions of revoked ones.  This is cheap if nothing has changed. */
void pg_access_follow_roster(struct hand *h);
/* If pg.pass has changed, gives it to the WAL receiver, and has a primary set its passwords. */
void pg_access_follow_passwords(struct hand *h);

#endif
