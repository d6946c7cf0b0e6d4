/* core_types.h: the types that every layer of the core shares: members, settings, events and effects. */
#ifndef PGMESH_MESH_CORE_STATE_CORE_TYPES_H
#define PGMESH_MESH_CORE_STATE_CORE_TYPES_H

#include "policy/regions.h"
#include "mesh/core/state/attestation.h"
#include "mesh/core/state/event.h"
#include "mesh/wire/frame.h"
#include "mesh/wire/pg.h"
#include "mesh/wire/wire.h"
#include "policy/instant.h"
#include "policy/lease.h"
#include "policy/reform.h"
#include "policy/major_upgrade.h"

/* The last three are persons: they have keys and no process.  Numbers stand under certificates: they never change. */
enum role { ROLE_DATABASE = 1, ROLE_OBSERVER, ROLE_WITNESS, ROLE_OPERATOR, ROLE_VIEWER, ROLE_ADMIN };
static inline bool role_is_person(enum role r)
{
    return r >= ROLE_OPERATOR;
}

/* A key that a member had before.  While `round` is KEY_OPEN, a rotation is under way and it is as good as the new one.  Then
 * it is retired: frames, links and new statements with it are refused, and in certificates its statements hold for ballots up to
 * that round, all that the member had seen when it had stopped using it; so what it proved stays proved, and a thief can
 * add nothing. */
#define KEY_OPEN UINT64_MAX
enum { KEYS_FORMER_MAX = 3 };
struct former_key {
    uint8_t key[KEY_SIZE];
    uint64_t round;
};

/* A member as its certificate says; the edge has verified the certificate against the root key. */
struct member {
    member_id id;
    char name[NAME_SIZE];
    enum role role;
    char site[NAME_SIZE];
    uint8_t key[KEY_SIZE];
    bool revoked; /* its statements of old still hold; nothing new of it is taken */
    bool expired; /* a person, whose key is not valid yet or no more: it gives no orders */
    uint8_t n_former;
    struct former_key former[KEYS_FORMER_MAX]; /* newest first; only the first may be open */
};

/* When an order that destroys takes a second person (mesh/core/state/right.h): as the root key has signed. */
enum two_persons {
    TWO_PERSONS_AUTO, /* from the second admin on */
    TWO_PERSONS_ON,
    TWO_PERSONS_OFF
};
static inline bool member_rotates(const struct member *m)
{
    return m->n_former > 0 && m->former[0].round == KEY_OPEN;
}

/* The members and the text that proves them, as the edge has verified it (mesh/io/cluster/roster.h); the text in the sender's memory. */
enum {
    ROSTER_FRAME_MAX = 23 * 1024, /* in one frame; revocations can make the whole longer (mesh/io/cluster/roster_space.h) */
    ROSTER_MAX = 48 * 1024
};
struct roster_news {
    uint8_t n;
    struct member members[MEMBERS_MAX];
    uint8_t n_operators;
    struct member operators[OPERATORS_MAX];
    bool compacted; /* the roster has a snapshot: whoever is not listed here is forgotten */
    struct attestation attested;
    enum two_persons two_persons;
    struct regions regions;
    uint64_t digest; /* of the text, whatever the order of its lines; 0: there is none */
    const uint8_t *text;
    size_t len;
    struct reform reform;               /* the newest that the root has signed; epoch 0: none */
    const struct certificate *reformed; /* its record, where it is at hand; NULL: others tell it */
    struct renewals renewals;           /* of the cluster's data that the root has allowed */
    const struct secret_key *secret;    /* our own from now on; NULL: as before */
    bool turning;                       /* a rotation of our own key has steps to go: give EFFECT_KEY */
};

enum on_crash { ON_CRASH_AUTO, ON_CRASH_FAILOVER, ON_CRASH_RESTART };

/* Into so many beats a lease is divided; how often a heartbeat goes out is a number of them (pace.c). */
enum { BEATS_PER_LEASE = 12 };

enum { MAX_LOSS_ANY = INT32_MAX, REPLICA_LAG_KB_DEFAULT = 16384 };

/* Times in milliseconds; one line of help for each stands in the option table (mesh/io/config). */
struct core_settings {
    uint32_t lease_ms;      /* asked for when the links are good */
    uint32_t fence_ms;      /* part of the margin: time to fence */
    uint32_t boot_grace_ms; /* no GONE about a primary never granted before that uptime */
    uint32_t unfenced_max_ms;
    uint32_t stagger_ms;   /* rank r waits r times this */
    uint32_t seal_wait_ms; /* wait this long for better seals than the ones that suffice */
    uint32_t promote_timeout_ms;
    uint32_t start_timeout_ms;
    uint32_t
        answer_timeout_ms; /* PostgreSQL did not write and flush for that long: stop asking for the lease */
    uint32_t standby_timeout_ms; /* a standby not streaming for that long leaves the sync set */
    uint32_t switchover_timeout_ms;
    uint8_t sync_standbys; /* k wanted */
    uint16_t priority;
    bool candidate;    /* may become primary (no: "nofailover") */
    bool confirms;     /* may be in the sync set; no: commits and takeovers never wait for it */
    bool readers;      /* may be a replica for readers */
    uint32_t delay_ms; /* a standby replays WAL so much later; not 0: no candidate, and confirms nothing */
    uint32_t max_loss_kb; /* async: a standby that lacks more of the primary's WAL does not take over */
    bool observe_only; /* say what it would do; never start a takeover */
    enum on_crash on_crash;
    uint32_t replica_lag_kb; /* a standby whose replay is further behind is no replica for readers */
    bool allows_log;         /* keep_wal was neither set to 0 nor deleted from node.conf */
};

struct core_setup {
    struct cluster_id cluster;
    member_id self;
    struct secret_key secret;
    uint8_t n_members;
    struct member members[MEMBERS_MAX]; /* all, self included */
    struct roster_news roster;          /* its members are not looked at: they are among those above */
    struct core_settings settings;
    struct record first;   /* the cluster's first record (root signature verified by the edge) */
    const uint8_t *stored; /* bytes of the last STORE; NULL: lost, or failed its checksum */
    size_t stored_len;
    bool may_be_new; /* Nothing in the state directory shows that this member has ever run. */
    struct stored_risks risks; /* of the last STORE_RISKS; all 0: there was none */
    uint64_t nonce; /* random, of this start */
    instant now;
    bool stores_later; /* After the start, the caller writes in the background, and reports each STORE with EVENT_STORED. */
};

/* What a STORE contains, as far as heartbeats and grants depend on it (mesh/core/state/vote_file.h). */
struct vote_summary {
    uint64_t number; /* of the STORE in this start */
    uint64_t counter;
    struct ballot decided, accepted, promised_takeover, sealed_for;
    uint64_t decided_term, accepted_term;
    member_id accepted_primary;
    uint32_t epoch, lease_ms_max;
    bool lost;
    dir_id dir;
};

/* The first change of who votes above `after`, for one who knows the record of that ballot. */
struct step_search {
    member_id to;
    struct ballot after;
};

/* What the tests of the disks of the state directory and of PostgreSQL's log have found. */
struct disk_report {
    uint64_t findings;         /* enum preflight */
    uint32_t state_ms, log_ms; /* how long the current test has waited; 0: not long */
};

enum event_kind { EVENT_TICK, EVENT_PACKET, EVENT_SAMPLE, EVENT_ROSTER, EVENT_HOSTS, EVENT_ADDRESSES, EVENT_BACKUPS, EVENT_STEP, EVENT_DEPARTURE,
                  EVENT_RELOAD_REFUSED, EVENT_STORED, EVENT_DISKS, EVENT_LOG, EVENT_FAREWELL /* the last step before the process ends */ };
struct event {
    enum event_kind kind;
    instant now;
    uint64_t wall_s; /* seconds since 1970, for what is ordered for a given time and nothing else; 0: not known */
    uint64_t entropy;
    /* PACKET: the link's peer as the transport authenticated it (self for the local control socket) */
    member_id from;
    const uint8_t *bytes;
    size_t len;
    const struct pg_sample *sample;   /* SAMPLE */
    const struct roster_news *roster; /* ROSTER: members were added or revoked */
    const struct host_sites *hosts;   /* HOSTS: what the relay beside us sums up by now */
    const char *addresses;            /* ADDRESSES: what our heartbeats state from now on */
    const struct backup_runs *backups; /* BACKUPS: the ledger of each enum backup_kind */
    const struct vote_summary *stored; /* STORED: of the STORE that is on disk now */
    const struct disk_report *disks;   /* DISKS */
    const struct log_report *log;      /* LOG: only on a witness that keeps WAL */
    struct step_search search;        /* STEP: what EFFECT_STEP_FIND asked for; `bytes` is what was found, NULL: nothing */
};

/* Effects are performed in order, and each waits until the STOREs before it are on disk.  A caller that writes in the
 * background performs those marked `at_once` without waiting.  Such a GOAL replaces any GOAL that still waits.  A STORE
 * that waits may be skipped in favor of a later one, and a SEND that waits may be dropped. */
enum effect_kind {
    EFFECT_STORE, /* `bytes`: write, sync, rename, sync the directory; `vote` is for EVENT_STORED */
    EFFECT_STORE_RISKS, /* `risks`: likewise, in a file of their own */
    EFFECT_STEP_KEEP, /* `bytes`: a change of who votes (wire "step").  Append it to those that were kept before, unless it is there; one of
                         a re-formation takes the place of all */
    EFFECT_STEP_FIND, /* `search` among them, and come back with EVENT_STEP */
    EFFECT_SEND,  /* `bytes` to every member of `to` (bit i: members[i] of the core); loss is expected */
    EFFECT_LEASE, /* the guard's deadline is now `until` (instant_never(): none is held); may only rise within a term */
    EFFECT_STAY_FROZEN, /* the guard is not to kill the frozen primary of `term` before `until` */
    EFFECT_GOAL,    /* `goal` for the hand on PostgreSQL */
    EFFECT_SYNC,    /* `sync` for the hand */
    EFFECT_SENDER,  /* `sender` for the hand */
    EFFECT_PERMIT,  /* `permit` for the witness log */
    EFFECT_ROUTE,   /* `route`: where applications should go */
    EFFECT_DECIDED, /* `bytes`: a certificate (wire "decided") for the journal; `term` its term */
    EFFECT_EVENT,   /* `event`, and its stable `name`; for logs and the history.  Of an order
                       `bytes` are the order as it was signed (wire "command"), else there are none */
    EFFECT_ANSWER,  /* `answer` and its `code` to the local caller of a command */
    EFFECT_ROSTER,  /* `bytes`: another's roster, unverified, in the event's own packet */
    EFFECT_KEY,     /* the rotation of our own key may go one step further; `round` for the retirement */
    EFFECT_FATAL,   /* the member must not go on (a twin); `text` says why */
};

/* Where applications should go, as far as this member knows; made by mesh/core/state/route.c, told whole whenever it changes.
 * The term never goes down. */
struct routing {
    uint64_t term;     /* of `primary`; 0: none was ready yet */
    member_id primary; /* the last one that was ready in its term */
    member_id
        successor; /* of a planned switchover away from `primary` that is under way: poolers hold their clients
                            back; MEMBER_NONE: none is */
    uint32_t hold_ms;   /* how long that may take at most */
    bool paused;        /* no automatic failover */
    bool upgrading;     /* the primary has stopped for a major upgrade or a restore, and is not ready again yet */
    uint8_t n_replicas; /* standbys for readers: they stream, and replay within replica_lag_kb */
    member_id replicas[DATABASES_MAX]; /* in the order of the roster */
};
bool routing_equal(const struct routing *a, const struct routing *b);
/* All but its replicas, after a change of the decided record, or of whether its primary is ready. */
void routing_follow(struct routing *to, const struct record *r, bool ready);

struct effect {
    enum effect_kind kind;
    bool at_once;
    uint32_t to;
    const uint8_t *bytes; /* in the effects' arena, valid until the next core_step */
    size_t len;
    instant until;
    uint64_t term;
    uint64_t round; /* the highest ballot round seen */
    struct step_search search;
    struct routing route;
    struct pg_goal goal;
    struct pg_sync_order sync;
    const char *name;
    enum answer_code code;
    union {
        char text[TEXT_SIZE * 2];
        struct answer answer;
        struct emitted_event event;
        struct stored_risks risks;
        struct vote_summary vote;
        struct sender_order sender;
        struct log_permit permit;
    };
};
enum { EFFECTS_MAX = 96, EFFECTS_ARENA = 512 * 1024 };
struct effects {
    int n;
    struct effect e[EFFECTS_MAX];
    size_t used;
    uint8_t arena[EFFECTS_ARENA];
};

struct core;

#endif
