/* pg.h: the border between what decides and the hand on PostgreSQL: goals go out, samples come back.
 *
 * A primary that dies after its goal (INIT, PRIMARY, PROMOTE) was reached stays down until another goal, with another
 * seq, comes: whether to start it again or to give the term up is decided, not assumed.  A standby that dies is started
 * again by the hand.
 *
 * The core states a goal; the hand (node/) works towards it from whatever state it finds, in the order that
 * docs/protocol.md asks for, and reports by sampling.  A new goal replaces the old one: what was under way is
 * abandoned safely.  The simulator's model of PostgreSQL serves the same border. */
#ifndef PGMESH_MESH_WIRE_PG_H
#define PGMESH_MESH_WIRE_PG_H

#include "mesh/wire/commit_library.h"
#include "mesh/wire/connect_test.h"
#include "policy/finding.h"
#include "mesh/wire/log_news.h"
#include "mesh/wire/parameter_result.h"
#include "policy/instant.h"
#include "policy/record.h"

/* What PostgreSQL is doing.
 *   ABSENT    no data directory, or an empty one
 *   DOWN      a data directory, no process of it left (every one reaped)
 *   STARTING  postmaster runs, answers nobody yet
 *   RECOVERY  a standby: replays, may stream
 *   PROMOTING asked to promote, not writable yet
 *   PRIMARY   writable
 *   STOPPING  asked to stop, or being killed; processes remain
 *   BUSY      initdb, base backup, rewind: no server
 *   BROKEN    the hand gave up on the goal (detail says why); no server */
enum pg_phase {
    PG_NONE,
    PG_ABSENT,
    PG_DOWN,
    PG_STARTING,
    PG_RECOVERY,
    PG_PROMOTING,
    PG_PRIMARY,
    PG_STOPPING,
    PG_BUSY,
    PG_BROKEN
};
const char *pg_phase_name(enum pg_phase p);

/* What a database says of its PostgreSQL in every heartbeat. */
struct pg_report {
    enum pg_phase phase;
    bool ready;     /* a primary that applications may use */
    bool streaming; /* a standby whose receiver is connected */
    member_id upstream;
    uint32_t timeline;     /* of its last WAL */
    uint32_t timeline_max; /* highest id of which a .history file is seen */
    uint64_t wal_term;     /* term of its last WAL, by the record's history */
    lsn_t lsn;             /* primary: flushed; standby: max(received, replayed) */
    lsn_t replay_lsn;
    uint64_t system_id;
    dir_id dir;
    uint64_t preflight; /* enum preflight */
    uint32_t lag_ms; /* standby: the age of the oldest WAL that it has not replayed (policy/replay_lag.h) */
    uint16_t priority;
};

/* How far a sealed standby has replayed its WAL.  Only one that is done may be promoted without a loss. */
enum pg_replay { PG_REPLAY_DONE, PG_REPLAY_RUNS, PG_REPLAY_STUCK };

enum pg_goal_kind {
    GOAL_NONE, /* no PostgreSQL here (witness, observer) */
    GOAL_KEEP, /* leave alone whatever runs or does not (just started, nothing known) */
    GOAL_DOWN, /* kill every process (fence), stay down */
    GOAL_INIT, /* no data: initdb, or adopt the directory found there if so configured; then as PRIMARY */
    GOAL_PRIMARY, /* be the primary of `term` without a promotion: leave it running, or start it without standby.signal
                      (crash recovery keeps the timeline); refuses if pg_control's timeline is not `timeline` */
    GOAL_PROMOTE, /* become the primary of `term` on exactly `timeline`, from a standby, running or stopped */
    GOAL_FOLLOW,  /* standby of `upstream` */
    GOAL_REWIND,  /* put diverged WAL aside, pg_rewind from `upstream`, then as FOLLOW under `dir` */
    GOAL_CLONE,   /* base backup from `upstream` (the old directory put aside), then as FOLLOW under `dir` */
    GOAL_SEAL, /* standby that receives nothing: kill a primary first; start a stopped one with standby.signal and
                      without upstream; cut a receiver; replay all that is there, unless `delayed`;
                      then `sealed` in the sample */
    GOAL_SHUTDOWN, /* CHECKPOINT, then a clean stop, after which `upstream`, the successor, has all WAL (planned switchover); of a
                      member that ends MEMBER_NONE: whichever standby */
    GOAL_UPGRADE, /* a clean stop, then data of `system_id` on `timeline` are made ready beside the present ones, which stay as they are */
};
const char *pg_goal_name(enum pg_goal_kind k);

/* The timelines of the record's history: the cluster's own, as far back as it remembers. */
struct pg_lineage {
    uint8_t n;
    uint32_t timelines[HISTORY_MAX];
    lsn_t forks[HISTORY_MAX]; /* where each of them begins; 0: not known */
};

/* Why a gap in the archive is still open.  The numbers are sent in heartbeats, and a higher one is reported first. */
enum gap_cause { GAP_UNEXPLAINED, GAP_NOT_FOUND, GAP_UNASKED, GAP_NO_ROOM };

/* A server that follows a foreign primary, before its cluster has data of its own.  The numbers are sent in heartbeats. */
enum follow_state {
    FOLLOW_NONE,
    FOLLOW_COPYING,
    FOLLOW_WAITING, /* It does not follow at the moment; the sample's detail says why. */
    FOLLOW_STREAMING,
    FOLLOW_ARCHIVE,
    FOLLOW_UNPROVEN, /* The source does not answer as a primary, and may have WAL that is missing here. */
    FOLLOW_COMPLETE, /* The source has shut down, and all its WAL is replayed. */
    FOLLOW_JOINING   /* After the cutover, it is on its way to the cluster's timeline. */
};
const char *follow_state_name(unsigned state);
/* Tells whether a server answers queries and applies its settings.  While it follows a source, its phase is PG_BUSY. */
bool pg_applies_settings(enum pg_phase phase, unsigned follow_state);
enum follow_flag { FOLLOW_PATRONI = 1 << 0, FOLLOW_BARRED = 1 << 1 /* The detail says what prevents a cutover. */ };

struct pg_following {
    uint8_t state, flags;
    bool cut_over, proven; /* This agent has promoted the server; with proof that nothing is missing. */
    uint64_t lag_bytes;
    char source[TEXT_SIZE];
    uint32_t refused; /* the last pg_goal.cutover that was refused */
    char refusal[2 * TEXT_SIZE];
};

/* Before a major upgrade, the primary asks the standbys for a dry run with the new programs.  A request is a serial
 * number times VERSION_TRIAL_MAJORS, plus the major version. */
enum { VERSION_TRIAL_NONE = 1, VERSION_TRIAL_MAJORS = 100 };
struct version_trial {
    uint32_t asked;    /* the primary's request, or 0 */
    uint32_t answered; /* the last request that was carried out; 0 if the member's version makes no trials */
    char error[2 * TEXT_SIZE]; /* empty if the server would start */
    bool cannot_keep; /* A clone could not be made beside the old data. */
};

struct pg_goal {
    uint64_t seq; /* rises with every goal of this start; samples repeat it */
    enum pg_goal_kind kind;
    uint64_t term;
    uint32_t timeline;
    uint64_t system_id; /* of the data that are wanted: what UPGRADE has made ready takes its place once others want it; 0: not known */
    dir_id dir; /* of our data directory, once the goal is reached; part of application_name */
    member_id upstream;
    member_id feeder; /* FOLLOW: the standby through which the WAL of `upstream` comes; MEMBER_NONE: it comes directly */
    instant
        not_after; /* PRIMARY, PROMOTE, INIT: the hand reads the clock and the guard's deadline at the point of use
                            and declines when late */
    struct sync_set
        sync; /* PRIMARY, PROMOTE, INIT: synchronous_standby_names before anything is writable; n = 0 with
                             k = 1: a name that nobody has, so every commit waits (strict) */
    struct sync_set recorded; /* likewise: the set of the record that `sync` stands for */
    lsn_t reported;   /* of the record's primary: the most WAL of this term that a standby has reported; 0: none */
    bool replaceable; /* likewise: a takeover could do without this directory */
    bool defer;       /* FOLLOW: a standby that is not streaming does not begin to */
    bool same_wal;    /* FOLLOW: the seals have shown that this directory has the same WAL as `upstream` */
    bool gently;      /* DOWN: the server is frozen and nobody can have taken over, so shut it down cleanly if that is safe */
    bool distrust;    /* the core has found that this directory's WAL is not the cluster's */
    bool checkpoint; /* PRIMARY: reached only after a CHECKPOINT, so that a stop that follows is quick */
    member_id successor; /* who takes over after that: what else it needs is waited for, too */
    bool back;       /* UPGRADE: to the data of before one */
    bool replaced;   /* CLONE: our data are the cluster's own of before an upgrade */
    bool delayed;    /* a standby's: replay stays behind by the configured delay, for nobody waits for it */
    uint32_t copy_orders; /* CLONE: how many copies operators have ordered in this start; with one more nothing is waited for */
    uint32_t reinit_order; /* A standby's: the number of an order to re-clone that is not carried out yet, or 0. */
    instant copy_turn;    /* CLONE: an idle primary is copied no sooner; never: at once */
    member_id remote[DATABASES_MAX]; /* CLONE: the databases in other regions, which are copied last */
    lsn_t certified;      /* PROMOTE, and SEAL of the same directory: where the record has `timeline` begin */
    lsn_t archived;       /* PROMOTE: how far the archive reaches, as a primary has told the witness; 0: not known */
    uint32_t archived_timeline;
    member_id fetch_from; /* SEAL: another sealed standby or a witness, whose WAL is copied up to fetch_to */
    lsn_t fetch_to;
    uint32_t fetch_timeline; /* of fetch_to */
    member_id log_witness;   /* FOLLOW: the witness whose log may have WAL that the primary lacks */
    struct pg_lineage lineage; /* a standby's */
    bool is_last_term;         /* Failover is paused permanently, because the cluster leaves pgmesh. */
    bool may_follow;           /* The cluster is new and has begun, so a foreign primary may be copied. */
    bool cutover_with_loss;    /* The order below holds without proof, too. */
    uint32_t cutover;          /* INIT: the number of an operator's order to end that following; 0: none is pending */
    uint32_t version_trial;    /* FOLLOW: the request of the primary, as in struct version_trial */
    uint64_t agreed_passwords; /* a primary's, if its roles need repair: the passwords_digest that all databases have */
    uint8_t n_slots; /* members for which a physical slot is kept (primary) */
    member_id slots[DATABASES_MAX];
};

/* A change of synchronous_standby_names on a running primary.  The hand applies it and reports when it is *in force*
 * (docs/protocol.md, "The sync set"): a fresh session sees it, a WAL record was written after that, every
 * walsender of `members_before` or `set` has confirmed past that record or was terminated and is gone; from an empty
 * set, a commit was seen to wait. */
struct pg_sync_order {
    uint64_t seq;
    struct sync_set set; /* n = 0: none; with k = 1 still: nobody, so every commit waits (strict) */
    bool from_empty;
    bool unchanged; /* it was in force before: if PostgreSQL shows it, there is nothing to prove */
    uint8_t n_before;
    struct sync_member before[2 * SYNC_MAX];
};

/* Whether a server offers TLS. */
enum pg_ssl {
    PG_SSL_UNKNOWN,
    PG_SSL_OFF,
    PG_SSL_ON,
    PG_SSL_UNUSED /* it does, but a standby streams from it without */
};

enum { PG_DETAIL_SIZE = 256, PG_COLLATION_SIZE = 48, PG_SLOT_SIZE = 64, PG_RESTART_SIZE = 128, PG_SEGMENT_SIZE = 25 };
enum pg_progress { PG_GOAL_RUNNING, PG_GOAL_REACHED, PG_GOAL_FAILED };

struct pg_standby { /* one row of pg_stat_replication that belongs to a member */
    member_id id;
    dir_id dir;
    bool streaming;
    lsn_t flush_lsn, replay_lsn;
};

/* The poolers that an observer drives on its host: none, or none that it reaches; serving; holding every client back,
 * with no transaction under way, for the planned switchover in its record. */
enum pooler_state { POOLER_NONE, POOLER_OPEN, POOLER_HELD };

/* How a server differs from what the proof of durability assumes (bits). */
enum drift {
    DRIFT_SYNC_NAMES = 1 << 0,       /* synchronous_standby_names is not what the last order set */
    DRIFT_FSYNC = 1 << 1,            /* fsync is off, or what was written meanwhile is not flushed yet */
    DRIFT_FULL_PAGE_WRITES = 1 << 2, /* likewise, until the next checkpoint */
    DRIFT_SYNC_COMMIT = 1 << 3,      /* a default of synchronous_commit does not wait for a standby's flush */
    DRIFT_UPSTREAM = 1 << 4,         /* primary_conninfo or restore_command */
    DRIFT_RELOAD = 1 << 5,           /* reloads apply nothing */
    DRIFT_UNCOUNTED = 1 << 6,        /* cancelled waits could not be counted; only the core sets this */
};

/* Whether this host holds its virtual addresses, or could if it were the primary's. */
enum virtual_address_state {
    VIRTUAL_ADDRESS_UNCHECKED,
    VIRTUAL_ADDRESS_NOT_SET,
    VIRTUAL_ADDRESS_USABLE,
    VIRTUAL_ADDRESS_UNUSABLE
};

/* What the hand saw.  Sent to the core whenever something changed, and every few hundred milliseconds anyway. */
struct pg_sample {
    enum pg_phase phase;
    bool
        answering; /* the kept session wrote and flushed within its deadline, and a fresh one could be opened */
    bool frozen;   /* by the guard: its silence means nothing */
    bool halted;   /* a question is unanswered, and every process was seen halted by a signal: no answer can come */
    bool busy;     /* it does not answer or is not up yet, but its disk or its processors were just seen to work */
    bool loaded;   /* likewise, and as fast as sound hardware does, or at a speed that is not known */
    uint32_t frozen_ms;     /* frozen: since its lease ended, which may be before this agent's start */
    uint64_t disk_findings; /* enum preflight, for the disks of the data and the WAL */
    uint32_t disk_test_ms;  /* how long the last test flush of the data's disk took, or the current one has waited; 0: not known */
    uint32_t unanswered_ms; /* not answering: since its last good answer; 0: not known */
    uint32_t commits_seen;  /* grows when the test write finds that another session has committed */
    char old_version[16]; /* of the guard or forwarder, if that is older than the agent; otherwise "" */
    uint32_t guard_late_ms; /* the latest that its timer was in the last hour or two */
    bool confirmed_dead; /* DOWN, and no process is left but a postmaster that is exiting after a clean shutdown */
    bool child_crashed; /* DOWN, because a child of the postmaster died, such as a session's process */
    bool clean;          /* pg_control says "shut down" (or "shut down in recovery") */
    bool
        leaving; /* the agent is about to be replaced: a long lease, so that the next one has the time to come up */
    bool sealed; /* GOAL_SEAL: it receives nothing, and has acknowledged nothing beyond `lsn` */
    enum pg_replay replay;    /* if sealed; a delayed standby says DONE */
    uint32_t sealed_timeline; /* if sealed: the timeline of `lsn`, which replay may not reach; 0: `timeline` */
    uint64_t sealed_digest;   /* if sealed: a digest of its last WAL records; 0: not known */
    dir_id rolled_back; /* the id under which the directory had WAL that it may now lack; 0: none */
    dir_id distrusted;  /* the id under which its WAL was found not to be the cluster's, until it is cloned; 0: none */
    uint64_t diverged_term; /* its WAL is no prefix of the WAL of this term's primary; 0: not known to be so */
    bool unmounted;     /* ABSENT, because the volume that held the data is not mounted */
    uint64_t goal_seq;
    enum pg_progress progress;
    bool blames_host;       /* FAILED, for a reason that other data would not cure */
    uint32_t goal_failures; /* since the agent's start, for people to watch */
    char detail[PG_DETAIL_SIZE]; /* of BROKEN, FAILED, or what goes on ("base backup 43 %") */
    uint64_t sync_seq;
    enum pg_progress sync_progress;
    lsn_t sync_lsn; /* at which it came into force */
    uint32_t commit_wait_ms; /* how long the oldest commit has been seen waiting for a standby */
    lsn_t commit_wait_lsn;   /* a standby that has flushed this far does not hold it up */
    uint32_t flush_wait_ms;  /* how long no listed standby has flushed more although it lacks WAL; not while frozen */
    struct sender_report sender; /* While it streams, it also has a row in `standbys`. */
    uint32_t timeline, timeline_max;
    lsn_t lsn, replay_lsn;
    lsn_t wal_end;             /* where the files in pg_wal ended when the server was last stopped; 0: not known */
    uint32_t wal_end_timeline; /* 0: they have not been read yet */
    uint32_t replay_age_ms; /* standby: the age of the last replayed commit, by the wall clocks; 0: not known */
    uint64_t system_id;
    member_id upstream;       /* of the receiver, MEMBER_NONE when there is none */
    uint32_t upstream_age_ms; /* since its last message, EVIDENCE_NEVER without one */
    uint32_t receiver_idle_ms; /* The same, but only up to PostgreSQL's last answer about it; 0: not known. */
    bool copies_slots;        /* as a standby it synchronizes failover slots */
    uint64_t preflight; /* enum preflight */
    uint32_t drift;           /* enum drift: what differs now */
    uint32_t sync_drifts;     /* how often a primary's synchronous_standby_names was found changed, since the agent's start */
    bool closed;              /* a primary that admits no application yet: its standbys lack some of its WAL */
    bool promoted_by_hand;    /* the directory was promoted outside pgmesh, and has not been rewound or copied since */
    bool cancels_unknown;     /* the server's log does not show every cancelled wait: the count is a lower bound */
    uint32_t cancelled_waits; /* commits whose wait for a standby was cancelled, since the agent's start */
    uint32_t diverged_timeline; /* on which WAL beyond a fork was last measured; 0: none was */
    uint64_t diverged_bytes;
    uint32_t diverged_commits;
    uint32_t slots_left; /* logical slots that would not go along with a change of primary; kept when we are none any more */
    uint32_t version;    /* as server_version_num; 0: not known */
    uint32_t installed;  /* major versions whose programs this host has: pg_installed of struct heartbeat */
    uint64_t renewed;    /* GOAL_UPGRADE reached: the system id of the data that are ready; 0: none are */
    char collation[PG_COLLATION_SIZE];     /* by what its databases sort text ("libc 2.36"); "": by bytes */
    uint32_t flush_us;                     /* last write and flush */
    uint32_t connections, connections_max; /* of clients, for people to watch; 0, 0: not known */
    int64_t started_us, replayed_us;       /* wall clock: the postmaster's start; the last transaction replayed; 0: not known */
    instant copy_paid; /* when our last copy of the primary began or failed, while copies fail; never: none does */
    char slot[PG_SLOT_SIZE]; /* that keeps the most WAL, if it is too much; "" */
    uint64_t slot_bytes;
    int64_t certificate_until; /* wall clock, seconds: when the first certificate ends that is looked after; 0: there is none */
    bool certificate_lacks_app; /* the server's is not made for the address at which applications look for it */
    char restart_for[PG_RESTART_SIZE];     /* changed parameters that wait for a restart, separated by commas */
    char long_transactions[TEXT_SIZE]; /* primary: the oldest ones, for people; "": none */
    char write_error[PG_DETAIL_SIZE];  /* primary: why PostgreSQL refuses the test write; "": it does not */
    uint32_t xid_age;                  /* of the oldest transaction or multixact ID that is not frozen */
    uint8_t scrub;                     /* enum scrub_state */
    bool scrub_overdue;                /* A scrub has been due for a week. */
    int64_t scrubbed_s;                /* wall clock: the end of the last complete scrub; 0: there was none */
    uint32_t warm;                     /* a packed struct warm_report */
    enum virtual_address_state virtual_address;
    uint64_t shared_bytes;             /* shared_buffers */
    uint64_t buffer_allocations;       /* how often a shared buffer was given a new page */
    uint64_t passwords_digest; /* of the passwords in pg.pass, keyed with a secret of the servers; 0: not known */
    bool restart_here; /* a primary's: one of them went down, which only a restart as the primary brings: standbys keep what it has */
    uint32_t parameters; /* which set of the whole cluster's parameters this host has looked at (digest); 0: none */
    char parameters_apart[PG_DETAIL_SIZE]; /* where it has others: "own NAME=VALUE; altered ...; primary ...; refused NAME: REASON" */
    uint32_t states_digest; /* of the parameters, with their list expanded, that parameter_states describes */
    struct parameter_states parameter_states;
    int64_t loaded_us;   /* wall clock: when PostgreSQL last loaded its configuration */
    int64_t verified_us; /* the loaded_us for which parameter_states was determined */
    uint32_t hba_own, hba_own_count; /* digest and number of this server's own pg_hba rules; digest 0: not known */
    uint8_t ssl;                     /* enum pg_ssl */
    uint32_t archive_files;                /* that wait for the archive of a primary */
    uint32_t archive_wait_s; /* for so long the first of them; EVIDENCE_NEVER: there is no archive */
    bool archives_nothing;   /* The primary has answered that archiving is off. */
    uint64_t archive_bytes;  /* that wait */
    uint64_t archive_kept_bytes; /* of these a standby keeps so much at most; 0: without a limit, or not known */
    uint64_t archived_s;    /* The archive has every commit before this Unix time; 0: not known. */
    uint32_t archive_age_s; /* the age of the oldest commit that it lacks; 0: there is none */
    uint8_t gap_cause;      /* enum gap_cause */
    lsn_t archive_gap_end;  /* The archive lacks WAL that ends here, whether or not that is still a warning; 0: it does not. */
    lsn_t archive_lost_end; /* It cannot deliver WAL that ends here, although archive_command has succeeded for it. */
    uint32_t history_filled; /* The primary has offered it a history file for each timeline up to this one, or cannot. */
    char idle_slot[PG_SLOT_SIZE]; /* the slot of a streamed archive that is late because nobody reads it, or "" */
    lsn_t archived_lsn;      /* The archive has the WAL before this position; 0: not known. */
    bool archive_unverified; /* It may lack WAL of an earlier primary. */
    bool reads_archive;      /* Its restore_command has fetched a segment that equals its own. */
    bool fetches_back;       /* As the primary, it is not known to lack a command that reads the archive. */
    lsn_t fetched_lsn;       /* It has fetched the WAL from the witness log's base up to here. */
    lsn_t expired_lsn;       /* The sender order's archive_needed, if the archive has later WAL but not that. */
    lsn_t missing_lsn;       /* The same for fetched_lsn. */
    lsn_t backup_end;        /* The newest good physical backup needs no WAL of the witness log before this. */
    lsn_t backup_reach;      /* A good backup and the archive lead up to here, and pg_wal has the rest; 0: they do not. */
    char archive_lacks[2][PG_SEGMENT_SIZE]; /* first and last segment that is missing in the archive; "" */
    uint8_t n_standbys;
    struct pg_standby standbys[DATABASES_MAX];
    uint32_t standbys_age_ms; /* since those rows were read */
    struct pg_following following;
    struct commit_library_report commit_library;
    struct version_trial version_trial;
    struct connect_failures connect_failures; /* observers, too */
    /* observers */
    uint64_t sql_term;   /* the term whose primary answered, 0 none */
    uint32_t sql_age_ms; /* since it answered, EVIDENCE_NEVER if never */
    bool sql_unwritten;  /* it answers, but has not yet committed the observer's write */
    enum pooler_state pooler;
};

#endif
