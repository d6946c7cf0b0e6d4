/* succession.h: the one function that says who takes over, for whom to wait, and why.  README.md states its rules.
 *
 * The core describes the members from its state, and a client from a status reply.  No proof of safety depends on the
 * answer, because the seals must justify it afterward. */
#ifndef PGMESH_POLICY_SUCCESSION_H
#define PGMESH_POLICY_SUCCESSION_H

#include "policy/candidate.h"

enum occasion { OCCASION_ELECTION, OCCASION_FORECAST, OCCASION_SWITCHOVER };

/* A smaller backlog is replayed in well under a second, so a forecast ignores it. */
enum { SUCCESSION_BACKLOG_BYTES = 32 << 20 };

struct succession {
    enum occasion occasion;
    const struct record *record; /* Only its primary, durability and sync sets are read. */
    bool is_recovery; /* The record comes from a quorum recovery, and may be older than the last commits. */
    bool is_mode_changing;         /* A change of the durability is undecided. */
    bool is_ordered, accepts_loss; /* by an operator */
    uint32_t seal_wait_ms;
    int64_t gone_ms;     /* since a quorum has agreed that the primary is gone; -1: it does not */
    int64_t sufficed_ms; /* since the seals have sufficed */
    int n;
    struct candidate of[MEMBERS_MAX];
};

enum succession_wait { WAIT_NONE, WAIT_PRIMARY, WAIT_FAVORITE, WAIT_WAL, WAIT_SEAL };

/* Members are positions in `of`, or bits for them. */
struct choice {
    int who;         /* -1: nobody */
    bool needs_loss; /* It may take over only if an operator accepts a loss. */
    uint32_t
        rivals; /* In a forecast, these win instead if WAL in flight or the order of the seals favors them. */
    enum succession_wait wait;
    member_id awaited;
    int64_t wait_ms;              /* how much longer at most */
    const char *why[MEMBERS_MAX]; /* why not that one: a step of candidate_cmp(), or "confirms" */
};

struct choice succession_choose(const struct succession *s);
/* Tells whether an election should wait for that server's seal.  `is_near` stands for "durability near". */
bool succession_awaits(const struct record *r, bool is_near, const struct candidate *k);
/* Returns how many turns that member lets pass before it starts an election. */
int succession_rank(const struct succession *s, int member);
/* Returns the best seal, whether or not its server may be promoted, or -1. */
int succession_find_furthest(const struct succession *s);

#endif
