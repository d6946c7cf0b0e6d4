/* pg_commit_wait.h: detects that a primary's commits are stuck waiting for a standby.
 *
 * Every synchronous commit waits briefly, so one sample shows nothing.  The same transaction must be found
 * waiting for longer than standby_timeout.  With remote_apply, even a standby that streams can block all
 * commits. */
#ifndef PGMESH_NODE_PG_PLAN_PG_COMMIT_WAIT_H
#define PGMESH_NODE_PG_PLAN_PG_COMMIT_WAIT_H

#include "policy/base.h"
#include "policy/instant.h"

struct pg_commits {
    char oldest[64];    /* the longest-waiting commit in the last sample, or "" */
    instant seen;       /* the time of that sample */
    uint32_t waited_ms; /* how long that commit has been seen waiting */
    lsn_t lsn;          /* an upper bound for the end of its commit record */
    uint32_t epoch;     /* as last given to pg_commit_wait_excuse() */
};
/* Discounts the time that is no standby's fault; call this before each pg_commit_wait_note().  The wait begins again if
 * `epoch` has changed, because the primary was frozen or paused.  It does not grow while the primary cannot write. */
void pg_commit_wait_excuse(struct pg_commits *c, uint32_t epoch, bool primary_is_silent, instant now);
/* Updates how long the oldest commit has waited.  `oldest` identifies that commit ("" if none waits), and
 * `flushed` is the primary's WAL flush position. */
void pg_commit_wait_note(struct pg_commits *c, const char *oldest, lsn_t flushed, instant now);
/* Tells whether the wait is within half a second of twice standby_timeout, the limit at which the core acts.  The
 * caller should then report every measurement to the core, so that it acts without delay. */
bool pg_commit_wait_nears_limit(const struct pg_commits *c, uint32_t standby_timeout_ms);

/* How long the standbys have flushed nothing, although they lack WAL.  Slow replay does not count, and neither does a
 * standby that is behind but advances. */
struct pg_flush_wait {
    lsn_t standby_lsn;
    uint32_t epoch;
    instant since; /* never: they lacked nothing at the last look */
};
/* Returns the wait in milliseconds.  It begins again if `epoch` has changed. */
uint32_t pg_commit_wait_for_flush(struct pg_flush_wait *w, lsn_t primary_lsn, lsn_t standby_lsn,
                                  uint32_t epoch, instant now);

#endif
