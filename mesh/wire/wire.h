/* wire.h: bodies in msgpack to and from plain structs; alone names <msgpack.h>, and only to write.  The shapes stand
 * in wire_schema.h.
 *
 * Reading is a strict reader of our own over the same format: it never allocates, knows each schema's fixed shape,
 * checks every count against a named limit and the bytes left, and refuses trailing bytes, because the library
 * allocates by the declared count before it has seen the elements (five bytes ask for gigabytes).
 *
 * Statements (promise, accepted, sealed, release, command) carry a signature of their own over fixed-layout bytes
 * that begin with "pgmesh statement", the version, the kind and the cluster id, so that they can be shown to third
 * parties inside a certificate, long after the frame that brought them is gone. */
#ifndef PGMESH_MESH_WIRE_WIRE_H
#define PGMESH_MESH_WIRE_WIRE_H

#include "mesh/wire/backup_run.h"
#include "mesh/wire/caveat.h"
#include "mesh/wire/frame.h"
#include "mesh/wire/pg.h"
#include "policy/durability.h"
#include "policy/record.h"
#include "policy/reform.h"
#include "policy/verdict.h"

/* ---- statements -------------------------------------------------------------------------------------------- */

/* "I shall accept nothing below this ballot, and here is why I agree": a voter's answer to PREPARE. */
struct promise {
    member_id who;
    struct ballot ballot;
    bool takeover;
    struct ballot accepted; /* of its accepted record */
    uint64_t term;          /* of its decided record, which the verdict is about */
    enum verdict verdict;
    uint32_t silent_ms; /* evidence: how long its grant has been over */
    uint8_t signature[SIGNATURE_SIZE];
};
struct accepted {
    member_id who;
    struct ballot ballot;
    uint8_t record_hash[HASH_SIZE];
    uint8_t signature[SIGNATURE_SIZE];
};
struct sealed_statement {
    struct ballot ballot;
    struct sealed sealed;
    uint64_t backlog_bytes; /* not replayed; older programs count a last record that is incomplete, too */
    uint32_t timeline_max; /* highest timeline id of which it sees a .history file */
    uint8_t signature[SIGNATURE_SIZE];
};
struct release {
    member_id who;
    struct ballot ballot; /* of the record that made it primary */
    uint64_t term;
    lsn_t lsn;           /* the end of its WAL, 0 when it cannot tell */
    member_id successor; /* planned switchover, else MEMBER_NONE */
    char reason[TEXT_SIZE];
    uint8_t signature[SIGNATURE_SIZE];
};
enum command_kind {
    COMMAND_SWITCHOVER = 1,
    COMMAND_FAILOVER,
    COMMAND_PAUSE,
    COMMAND_RESUME,
    COMMAND_READMIT,
    COMMAND_REINIT,
    COMMAND_ASYNC, /* the durability */
    COMMAND_SYNC,
    COMMAND_STRICT,
    COMMAND_DATABASE_ADD,  /* the target, a member with that role, may become primary */
    COMMAND_VOTE_GIVE,     /* the target votes */
    COMMAND_VOTE_TAKE,     /* it does not */
    COMMAND_MEMBER_REMOVE, /* it is neither a voter nor a database any more */
    COMMAND_SITES_TWO,     /* each commit is to be in another site than the primary's, too */
    COMMAND_SITES_ONE,     /* it need not be */
    COMMAND_UPGRADE,       /* the target, the primary, puts the data that it has made ready in the place of its own; with allow_data_loss:
                              those of before, which lack what was written since */
    COMMAND_SWITCHOVER_AT,   /* when its time has come; to the target, or to whoever is best then */
    COMMAND_RESTART,         /* the target's PostgreSQL, or that of all databases in turn */
    COMMAND_RESTART_PENDING, /* of those in which a changed parameter waits for a restart */
    COMMAND_CANCEL,          /* such an order */
    COMMAND_REST,            /* the target is in maintenance */
    COMMAND_REST_END,        /* it is not any more */
    COMMAND_START,           /* the target, which has no store, begins with the first record */
    COMMAND_CUTOVER,         /* the first primary ends its following of a foreign server */
    COMMAND_LAST = COMMAND_CUTOVER
};
struct approval {
    member_id who;
    uint8_t signature[SIGNATURE_SIZE];
};
struct command {
    member_id who;      /* a person in the roster */
    uint64_t id;        /* random; the answer repeats it */
    struct ballot base; /* the decided record that the operator saw: valid on no other */
    uint64_t term;      /* its term */
    enum command_kind kind;
    member_id target;     /* MEMBER_NONE where none is meant */
    bool allow_data_loss; /* FAILOVER: without the seals that would prove that nothing is missing */
    char why[TEXT_SIZE];
    uint8_t signature[SIGNATURE_SIZE];
    bool approved; /* by a second person, over the very same bytes (mesh/core/state/right.h says when it takes one) */
    struct approval approval;
    uint64_t when; /* signed, too: not before, in seconds since 1970; 0: now */
};

enum { STATEMENT_MAX = 512 };
/* The bytes that the statement's signature covers; the length. */
size_t promise_bytes(uint8_t out[static STATEMENT_MAX], const struct cluster_id *c, const struct promise *p);
size_t accepted_bytes(uint8_t out[static STATEMENT_MAX], const struct cluster_id *c,
                      const struct accepted *a);
size_t sealed_bytes(uint8_t out[static STATEMENT_MAX], const struct cluster_id *c,
                    const struct sealed_statement *s);
size_t release_bytes(uint8_t out[static STATEMENT_MAX], const struct cluster_id *c, const struct release *r);
size_t command_bytes(uint8_t out[static STATEMENT_MAX], const struct cluster_id *c, const struct command *m);

/* ---- what makes a record acceptable, and what makes it decided ------------------------------------------------ */

/* Travels with a record that is a takeover, from its first proposal on, unchanged through re-proposals. */
struct justification {
    bool takeover;
    struct ballot built; /* the ballot of its first proposal, to which promises and seals belong */
    member_id former;    /* the primary of the record it was built on */
    dir_id former_dir;
    uint8_t n_promises;
    struct promise promises[VOTERS_MAX];
    uint8_t n_seals;
    struct sealed_statement seals[DATABASES_MAX];
    bool has_command; /* an operator's word: loss accepted, or paused overridden */
    struct command command;
};
/* Does it take over from a re-formation (policy/reform.h)? */
static inline bool justification_reformed(const struct justification *j)
{
    for (int i = 0; i < j->n_promises; i++)
        if (ballot_reforms(j->promises[i].accepted))
            return true;
    return false;
}
struct proposal {
    struct ballot ballot;
    struct record record;
    struct justification why;
};
/* A proposal that a quorum accepted: decided, and provable to anybody. */
struct certificate {
    struct proposal proposal;
    uint8_t n_accepted;
    struct accepted accepted[VOTERS_MAX];
};

/* A decided record in which others vote than in the one before, and who accepted it. */
struct step {
    struct ballot ballot;
    struct record record;
    uint8_t n_accepted;
    struct accepted accepted[VOTERS_MAX];
};

/* ---- bodies -------------------------------------------------------------------------------------------------- */

struct heard {
    member_id who;
    uint64_t counter; /* highest store generation heard of it: tells a rolled-back member that it is one */
    uint32_t nonce;   /* low half of its start nonce */
    uint64_t seq;
    uint32_t dwell_us; /* between hearing it and sending this */
    uint32_t
        rtt_us; /* there and back over its own link; 0: that link is silent, by whatever way it was heard */
};
/* Lines of the roster that the released version does not know: a second address for replication, one for applications, and
 * addresses that change; then PostgreSQL's parameters; then lines about the cluster's data, and major upgrades; then relays and doors
 * for application hosts. */
enum {
    ROSTER_READS_ADDRESSES = 1,
    ROSTER_READS_PARAMETERS,
    ROSTER_READS_DATA,
    ROSTER_READS_HOSTS,
    ROSTER_READS_HOST_NAMES,
    ROSTER_READS_REPLACEMENT, /* a member with the name of a revoked one */
    ROSTER_READS_SNAPSHOT, /* mesh/io/cluster/roster_snapshot.h */
    ROSTER_READS_RESTORE,  /* restored data with an id of pgmesh's own (node/pg/state/pg_restores.h) */
    ROSTER_READS_RULES,    /* pg_hba rules that the roster names by their hash (mesh/io/cluster/roster_hba.h) */
    ROSTER_READS_LIST,     /* parameters that it names in the same way */
    ROSTER_READS = ROSTER_READS_LIST
};
/* Application hosts of one site that a relay beside the member serves (mesh/hosts/), for people: only whether poolers hold counts in a
 * planned switchover, within its bound of time. */
struct host_site {
    char site[NAME_SIZE];
    uint32_t up;                             /* connected to the relay */
    uint32_t connected, stalled, connecting; /* of these: how their applications do with the primary */
    uint32_t poolers, holding;               /* with a pooler; with one that holds its clients back */
};
/* How the relay beside a member does.  For people only. */
struct relay_report {
    bool silent;                /* the roster lists it, and it does not report to its member */
    uint32_t lost;              /* hosts that have lost their link to it without a goodbye */
    char lost_names[TEXT_SIZE]; /* as many as fit */
    char open_names[TEXT_SIZE]; /* during a switchover: the hosts that have not drained */
};
struct relay_reports {
    uint8_t n; /* 0: the member has no relay, or is too old to tell */
    struct relay_report of[1];
};
struct host_sites {
    uint8_t n;
    struct host_site of[HOST_SITES_MAX];
    /* The longest outage that their local ports measured.  It travels in the heartbeat's outage_ms. */
    uint64_t outage_term; /* 0: none */
    uint32_t outage_ms;
    /* Programs of version 0.1 read the roster only up to ROSTER_READS_HOSTS.  These have heartbeat fields of their own, too. */
    uint8_t old_relay;
    char old_host[TEXT_SIZE]; /* the name of one such host that is connected; "": there is none */
    struct relay_reports relay;
};
/* How far a standby's data directory was heard to have replayed. */
struct replayed {
    dir_id dir;
    lsn_t lsn;
};
struct replayed_list {
    uint8_t n;
    struct replayed of[DATABASES_MAX];
};
enum { OWN_ADDRESSES_SIZE = 200 };
enum { PROGRAM_VERSION_SIZE = 24 };
struct heartbeat {
    struct ballot decided, accepted, promised, sealed_for;
    uint64_t decided_term, accepted_term;
    bool votes;            /* a voter in good standing */
    bool lost;             /* its store was lost or rolled back: it cannot vouch for others */
    uint64_t request_term; /* 0: asks for no lease */
    uint32_t request_ms;
    uint64_t grant_term; /* 0: grants nothing */
    member_id grant_holder;
    uint64_t grant_nonce, grant_seq;
    uint32_t grant_ms;
    enum verdict verdict; /* on the primary of the decided term */
    uint32_t silent_ms;
    uint32_t
        sql_seen_ms; /* observers: age of the last SQL answer of the primary of decided_term, or EVIDENCE_NEVER */
    uint32_t
        outage_ms; /* observers: how long no primary answered before decided_term's did, or EVIDENCE_NEVER */
    enum pooler_state pooler; /* observers */
    struct pg_report pg;      /* databases */
    uint32_t quarantine_ms;   /* for how much longer it promises and seals no takeover; 0: it may */
    uint32_t flush_us;        /* its last write and flush */
    uint64_t roster;          /* digest of the roster that it holds */
    uint8_t reads;            /* the newest version of the protocol that its program reads */
    uint8_t n_heard;
    struct heard heard[MEMBERS_MAX];
    char trouble[PG_DETAIL_SIZE]; /* databases: why its PostgreSQL does not serve or stream, or what goes on; for people */
    uint32_t pg_version;          /* databases: as in struct pg_sample; for people */
    char collation[PG_COLLATION_SIZE];
    uint8_t confirms_off, readers_off; /* databases, as configured; 0: on, as in members of the versions before */
    uint32_t delay_ms;
    uint32_t copy_ms; /* databases: how long ago its last copy of the primary began or failed, while copies fail; 0: none does */
    uint8_t roster_reads; /* the newest format of the roster's lines that its program reads; 0: that of the released version */
    char restart_for[PG_RESTART_SIZE]; /* databases: as in struct pg_sample; for people */
    uint32_t connections, connections_max; /* databases: as in struct pg_sample; for people */
    uint32_t archive_late; /* the primary: for how many seconds the first file has waited for the archive, and 1; 0: there is no archive */
    uint32_t parameters; /* databases: as in struct pg_sample, as is */
    char parameters_apart[PG_DETAIL_SIZE];
    uint32_t pg_installed; /* databases: major versions of PostgreSQL that its host has, bit i: the 15 + i th; 0: not known */
    uint32_t restarted; /* databases: the planned work (by its id) for which PostgreSQL was stopped and started again */
    struct host_sites hosts; /* members with a relay */
    uint8_t seal_replay; /* databases: 1 + enum pg_replay, DONE unless sealed; 0: its program seals only after replay */
    uint8_t rewinding;   /* databases: its goal is a rewind that has not finished */
    uint32_t drift;          /* databases: enum drift, until no commit is at risk by it any more */
    uint32_t cancelled;      /* the primary: cancelled waits whose commits no standby is known to have */
    struct caveats caveats;
    char long_transactions[TEXT_SIZE]; /* the primary: as in struct pg_sample; for people */
    struct replayed_list behind; /* of the directories that now report less than that */
    char addresses[OWN_ADDRESSES_SIZE]; /* the IP addresses behind its own host names; the core does not read them */
    uint32_t hba_own, hba_own_count; /* databases: as in struct pg_sample; for people */
    uint8_t pg_ssl;                  /* likewise */
    uint8_t runs_backups;       /* databases: how many kinds of enum backup_kind its program runs */
    struct backup_runs backups; /* databases */
    char program_version[PROGRAM_VERSION_SIZE]; /* for people; "": 0.1, which did not send it */
    uint8_t old_relay;                          /* members with a relay: as in struct host_sites */
    char old_host[TEXT_SIZE];
    uint8_t follow_state, follow_flags; /* databases: as in struct pg_following; for people and "pgmesh cutover" */
    uint64_t follow_lag;
    char follow_source[TEXT_SIZE];
    uint8_t observe_only; /* databases: it starts no automatic failover */
    uint64_t max_loss;    /* databases: 1 + its max_loss_kb; 0: not known */
    struct relay_reports relay;
    uint8_t library_state; /* databases: as in struct commit_library_report */
    uint32_t library_installed, held_commits;
    uint64_t unheld_term; /* the latest term whose primary is known to have run without that library; 0: none is */
    char write_error[PG_DETAIL_SIZE]; /* databases: as in struct pg_sample; for people */
    uint32_t xid_age;                 /* likewise */
    uint64_t sealed_digest;           /* databases: as in struct pg_sample; 0: not sealed, or not known */
    uint32_t disk_ms;                 /* how long its disks need for a write; 0: quick, or not known */
    uint8_t ailing;                   /* the primary: PostgreSQL is late, so the voters should test their disks */
    char failing[TEXT_SIZE];          /* the primary: why it gives up its term */
    uint64_t paused_term;             /* a former primary: the term that it lost while it was paused; 0: none */
    uint32_t paused_ms;
    uint8_t farewell;                 /* its process is being shut down */
    uint8_t forcing;                  /* databases: an operator has told it to take over, and accepts a loss of data */
    uint32_t blocked_ms; /* the primary: 1 + how long it was ready before a commit could return; 0: not known yet */
    uint8_t restored;    /* the primary: its term began with a restore */
    struct backup_runs restore_tests; /* databases */
    lsn_t wal_end;                    /* databases that neither serve nor stream: as in struct pg_sample */
    uint32_t wal_end_timeline;
    uint8_t scrub; /* databases: enum scrub_state */
    uint32_t states_digest; /* databases: as in struct pg_sample; 0: not known */
    struct parameter_states parameter_states;
    struct connect_failures connect_failures; /* databases and observers */
    uint32_t trial_asked, trial_answered;     /* databases: as in struct version_trial */
    char trial_error[2 * TEXT_SIZE];
    uint64_t archived_s; /* the primary: these three as in struct pg_sample */
    uint32_t archive_age_s;
    uint8_t gap_cause;
    uint32_t warm; /* databases: a packed struct warm_report */
    struct log_news_list log; /* empty unless a witness keeps WAL */
    uint8_t has_virtual_address; /* databases: its node.conf names one */
    uint8_t allows_log;          /* databases: it could use a log; witnesses: keep_wal was neither set to 0 nor deleted */
    char idle_slot[PG_SLOT_SIZE]; /* the primary: as in struct pg_sample */
    uint8_t trial_cannot_keep; /* databases: as in struct version_trial */
    uint32_t replica_lag_kb;   /* databases, as configured; 0: not known */
    uint64_t passwords_digest; /* standbys: as in struct pg_sample */
#if defined PGMESH_PROTOCOL_NEXT || defined PGMESH_MUTANTS
    uint32_t
        next; /* what the version to come adds: test builds alone; the simulator looks into cores of both versions */
#endif
};
struct prepare {
    struct ballot ballot;
    bool takeover;
    uint64_t known_counter; /* the highest incarnation of the addressee that the sender knows */
    bool has_command;
    struct command command;
};
struct promised { /* PROMISE */
    struct promise promise;
    struct proposal accepted; /* its accepted record with what made it acceptable */
};
enum nack_reason {
    NACK_BALLOT = 1,
    NACK_GRANT,
    NACK_VERDICT,
    NACK_QUARANTINE,
    NACK_NOT_VOTING,
    NACK_ILLEGAL,
    NACK_CANNOT_SEAL, /* members of before read it as well, and have no words for it */
    NACK_SEALS,
    NACK_NO_RECORD,
    NACK_END
};
struct nack {
    struct ballot ballot, promised;
    enum nack_reason reason;
    enum verdict verdict;
};
struct seal {
    struct ballot ballot;
    uint64_t term; /* of the decided record that is to be taken over */
};
struct accept {
    struct proposal proposal;
    uint64_t known_counter;
};
/* The reason of a RELEASE for a switchover begins with these words, which released members compare; the operator's name follows. */
#define RELEASE_PLANNED "planned switchover, ordered by "
/* That name, or NULL if the term was given up for another reason. */
static inline const char *release_ordered_by(const char *reason)
{
    for (const char *p = RELEASE_PLANNED; *p != '\0'; p++)
        if (*reason++ != *p)
            return NULL;
    return reason;
}
struct answer { /* to an operator's command */
    uint64_t id;
    bool done, final;
    char text[TEXT_SIZE * 2], detail[TEXT_SIZE * 2], hint[TEXT_SIZE * 2];
};

/* Each writer packs into out (FRAME_BODY_MAX bytes room) and returns the length; each reader fills *x and answers
 * whether the body was exactly one well-formed value of that kind; if not, *x is all zero.  A reader checks shape and
 * limits, never meaning.  Writing a value out of its range (a count, an enum, a text without NUL) is a bug: asserted.
 * In a text, bytes that may not travel (control characters, broken UTF-8) are written, and signed, as '?'. */
#define WIRE_LIST(X) \
    X(heartbeat, struct heartbeat) \
    X(prepare, struct prepare) \
    X(promised, struct promised) \
    X(nack, struct nack) \
    X(seal, struct seal) \
    X(sealed, struct sealed_statement) \
    X(accept, struct accept) \
    X(accepted, struct accepted) \
    X(decided, struct certificate) \
    X(release, struct release) \
    X(command, struct command) \
    X(answer, struct answer) \
    X(record, struct record) \
    X(step, struct step)
#define X(name, type) \
    size_t wire_put_##name(uint8_t *out, const type *x); \
    bool wire_get_##name(type *x, const uint8_t *body, size_t n);
WIRE_LIST(X)
#undef X

/* The hash that ACCEPTED statements carry: of the record's packed bytes. */
void record_hash(uint8_t hash[static HASH_SIZE], const struct record *r);
/* The cluster's id: the start of the hash of its first record. */
void record_cluster_id(struct cluster_id *id, const struct record *first);

/* ---- what a member keeps on disk (mesh/io/store writes these bytes as they are, with a checksum of its own) ------ */

struct generation { /* of another member's store, by one of its starts */
    member_id who;
    uint64_t counter, nonce;
};
enum { CHAIN_MAX = 16 };
struct durable {
    uint64_t counter; /* generation: +1 with every STORE, so at least +1 with every start */
    uint64_t round;   /* highest ballot round used or seen */
    uint32_t epoch;   /* of this voter */
    bool lost;        /* a store was lost or rolled back: votes again only under an epoch above `epoch` */
    struct ballot promised, promised_takeover, sealed_for;
    uint32_t lease_ms_max;  /* the highest ever stored */
    uint64_t released_term; /* own releases: never ask for this term or one below it again */
    bool has_release;
    struct release release; /* the last valid RELEASE known, own or another's */
    bool has_accepted;
    struct proposal accepted;
    bool has_own; /* own proposal as primary, written before sent, until decided or superseded */
    struct proposal own;
    struct certificate decided; /* the first record counts as decided without accepted statements */
    dir_id dir;                 /* of the data directory, 0: none that may be used */
    dir_id dir_next;            /* drawn for a clone or rewind under way, 0: none */
    uint64_t served_term;       /* the term in which this directory finished its promotion */
    uint8_t
        n_known; /* what was heard of the others' stores: a restart of everybody must not help a rolled-back one */
    struct generation known[MEMBERS_MAX];
    uint8_t n_chain;
    struct step
        chain[CHAIN_MAX]; /* the last changes of who votes, oldest first: for members that are behind; older ones are kept elsewhere
                             (EFFECT_STEP_KEEP) */
};
enum { DURABLE_MAX = 112 * 1024 };
size_t wire_put_durable(uint8_t *out, const struct durable *d);
bool wire_get_durable(struct durable *d, const uint8_t *bytes, size_t n);

#endif
