/* core_state.h: the machine's whole state, for the core's own files, the status view and the simulator's invariants.
 *
 * One struct of fixed size.  What survives a restart is in `disk`, apart from what risks.c keeps.
 *
 *   file         what it does with the state
 *   core.c       the door: start, step, deadline, check; dispatch of packets; what a decision means for the others
 *   core_state.c looking up, what this member may do, the list of effects, STORE         (out, disk.known)
 *   vote_file.c  which STORE is on disk; how quick the disks are                         (vote_file)
 *   trouble_news.c the primary's account of its trouble; damping                         (news, pause)
 *   members.c    who is heard, in which incarnation; who could be promoted               (peers, vouching)
 *   member_fitness.c what each server could do                                           (peers)
 *   heartbeat.c  heartbeats in and out; which are passed on                              (peers, speech.answer, hosts)
 *   version.c    in which version of the protocol we speak                               (speech.version)
 *   send.c       frames leave                                                            (speech.seq, speech.sent_at)
 *   pace.c       how often we speak to whom, and how late that lets others be            (speech.beat_...)
 *   roster.c     who is a member                                                         (members, roster)
 *   acceptor.c   promises and accepts; grants; releases heard; records decided          (disk.promised .. disk.decided, judged)
 *   voter_history.c      changes of who votes, for members that are behind                      (disk.chain)
 *   proposer.c   ballots of our own: changes by the primary, takeovers                   (proposer)
 *   seal_choice.c which seals a takeover shows, and whom it proposes                    (reads only)
 *   data_loss.c       how much a takeover under async would lose                              (written)
 *   takeover.c   when a database starts a takeover                                       (quorum_since)
 *   deafness.c   who heard nobody accuses nobody                                         (deafness)
 *   upgrade.c    other data in the place of the primary's: a major upgrade
 *   reform.c     the voters re-formed by the root's word                                 (reform)
 *   statement.c  is a statement signed by its speaker?                                   (reads only)
 *   quorum_proof.c     was a record decided?  For hosts, too                                   (reads only)
 *   certify.c    what makes a takeover acceptable and a record decided                   (reads only)
 *   sealing.c    a database's seal                                                       (disk.sealed_for, sealing)
 *   lease_grants.c       what the voters have granted to us                                      (hold.granted)
 *   primary.c    the lease, health, release, readiness                                   (hold)
 *   trouble.c    whether stopping PostgreSQL would help                                  (hold.watch)
 *   spread.c     commits on two sites: which standbys confirm                            (upkeep.one_site)
 *   drift.c      PostgreSQL did not wait for the sync set                                (drift)
 *   caveats.c    what is in doubt about the latest failovers                             (caveats)
 *   risks.c      keeps both across restarts                                              (caveats.stored)
 *   syncset.c    upkeep of the sync set                                                  (upkeep)
 *   log_keeping.c a witness: who may write to its log                                    (log_keeping, log_news)
 *   log_base.c   the primary: what could replay that log                                 (log_bases)
 *   witness_choice.c the primary: whose log is used                                      (witness_choice)
 *   standing_in.c the primary: when the witness stands in                                (standing_in, log_news)
 *   right.c      who may order what                                                      (reads only)
 *   pending.c    orders that wait for a second person                                    (pending)
 *   forwarded.c  commands that another member executes                                   (forwarded)
 *   operation.c  the operation that a command has begun, and its answer                  (operation)
 *   operate.c    who executes a command; what is one change of the record                (operation, failover, executed)
 *   switchover.c the planned switchover                                                  (operation)
 *   reinit.c     a clone that an operator has asked for                                  (operation, directory)
 *   amend.c      an operator's changes of durability, databases and voters               (operation)
 *   schedule.c       what is ordered for later, or member by member, in the record              (reads only)
 *   schedule_run.c how the primary carries that out                                        (tending)
 *   goals.c      what PostgreSQL should be doing                                         (goal, directory, sync_order)
 *   clone_turn.c  when a standby may copy an idle primary, while copies fail              (reads only)
 *   notice.c     what is noticed for people's sake                                       (notice, peer.rtt_us)
 *   routing.c    how a route follows the record and its primary's word.  For hosts, too
 *   route.c      where applications should go                                            (route) */
#ifndef PGMESH_MESH_CORE_STATE_CORE_STATE_H
#define PGMESH_MESH_CORE_STATE_CORE_STATE_H

#include "mesh/core/state/core_types.h"
#include "policy/candidate.h"
#include "policy/lateness.h"
#include "policy/lineage.h"
#include "policy/replay_lag.h"
#include "policy/mutant.h"
#include "policy/quorum.h"

enum { SENT_RING = 256, TALLIES = 4, COMMANDS_SEEN = 16 };
/* So many orders wait for a second person, for so long. */
enum { PENDING_MAX = 8, PENDING_MS = 10 * 60 * 1000 };

/* disk.epoch of a lost member until it has seen the record in force. */
#define EPOCH_UNKNOWN UINT32_MAX

/* One other member, as far as it was heard in this start of ours. */
struct peer {
    bool heard; /* a heartbeat, ever */
    uint64_t counter, nonce, seq;
    instant at;              /* of its newest heartbeat, by any path */
    instant direct;          /* over our own link */
    instant reached;         /* when it last reported that our frames reach it directly */
    struct heartbeat beat;   /* that heartbeat */
    instant pushed;          /* when we last sent it a certificate that it lacked */
    struct ballot pushed_at; /* and which record it knew then */
    bool pushed_step;        /* and whether that was the next step */
    instant roster_told;     /* when we last sent it our roster */
    uint8_t roster_rounds;   /* for how many seconds its roster has differed from our unchanged one */
    uint16_t roster_next;    /* where the next part begins, if the roster needs several frames */
    uint32_t rtt_us;         /* over our own link, smoothed; 0: not measured */
    struct replayed replayed; /* the most that it has reported as a standby */
    uint64_t outage_term;    /* of the newest outage that it told of */
    uint32_t outage_ms;      /* the longest outage that it reported in that term */
    uint64_t sealed_digest;  /* the newest nonzero one in its heartbeats, which omit it once a promotion begins */
    instant sealed_at;       /* when that digest arrived */
    instant streaming_since; /* when it last began to stream; never: not since it started as a standby */
    instant stalled;         /* when it last reported a stalled disk */
    lsn_t mark;              /* In async mode, a WAL position of the primary that it has yet to reach. */
    instant marked;          /* when the primary was there */
    instant level_at;        /* It has all that the primary had at this time; never: that is not known. */
};

/* What we have sent, and when the next heartbeat is due. */
struct speech {
    uint64_t seq;                 /* of the last frame */
    instant sent_at[SENT_RING];   /* by seq % SENT_RING */
    uint8_t version;              /* of the protocol in which we spoke last, 0: not yet */
    instant beat_at, beat_all_at; /* the last heartbeat that was due, and the last to all */
    uint64_t beat_seq;            /* of the last heartbeat, to whomever */
    bool beat_now;                /* any part asks for one at the end of this step */
    uint32_t answer;              /* members that get one at the end of this step */
};

/* The roster as it was last taken in, and a new key of ours on its way. */
struct roster_state {
    uint64_t digest;
    size_t len;
    uint8_t text[ROSTER_MAX];
    int n_operators; /* member_of() finds them, but they have no position among the members */
    struct member operators[OPERATORS_MAX];
    struct attestation attested;
    enum two_persons two_persons;
    struct regions regions;
    bool key_turning;
    instant key_told; /* when EFFECT_KEY was last given */
};

/* Is our store the newest one that the others know of us? */
struct vouching {
    uint64_t start_counter; /* generation of this start: what frames say until `done` */
    bool done;              /* a quorum was heard in this start: none knew a newer generation of our store */
    bool twin;
    bool may_be_new; /* We have no vote file, and no sign yet that we ever had one. */
    int losses;   /* how often others have known a newer generation of our store */
    bool renewable; /* our store is lost, and the only voter has confirmed the record ever since `renewable_since` */
    instant renewable_since;
};

/* What we hold of the primary that the decided record names. */
struct judgement {
    enum verdict verdict;
    const char *rule;
    uint32_t silent_ms;
    instant unfenced;       /* since when proof of life holds a takeover up */
    instant watch;          /* since when that primary is being waited for */
    bool learnt;            /* its term was decided in this start */
    instant voters_changed; /* when the decided voters last changed, or the start */
};

/* What is to become of our data directory. */
struct directory {
    bool reclone; /* an operator asked for a fresh copy, or a rewind failed */
    uint32_t orders; /* of operators, for a fresh copy */
    bool rewinding;   /* the rebuild under way began as a rewind */
    instant orphaned; /* since when the primary is gone; never: it is not */
    int follow_failures;
    instant deferred; /* since when we leave a restarted primary to another standby; never: we do not */
    instant fed, starved; /* when WAL last came, or no feeder owed any; when a feeder last failed to deliver */
    uint32_t restarted; /* the planned work, by its id, since whose beginning our PostgreSQL has been down */
    uint64_t foreign; /* the system id of a foreign data directory that was told of, 0: none */
};

/* A record was decided in this step, and the parts that it concerns are not told yet. */
struct decision {
    bool fresh;
    struct record before;
    struct voters own; /* of our own undecided change at that time */
};

/* ACCEPTED statements for one ballot, until a quorum makes it a certificate. */
struct tally {
    struct ballot ballot;
    uint8_t hash[HASH_SIZE];
    uint8_t n;
    struct accepted accepted[VOTERS_MAX];
};

enum proposer_phase { PROPOSER_IDLE, PROPOSER_PREPARE, PROPOSER_ACCEPT };
struct proposer {
    enum proposer_phase phase;
    bool takeover;
    struct ballot ballot;
    instant started, sent;
    instant backoff;              /* no new attempt before */
    uint32_t slowest_ms;          /* the longest write that a voter has reported during this attempt */
    struct record want;           /* not a takeover: the change */
    uint32_t epochs[MEMBERS_MAX]; /* by member: the highest that was known when it was begun */
    uint8_t n_promises;
    struct promise promises[2 * VOTERS_MAX]; /* of the voters found and of those decided */
    bool found;                              /* an accepted record above the decided one in a promise */
    struct proposal highest;
    uint8_t n_seals;
    struct sealed_statement seals[DATABASES_MAX];
    instant enough;  /* since when the seals suffice */
    bool told_short; /* the operator was told that they do not */
    bool told_replay; /* ... or that a standby's replay is waited for */
    bool has_command;
    struct command command;
    struct proposal proposal; /* PROPOSER_ACCEPT */
};

struct vote_file {
    bool stores_later;
    bool heartbeat_owed;                /* One was due while the states disagreed. */
    struct vote_summary stored, newest; /* on disk; last handed to the caller */
    uint64_t settles_at;                /* the number of the last STORE that changed what may be granted */
    instant since;                      /* when the current write began, or the last one ended */
    uint32_t took_ms;                   /* the last write */
};

struct deafness {
    uint64_t term;
    instant quorum_heard; /* when a quorum without the primary was last heard */
    instant regrouped;    /* when the last gap in that ended */
    instant ends, limit;  /* of the primary's excuse; no further gap extends it beyond the limit */
};

struct trouble_news {
    uint64_t failing_term, paused_term; /* the last ones that were logged */
    uint64_t silent_term;               /* the last one that was given up for silence */
    instant silent_at;
    instant ailing_since; /* The primary has said so without a break; never: it does not. */
    member_id heir;       /* the successor that the primary of failing_term has named, if any */
    unsigned repeats;
    uint64_t switched_term; /* the last one whose primary began a switchover of its own accord */
    instant switched_at;
};

struct own_pause {
    bool ended_now; /* This step is the first after a pause of more than a lease. */
    uint64_t term;  /* in which this member was paused while it held the lease; 0: it was not */
    uint32_t ms;
    instant cost_term; /* when it learned that the term was over */
};

/* When each thing was last seen; never: not in this term. */
struct trouble_watch {
    instant worked, own_disk_slow, successor_slow;
    instant lapsed, guard_told; /* since when there is no lease; the last EFFECT_STAY_FROZEN */
    instant loaded, unsound;    /* a load; the lack of a sound successor */
    instant stalled, blocked;   /* since when a disk has not answered; since when commits have waited meanwhile */
    lsn_t acknowledged[2];      /* how far enough standbys of each sync set have received the WAL */
    lsn_t sent;                 /* the furthest that an eligible standby has received it */
    instant sent_at;
    lsn_t used_sent, used_own;  /* `sent` and our own position, when one last grew by more than the test writes explain */
    instant used_at;
    uint32_t commits_seen;      /* as in the last sample */
    instant committed;          /* when that last grew */
    instant limped;             /* when a late test write last completed */
    struct lateness lateness;   /* of the test writes, unless it was excused */
    bool is_late, is_ailing, shuts_down;
};

/* The primary's side of its lease. */
struct hold {
    uint64_t term;                   /* what `until` counts for */
    bool confirmed;                  /* the record was decided, or read through a quorum, in this start */
    instant granted[VOTERS_MAX];     /* by position in the decided record's voters */
    instant granted_own[VOTERS_MAX]; /* by position in disk.own's voters */
    instant until;                   /* of the lease; instant_never() without one */
    instant told;                    /* what the guard was last told */
    bool asking;
    uint32_t ask_ms; /* length asked for */
    instant heard;   /* since when a quorum of the voters is heard in this start */
    instant fine;    /* PostgreSQL last answered, or was last given a new task */
    instant reproposed;
    instant release_sent;
    instant began, crashed; /* the term, in this start; the last crash that was not failed over because it repeats */
    bool ready, ever_ready; /* in this term and start */
    bool seen_up;           /* PostgreSQL was writable in this term and start */
    bool restarted;         /* this term was served before this start: readiness waits for the sync set */
    lsn_t recovered;        /* where its WAL ended when it was first seen writable in this start */
    lsn_t standbys;         /* the furthest that a standby of this term was before that */
    const char *failing;    /* why PostgreSQL is being killed and the term given up; NULL: it is not */
    char reason[TEXT_SIZE]; /* room for one that is not a constant */
    struct trouble_watch watch;
};

enum operation_phase {
    OPERATION_NONE,
    OPERATION_CHECKPOINT,
    OPERATION_RECORD,
    OPERATION_POOLERS,
    OPERATION_STOP,
    OPERATION_HANDOVER,
    OPERATION_UNDO,
    OPERATION_RELEASED,
    OPERATION_WAIT_RECORD,
    OPERATION_AMEND,
    OPERATION_UPGRADE,
    OPERATION_REINIT
};
struct operation {
    enum operation_phase phase;
    struct command command;
    member_id reply_to; /* the link it came from */
    instant started;
    uint64_t version; /* of the record that fulfils it */
    instant proposed; /* a readmission: last; a switchover: since when the checkpoint stands */
    lsn_t stop_lsn;
    lsn_t target_began; /* a switchover: what the target had received when it began */
    lsn_t replay_mark; /* a switchover: what the target had received at replay_marked */
    instant replay_marked;
    bool replay_is_near, told_wait;
    bool has_killed; /* A forced switchover has become a failover. */
    char awaited[TEXT_SIZE]; /* a switchover: the hosts whose applications delayed it noticeably */
    uint64_t system_id; /* an upgrade: of the data that are to come, */
    uint32_t timeline;  /* and on which they begin */
};

/* An operator's order to end the following of a foreign primary (mesh/core/commands/cutover.h). */
struct cutover_order {
    bool pending, told;
    uint32_t orders; /* in this start */
    struct command command;
    member_id reply_to;
    instant began;
};

/* A failover that an operator has ordered: it rides on the next takeover. */
struct failover {
    bool armed;   /* it waits for that one */
    bool decided; /* it has found it: the answer waits until the new primary is ready */
    struct command command;
    member_id reply_to;
};

/* The last commands that were executed, by id: none is executed twice. */
struct executed {
    uint64_t ids[COMMANDS_SEEN];
    unsigned n; /* ever */
};

enum { FORWARDED_MAX = 8 };
struct forwarded {
    uint64_t id;
    member_id executor;   /* MEMBER_NONE: the entry is free */
    uint64_t term, nonce; /* the term, and the executor's start, when the command was passed on */
    bool is_forced_switchover;
};

/* An order with one signature of two; id 0: none. */
struct pending {
    struct command command;
    instant until;
};

/* The step of the planned work that this primary is at. */
struct tending {
    instant warming_since; /* when a restart began to wait for its successor's cache, or never */
    uint32_t id;
    enum work_state state;
    member_id turn;
    uint8_t n_left;
    instant since;
    uint8_t tries;       /* operations that were begun for it */
    bool ahead;          /* its time had not come when this primary first saw it, or was over: nobody may be there */
    char why[TEXT_SIZE]; /* what kept it from beginning */
    bool has_lowered;    /* In this or an earlier step, the primary restarted to lower a limit such as max_connections. */
    lsn_t lowered_lsn;   /* A standby that has replayed this far knows of that. */
    instant replayed_at; /* when the last standby had done so, or never */
};

struct upkeep {
    struct sync_set in_pg; /* the last set PostgreSQL was told */
    bool known;            /* in_pg is what it runs with, in force at in_force */
    lsn_t in_force;
    bool running; /* an order is under way */
    instant ordered;
    instant since[DATABASES_MAX]; /* by position in record.databases: streaming since / gone since */
    bool up[DATABASES_MAX], came[DATABASES_MAX]; /* it streams; it has streamed in this term */
    instant observed;                             /* when the standbys' positions were last read */
    lsn_t mark[DATABASES_MAX]; /* where our WAL ended when that standby had last passed its former mark */
    instant marked[DATABASES_MAX];
    lsn_t flushed[DATABASES_MAX];    /* the furthest that it has confirmed */
    instant advanced[DATABASES_MAX]; /* when that last rose, or it lacked nothing */
    bool slow[DATABASES_MAX];        /* it has held up a commit for too long, and has yet to show that it keeps up */
    instant keeps_up[DATABASES_MAX]; /* since when it has passed every mark in time */
    instant began;                   /* when this agent first looked after the set in this term */
    bool backwards; /* leaving the joint towards the old set */
    instant turned; /* when the direction in which the joint is left was last chosen */
    bool one_site;  /* it was told that commits are in one site only, against the rule */
};

/* The furthest that the primary of that term is known to have written; 0: not known. */
struct written {
    uint64_t term;
    lsn_t lsn;
    instant grew;
    bool is_away; /* It was shut down, or has not been seen to serve since our start. */
    bool told; /* people know that too much is missing here */
};

/* Why commits that clients were told of may be on no standby's disk. */
struct commit_risk {
    uint32_t drift; /* enum drift */
    uint32_t cancelled;
};

struct drift_state {
    uint32_t sync_drifts, cancelled_waits; /* the sample's counters, as far as they were taken in */
    bool withdraw;      /* the sync set is void, and the record does not say so yet or the setting is still wrong */
    bool unproven_wait; /* no commit has been seen to wait since then */
    struct commit_risk fresh, batch;
    instant batched;
    lsn_t mark; /* the batch is safe once the standbys have flushed this; 0: not known yet */
};

struct caveat_state {
    struct past_caveats past;
    bool changed;             /* `past` differs from what is stored */
    uint64_t handed_over;     /* the latest term whose primary passed on all its WAL */
    struct commit_risk heard; /* from the current primary, until it serves without that risk */
    uint32_t standby_drift;   /* likewise from its synchronous standbys */
    struct commit_risk stored;
    uint64_t stored_term;
    instant stored_at;
};

struct commit_hold {
    uint64_t held_term;   /* whose primary last reported that it has the commit library; 0: it did not */
    uint64_t unheld_term; /* as in struct heartbeat */
};

struct sealing {
    bool active;
    struct ballot ballot;
    member_id asked_by;
    bool answered; /* The last answer stands; it is sent again when one of these changes. */
    lsn_t answered_lsn;
    enum pg_replay answered_replay;
};

struct log_keeping {
    struct log_permit permit; /* the last one given */
    uint64_t closed_at;       /* the number of the permit that last took the log from its writer */
};

struct log_bases {
    struct log_base standby; /* the directory that is known to have the most of our WAL */
    bool is_recalled;        /* Nothing more is to be learned from the witness about the time before our start. */
};

struct witness_choice {
    member_id witness;
    instant changed;             /* when it took another's place */
    instant unfit[MEMBERS_MAX];  /* when each witness was last absent or sick */
    instant failed[MEMBERS_MAX]; /* when it last failed in use */
};

struct standing_in {
    struct sender_order order; /* the last one given */
    uint64_t runs;
    struct log_base base;
    enum log_obstacle obstacle;
    bool lacks_standby, is_told;
    bool has_succeeded;    /* This term began with our promotion in another server's place. */
    instant streamed;      /* when the sender was last seen to stream */
    instant needed, began; /* when the sender was last needed, and when its run began */
    instant fit;           /* when the witness was last fit to be listed */
    instant recovered;     /* when PostgreSQL was last seen not to be a primary */
    instant slow;          /* when it last held up a commit */
};

/* For people alone. */
enum { OPINION_NONE = -1, OPINION_QUARANTINE = -2 };
struct notice {
    uint64_t served_term; /* an observer: of the primary that answered last, 0 none yet; when */
    instant served;
    uint64_t outage_term; /* ... and how long none answered before that term's did */
    uint32_t outage_ms;
    uint64_t ready_term; /* the primary: the last term in which it was ready, and since when */
    instant ready;
    uint64_t blocked_term, restored_term; /* the last terms for which the primary has reported these things */
    uint32_t blocked_ms;                  /* how long it was ready before a commit could return */
    instant considered; /* since when our verdict would promise and no quorum agrees; never: it is not so */
    uint64_t considered_term;
    instant asked;               /* when `opinions` was last looked up */
    bool told;                   /* +considered was said */
    int8_t opinions[VOTERS_MAX]; /* by position in the decided record's voters: a verdict, or OPINION_... */
    uint32_t followers;          /* a primary: members that stream from it, by position */
};

/* The member is about to be shut down (mesh/core/commands/departure.h). */
struct departure {
    enum { DEPARTURE_NONE, DEPARTURE_WANTED, DEPARTURE_SWITCHING, DEPARTURE_READY } phase;
    instant since;
};

struct core {
    /* given at the start */
    struct cluster_id cluster;
    member_id self;
    int self_index;
    enum role role;
    struct secret_key secret;
    int n_members; /* only a snapshot of the roster changes their positions (roster_forget.c) */
    struct member members[MEMBERS_MAX];
    struct roster_state roster;
    struct reform reform; /* the newest that the root has signed */
    bool reform_served;   /* we held a lease when we heard of it */
    struct renewals renewals;
    struct core_settings set;
    uint64_t nonce;
    instant started;
    instant votes_from; /* quarantine: no takeover is promised or accepted, nothing sealed before */

    struct durable disk; /* as last handed over to be stored */
    struct vote_file vote_file;

    /* memory */
    instant now; /* of the running step */
    uint64_t wall_s; /* the same by the clock on the wall */
    uint64_t entropy;
    struct speech speech;
    instant stepped;        /* the last step */
    instant tilt;           /* after an unexplained gap: start nothing before */
    struct own_pause pause;
    struct deafness deafness;
    struct trouble_news news;
    bool has_said_farewell;
    bool was_unreachable; /* Others could not connect to this standby when a primary last served. */
    struct vouching vouching;
    struct peer peers[MEMBERS_MAX];
    struct grant grant;
    struct judgement judged;
    struct written written;
    instant quorum_since; /* since when a quorum's verdicts would promise */
    struct tally tallies[TALLIES];
    struct decision decision;
    struct proposer proposer;
    struct hold hold;
    struct upkeep upkeep;
    struct drift_state drift;
    struct caveat_state caveats;
    struct commit_hold commit_hold;
    struct operation operation;
    struct tending tending;
    bool saw_switchover; /* This member has seen the present primary take over by a switchover. */
    struct departure departure;
    struct sealing sealing;
    struct log_keeping log_keeping;
    struct log_bases log_bases;
    struct witness_choice witness_choice;
    struct standing_in standing_in;
    struct log_news_list log_news; /* for our heartbeats */
    struct failover failover;
    struct cutover_order cutover;
    struct executed executed;
    struct forwarded forwarded[FORWARDED_MAX];
    struct pending pending[PENDING_MAX];

    struct pg_sample sample;
    instant sampled;
    struct replay_lag lag;
    struct disk_report disks;
    bool reload_refused; /* This process runs with an older configuration than the one in its files. */
    struct host_sites hosts; /* for our heartbeats */
    char addresses[OWN_ADDRESSES_SIZE]; /* likewise */
    struct backup_runs backups[BACKUP_KINDS]; /* likewise */
    struct pg_goal goal;
    instant goal_set;
    struct directory directory;
    struct pg_sync_order sync_order;
    struct routing route; /* as last told */

    struct notice notice;

    uint64_t rejected[REJECT_COUNT];
    uint64_t nacks[NACK_END]; /* sent, by reason */
    struct effects *out;      /* of the running step */
};

int member_index(const struct core *c, member_id id);
const struct member *member_of(const struct core *c, member_id id);
const char *member_name(const struct core *c, member_id id);
static inline const struct record *decided(const struct core *c)
{
    return &c->disk.decided.proposal.record;
}
static inline struct ballot decided_ballot(const struct core *c)
{
    return c->disk.decided.proposal.ballot;
}
bool is_primary(const struct core *c); /* the decided record names me, with any directory */
bool may_vote(const struct core *c);
/* No voter of the decided record, and fit to be one of the next. */
bool may_join(const struct core *c);
bool in_quarantine(const struct core *c);
/* For how much longer, 0: it is over. */
uint32_t quarantine_ms(const struct core *c);
uint32_t count_ms_since(const struct core *c, instant then); /* from 0 to INT32_MAX */
/* True if less than so much time is certain to have passed, and false for "never". */
bool core_is_recent(const struct core *c, instant then, uint64_t ms);
span beat_interval(const struct core *c);
/* The decided term was given up by this member; it is never asked for again. */
bool term_is_released(const struct core *c);
/* This database has sealed for a ballot above the decided record: it serves and follows nobody under that. */
bool record_is_below_seal(const struct core *c);
/* The root has named new voters, and their record has not reached us: ours counts no longer. */
bool reform_awaited(const struct core *c);
/* The decided record is a re-formation itself: nobody serves under it. */
bool reform_in_force(const struct core *c);
/* We have proposed to go on with other data, and it is open whether that is decided: neither those nor the present ones may serve. */
bool upgrade_undecided(const struct core *c);
/* We are the primary, and hold the lease that says so. */
bool lease_held(const struct core *c);
/* The drift of our PostgreSQL now, and what still puts earlier commits at risk. */
struct commit_risk commits_at_risk(const struct core *c);

struct effect *effect_add(struct core *c, enum effect_kind kind);
/* The state on disk, as it is now: an effect. */
void state_store(struct core *c);
/* Emits an event of event_table.h: event_emit(c, EV_READY, .term = r->term, .timeline = r->timeline). */
#define event_emit(c, code, ...) event_add(c, code, &(struct event_values){.none = 0, __VA_ARGS__}, NULL)
/* `m`: the command that the event is about, which goes along as it was signed; or NULL. */
void event_add(struct core *c, enum event_code code, const struct event_values *values,
               const struct command *m);
/* Where the next n bytes go; the arena's owner raises `used`. */
uint8_t *arena_find_room(struct core *c, size_t n);
/* Where the body of the next frame goes: write it there, then send it. */
uint8_t *body_find_room(struct core *c);
uint32_t mask_of(const struct core *c, member_id id);
uint32_t mask_core(const struct core *c); /* all members with a process, observers included, but not self */

#endif
