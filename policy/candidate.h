/* candidate.h: describes a server that could take over, and puts two of them in order. */
#ifndef PGMESH_POLICY_CANDIDATE_H
#define PGMESH_POLICY_CANDIDATE_H

#include "policy/durability.h"

/* A fact that is not known, or means nothing on the occasion, is zero. */
struct candidate {
    struct sealed sealed;   /* where its timeline would begin; before it has sealed, what its heartbeat says */
    bool named;             /* An operator or the former primary named it. */
    bool eligible;          /* It is a running standby, and nothing bars its promotion. */
    unsigned defects;       /* known findings that would harm it as a primary */
    uint64_t backlog_bytes; /* WAL received but not replayed */
    bool remote;            /* in another region than the former primary */
    bool same_site;         /* as the former primary */
    uint16_t priority;      /* configured; higher first */
    bool synchronous;       /* Only a switchover asks. */

    bool confirms;       /* It may acknowledge commits. */
    bool is_awaited;     /* An election gives it time to seal. */
    bool is_unreachable; /* Applications could not connect to it. */
    bool is_fit;         /* See member_fitness_is_fit(). */
    bool is_fit_guessed; /* The status reply does not tell. */
    bool loses_too_much; /* Its promotion would exceed max_loss. */
    bool is_streaming;   /* It may have received more WAL than it has reported. */

    /* Only an election knows the rest.  A forecast supposes it. */
    struct sealed end; /* the end of its WAL, readable or not */
    bool is_asked;     /* It is reachable, and has sealed or is asked to. */
    bool has_sealed;
    bool counts;         /* Its seal belongs to this cluster's history. */
    bool is_willing;     /* Its settings and findings allow a promotion. */
    bool is_replaying;   /* It has sealed, and its replay goes on. */
    bool is_stuck;       /* Its replay cannot go on. */
    bool is_ready;       /* It is willing and reachable, and has sealed and replayed. */
    bool is_proven;      /* The seals that are not ahead of it suffice. */
    bool is_target;      /* A switchover has handed over to it, and it can take over. */
    bool awaits_primary; /* See data_loss_awaits_primary(). */
};

/* Which is better: <0 a, >0 b, never 0 for different ids.  `step` (may be NULL) gets the name of the deciding step:
 * "eligible", "wal", "named", "defects", "region", "backlog", "site", "priority", "synchronous", "id". */
int candidate_cmp(const struct candidate *a, const struct candidate *b, const char **step);

#endif
