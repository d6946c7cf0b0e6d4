/* fitness.h: the one function that says what a database server could do for the cluster.
 *
 * The primary asks it before it gives up, drops a synchronous standby or switches over, and the status asks it for its
 * forecast.  Each answer stands alone, so that a finding disqualifies a server only for what it prevents.  The answers are
 * predictions from heartbeats.  No proof of safety depends on them. */
#ifndef PGMESH_POLICY_FITNESS_H
#define PGMESH_POLICY_FITNESS_H

#include "policy/record.h"

/* A failover waits for several writes in a row, so a disk that takes longer for one is of no use to it. */
enum { FITNESS_STALLED_MS = 3000 };
/* A switchover to a standby that lacks more is refused, because a clean stop would wait for it, and so would every client. */
enum { FITNESS_FAR_BYTES = 16 << 20 };

struct fitness_member {
    member_id id;
    const char *site;
    bool votes;        /* It has its vote file. */
    bool confirms;     /* It is a database server that runs, and may acknowledge commits. */
    bool is_eligible;  /* Nothing bars its promotion. */
    bool keeps_log;    /* It is a witness whose log is usable. */
    bool is_spare;     /* It is a witness to whose log a successor could turn. */
    bool reaches_log;  /* It has all that the listed witness has acknowledged, or could copy the rest. */
    dir_id sealed_dir; /* the directory or log that it would seal; 0: none */
    lsn_t lsn;         /* 0: not known */
    uint64_t findings; /* enum preflight */
    uint32_t disk_ms;  /* how long its state, data or WAL disk needs for a write */
    bool was_stalled;  /* That time has exceeded FITNESS_STALLED_MS of late. */
};

struct fitness_facts {
    const struct record *record; /* Only its primary, voters, durability and sync sets are read. */
    unsigned sync_standbys;
    bool needs_two_sites;
    bool has_backup;        /* A backup could replay the witness log of a new primary. */
    int64_t max_loss_bytes; /* -1: any amount */
    lsn_t written;          /* the end of the primary's WAL; 0: not known */
    int n;
    struct fitness_member members[MEMBERS_MAX];
};

enum fitness_disks { FITNESS_SOUND, FITNESS_UNTESTED, FITNESS_SICK };

struct fitness {
    enum fitness_disks disks;
    bool can_acknowledge; /* It may acknowledge commits, and could be sealed afterward. */
    bool is_reachable;    /* Applications could connect to it as the primary. */

    /* If the primary were lost: */
    bool has_quorum;    /* Enough voters could store a vote. */
    bool has_commits;   /* Those who could be sealed hold every commit between them. */
    bool has_seals;     /* Enough seals would prove that it, or another eligible server, has every commit. */
    int64_t lag_bytes;  /* the WAL that it lacks; -1: not known */
    int64_t loss_bytes; /* how much of that may have been acknowledged; -1: not known */
    bool is_caught_up;  /* It lacks so little that a clean stop would hardly wait for it. */
    bool exceeds_max_loss;
    bool can_take_over;

    /* If it were the primary: */
    unsigned copies, sites; /* how many standbys, and how many sites, each commit would be sure to reach */
    unsigned listed;        /* how many of those that could acknowledge are synchronous standbys already */
    bool has_standbys;      /* The copies are as many as the durability needs, and at least sync_standbys. */
    bool has_log;           /* A witness would stand in for them. */
    bool can_commit;
};

/* Assesses f->members[server], if only the members in the mask `among` take part. */
struct fitness fitness_assess(const struct fitness_facts *f, int server, uint32_t among);

/* The findings of a server to which applications could not connect. */
#define FITNESS_UNREACHABLE (PREFLIGHT_UNREACHABLE | PREFLIGHT_NO_VIRTUAL_ADDRESS)

#endif
