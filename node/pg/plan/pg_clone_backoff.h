/* pg_clone_backoff.h: decides when a failed clone is tried again.
 *
 * If a check fails before any data is copied, we try again within a minute, or within seconds if no server answered.
 * A failed clone from a standby, or by the operator's clone command, may have moved a terabyte, so the pause before
 * each retry grows to ten minutes.  A clone of the primary costs the primary a checkpoint and a WAL segment.
 * It is retried once without delay if only the connection broke, and otherwise after ten minutes.
 *
 * While any clone fails, an idle primary is cloned at most once in ten minutes by all standbys together.
 * Each reports when its clone began, and the core assigns the turns (mesh/core/primary/clone_turn.h).  A new
 * term, or an operator's command to clone, resets all waits. */
#ifndef PGMESH_NODE_PG_PLAN_PG_CLONE_BACKOFF_H
#define PGMESH_NODE_PG_PLAN_PG_CLONE_BACKOFF_H

#include <stdint.h>

#include "policy/instant.h"

enum { PG_PATIENCE_REACH_S = 5, PG_PATIENCE_LOOK_S = 60, PG_PATIENCE_COPY_S = 600 };

enum pg_failure {
    PG_FAILED_REACH, /* no server answered, and one may return at any moment */
    PG_FAILED_LOOK,  /* a check failed before the clone began */
    PG_FAILED_ASIDE, /* a clone from a standby, or by copy_command, failed */
    PG_FAILED_COPY,
    PG_FAILED_LINK, /* the connection broke during a clone of the primary */
};

struct pg_patience { /* all zeros if nothing has failed */
    uint64_t term;
    uint32_t orders; /* how many clones operators have requested so far */
    bool ordered;    /* an operator has requested the next clone, so it does not wait */
    /* Consecutive failures of pre-clone checks, of clones from other sources, and of clones of the primary. */
    int looks, asides, copies;
    bool link_broke; /* the only failed clone so far lost its connection */
    instant not_before;
    instant paid; /* when the last clone of the primary began or failed, or "never" */
    char cause[200];
};

/* Returns `first` doubled so many times, but not more than `most`.  Other retries use this too. */
int pg_backoff_double(int first, int times, int most);
/* Tells from the output of pg_basebackup or pg_rewind why it failed. */
enum pg_failure pg_clone_backoff_classify(const char *output);
void pg_clone_backoff_failed(struct pg_patience *p, uint64_t term, instant now, enum pg_failure what,
                             const char *cause);
void pg_clone_backoff_done(struct pg_patience *p);
/* Records `orders`, the number of clones that operators have requested.  A new request cancels all backoff. */
void pg_clone_backoff_order(struct pg_patience *p, uint32_t orders);
/* Records that a clone of the primary begins.  `turn` is as in pg_clone_backoff_may(). */
void pg_clone_backoff_begin(struct pg_patience *p, uint64_t term, instant now, instant turn);

/* Returns when the last clone of the primary began or failed in this term.  Returns "never" if that clone
 * need not delay the clones of other members. */
instant pg_clone_backoff_paid(const struct pg_patience *p, uint64_t term);

/* Returns the seconds left in the pause after a failed clone or a failed pre-clone check, or 0 if there is no pause.
 * After the pause, pg_clone_backoff_may() still decides whether the primary may be cloned. */
int pg_clone_backoff_wait(const struct pg_patience *p, uint64_t term, instant now);
/* Tells whether a clone of the primary has failed in a way that delays the next one by ten minutes. */
bool pg_clone_backoff_is_long(const struct pg_patience *p, uint64_t term);
/* Tells whether a clone of the primary may begin.  `idle` says whether the primary was found idle.  `turn` is the
 * earliest time at which the core allows this member's clone, or "never" if no member's clone is failing. */
bool pg_clone_backoff_may(const struct pg_patience *p, uint64_t term, instant now, bool idle, instant turn);

#endif
