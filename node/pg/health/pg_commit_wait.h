/* pg_commit_wait.h: do commits of a primary wait for a standby that does not confirm them?
 *
 * Every synchronous commit waits for a moment, so one look tells nothing.  The same transaction found waiting for longer than
 * standby_timeout does: with remote_apply a standby that streams can hold all of them up. */
#ifndef PGMESH_NODE_PG_HEALTH_PG_COMMIT_WAIT_H
#define PGMESH_NODE_PG_HEALTH_PG_COMMIT_WAIT_H

#include <stdbool.h>

#include "policy/base.h"
#include "policy/instant.h"

/* One row: who has been waiting for longest, NULL when nobody waits.  The mesh's own sessions do not count.  A procedure commits
 * several times in one statement, and COMMIT PREPARED has no transaction id.  The view pg_stat_activity would lock pg_authid. */
#define PG_COMMITS_SQL \
    "SELECT pid || concat('/', backend_xid, '/', extract(epoch FROM query_start)) AS oldest" \
    " FROM (SELECT 1) one LEFT JOIN pg_stat_get_activity(NULL) ON wait_event = 'SyncRep'" \
    " AND pg_get_userbyid(usesysid) NOT LIKE 'pgmesh%'" \
    " ORDER BY query_start, pid LIMIT 1"

struct pg_commits {
    char oldest[64];    /* as last seen; "": nobody waited */
    instant seen;       /* when that was */
    uint32_t waited_ms; /* for how long that one has been watched waiting */
    lsn_t lsn;          /* its commit record ends no later */
};
/* Takes what the question answered ("" for NULL), and how far the primary had flushed. */
void pg_commit_wait_note(struct pg_commits *c, const char *oldest, lsn_t flushed, instant now);
/* Is the wait about to exceed twice that timeout, or has it just done so?  The core should then hear of every look. */
bool pg_commit_wait_nears_limit(const struct pg_commits *c, uint32_t standby_timeout_ms);

#endif
