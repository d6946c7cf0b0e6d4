/* pg_fork_check.h: checks that a promotion began its timeline no earlier than the required WAL position.
 *
 * A promotion removes the old timeline's later WAL, and with it the evidence of what is missing.  So we save the
 * expected position in the state file hand.promotion beforehand.  If the timeline forked too early, the server keeps
 * reporting the saved position as the end of its WAL in later failovers. */
#ifndef PGMESH_NODE_PG_FAILOVER_PG_FORK_CHECK_H
#define PGMESH_NODE_PG_FAILOVER_PG_FORK_CHECK_H

#include "policy/base.h"

struct hand;

struct pg_shortfall {
    uint32_t opened, parent; /* the new timeline, and the one that it leaves */
    lsn_t required;          /* The new timeline must not begin before this position. */
    lsn_t end;               /* where the parent's WAL ends in this directory */
    lsn_t fork;              /* where the new timeline really began */
};

/* Saves the positions that the coming promotion must reach.  Returns false if the state file cannot be written. */
bool pg_fork_check_expect(struct hand *h, const struct pg_shortfall *expected);
/* Returns true, and fills *out, if the saved promotion began its timeline before the required position. */
bool pg_fork_check_find(struct hand *h, struct pg_shortfall *out);
/* Checks a primary that runs on `timeline`.  If that timeline forked too early, kills the server, reports the goal as
 * failed and returns false. */
bool pg_fork_check_primary(struct hand *h, uint32_t timeline);

#endif
