/* pg_commit_wait.h: do commits of a primary wait for a standby that does not confirm them?
 *
 * Every synchronous commit waits for a moment, so one look tells nothing.  The same transaction found waiting for longer than
 * standby_timeout does: with remote_apply a standby that streams can hold all of them up. */
#ifndef PGMESH_NODE_PG_HEALTH_PG_COMMIT_WAIT_H
#define PGMESH_NODE_PG_HEALTH_PG_COMMIT_WAIT_H

#include <stdbool.h>

#include "policy/instant.h"

/* One row: who has been waiting for longest, NULL when nobody waits.  The mesh's own sessions do not count. */
#define PG_COMMITS_SQL \
    "SELECT pid || '/' || backend_xid AS oldest FROM (SELECT 1) one LEFT JOIN pg_stat_get_activity(NULL)" \
    " ON wait_event = 'SyncRep' AND backend_xid IS NOT NULL AND pg_get_userbyid(usesysid) NOT LIKE 'pgmesh%'" \
    " ORDER BY query_start, pid LIMIT 1"

struct pg_commits {
    char oldest[32]; /* as last seen; "": nobody waited */
    instant since;   /* when that one was first seen */
};
/* Takes what the question answered ("" for NULL); true: commits have waited for more than limit_ms. */
bool pg_commit_wait_is_long(struct pg_commits *c, const char *oldest, instant now, int64_t limit_ms);

#endif
