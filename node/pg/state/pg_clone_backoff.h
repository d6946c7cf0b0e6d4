/* pg_clone_backoff.h: when is a copy that failed tried again?
 *
 * A look at what it lacked costs nobody anything, so it comes soon, and within a minute at the latest; within seconds while nobody
 * answers.  A copy of a standby, or by the operator's command, may have moved a terabyte: pauses grow to ten minutes.  One of the primary
 * that had begun has cost it a checkpoint and a segment of WAL.  If only its link broke it is tried once more at once; else after ten
 * minutes.  A primary with nothing to do pays at most once in that time for all standbys that cannot be copied together: each tells the
 * others when its copy began, and the core says whose turn it is (mesh/core/primary/clone_turn.h).  That holds for the first copy of a standby, too, if
 * another one's fails; while none does, nobody waits.  What would make it fail as well, files that the primary cannot read, is
 * looked at before (pg_clone_check.h).
 * Another term is another primary, and everything begins anew; so it does when an operator orders a copy. */
#ifndef PGMESH_NODE_PG_STATE_PG_CLONE_BACKOFF_H
#define PGMESH_NODE_PG_STATE_PG_CLONE_BACKOFF_H

#include <stdbool.h>
#include <stdint.h>

#include "policy/instant.h"

enum { PG_PATIENCE_REACH_S = 5, PG_PATIENCE_LOOK_S = 60, PG_PATIENCE_COPY_S = 600 };

enum pg_failure {
    PG_FAILED_REACH, /* nobody answered: it may be back at any moment */
    PG_FAILED_LOOK,  /* before anything was asked for */
    PG_FAILED_ASIDE, /* the copy had begun, and the primary had no part in it */
    PG_FAILED_COPY,
    PG_FAILED_LINK, /* the copy had begun, and its connection broke */
};

struct pg_patience { /* all zero: nothing has failed */
    uint64_t term;
    uint32_t orders; /* of operators, as the last goal counted them */
    bool ordered;    /* the next copy is: it waits for nothing */
    int looks, asides,
        copies;      /* failures in a row: before anything was asked for; without the primary; with it */
    bool link_broke; /* the only copy */
    instant not_before;
    instant paid; /* when the last copy of the primary began or failed; never: nobody need know */
    char cause[200];
};

void pg_clone_backoff_failed(struct pg_patience *p, uint64_t term, instant now, enum pg_failure what,
                             const char *cause);
void pg_clone_backoff_done(struct pg_patience *p);
/* The goal says how many copies operators have ordered: one more ends all waiting. */
void pg_clone_backoff_order(struct pg_patience *p, uint32_t orders);
/* A copy of the primary begins.  `turn`: as in pg_clone_backoff_may(). */
void pg_clone_backoff_begin(struct pg_patience *p, uint64_t term, instant now, instant turn);

/* When that was, in that term; never: others need not know. */
instant pg_clone_backoff_paid(const struct pg_patience *p, uint64_t term);

/* How many seconds until the next look; 0: now. */
int pg_clone_backoff_wait(const struct pg_patience *p, uint64_t term, instant now);
/* The look has shown whether the primary is idle.  May a copy of it begin?  `turn`: when the core lets us; never: no copy fails. */
bool pg_clone_backoff_may(const struct pg_patience *p, uint64_t term, instant now, bool idle, instant turn);

#endif
