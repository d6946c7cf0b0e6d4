/* record.h: the one value that the mesh agrees on, and its legal changes (docs/protocol.md, "The record").
 *
 * A record is plain data.  Who may propose which change is decided by mesh/ballot and mesh/core; here stands what a
 * successor of a record may look like at all, so that every acceptor can check it alone. */
#ifndef PGMESH_POLICY_RECORD_H
#define PGMESH_POLICY_RECORD_H

#include "policy/base.h"

enum durability { DURABILITY_ASYNC, DURABILITY_SYNC, DURABILITY_STRICT };
enum voter_rule { RULE_MAJORITY, RULE_SITES };

struct voter {
    member_id id;
    char site[NAME_SIZE];
    uint8_t key[KEY_SIZE]; /* Ed25519 public key */
    uint32_t epoch;        /* raised when a voter that lost its store is admitted again */
};
struct voters {
    enum voter_rule rule;
    uint8_t n;
    struct voter v[VOTERS_MAX];
};

/* `k` of the listed standbys confirm a commit before it is acknowledged ("ANY k (...)", PostgreSQL manual 20.6.2).
 * n = 0 is the empty set: nobody confirms, nobody else may take over by itself. */
struct sync_member {
    member_id id;
    dir_id dir;
};
struct sync_set {
    uint8_t k, n;
    struct sync_member m[SYNC_MAX]; /* ascending by id */
};

/* The upper half of the id under which a set lists a witness log.  No data directory is given such an id. */
enum { DIR_LOG_TAG = 0x77616c21 };
static inline bool dir_is_log(dir_id dir)
{
    return dir >> 32 == DIR_LOG_TAG;
}

struct history_row {
    uint32_t timeline;
    lsn_t switch_lsn; /* where this timeline began; 0 for the first */
    uint64_t term;
};

/* A restart that has lowered a limit of the primary goes on to restart the standbys, perhaps for the second time.  That
 * round is a work of its own, whose ID differs from the first in this bit. */
#define WORK_SECOND_ROUND 0x80000000U

/* What operators have ordered for a given time, or step by step; the primary carries it out (mesh/core/commands/schedule_run.h). */
enum work_kind { WORK_SWITCHOVER = 1, WORK_RESTART, WORK_RESTART_PENDING };
/* It waits for its time; it is being carried out; it was not done, or not to its end, and `why` says why not. */
enum work_state { WORK_WAITS = 1, WORK_GOES, WORK_STOPPED };
struct work {
    enum work_kind kind;
    enum work_state state;
    uint32_t id;      /* tells it from others: the low half of its order's */
    member_id by;     /* who ordered it */
    uint64_t at;      /* when: seconds since 1970 */
    member_id target; /* the only one to be restarted; who is to be primary; MEMBER_NONE: all, or who is best */
    member_id turn;   /* GOES: whose PostgreSQL is being restarted, or who was primary before the switchover; MEMBER_NONE: nobody's */
    uint8_t n_left;
    member_id left[DATABASES_MAX]; /* restarts that are yet to be done, that of `turn` included */
    char why[TEXT_SIZE];
};
struct care {
    uint8_t n_resting;
    member_id resting[RESTING_MAX]; /* in maintenance: neither promoted nor read from, and no commit waits for it */
    bool planned;
    struct work work;
};

struct record {
    uint8_t nonce[16]; /* random, drawn at creation, never changes */
    uint64_t version;  /* a label for people; +1 with every change */
    uint64_t term;
    member_id primary; /* MEMBER_NONE: nobody */
    dir_id primary_dir;
    uint32_t timeline; /* 0 only in the first record: what the bootstrap primary finds */
    enum durability durability;
    bool joint;              /* both sets of `sync` count */
    struct sync_set sync[2]; /* [0] alone counts unless joint; [1] is the one it changes to */
    struct voters voters;
    uint8_t n_databases;
    member_id databases[DATABASES_MAX];
    uint32_t lease_ms_max;
    bool paused;
    char paused_why[TEXT_SIZE];
    member_id switchover_from, switchover_to; /* MEMBER_NONE: no switchover under way */
    uint32_t switchover_deadline_ms;
    uint64_t system_id; /* 0 until the bootstrap primary has reported it */
    uint8_t n_history;
    struct history_row history[HISTORY_MAX]; /* oldest first; the last row is the record's own timeline */
    uint8_t commit_sites; /* 2: each commit is to be in another site than the primary's, too; 0: there is no such rule */
    bool has_care; /* there is work, or somebody rests */
    struct care care;
};

/* The voter with that id, or NULL.  The pointer lives as long as the record. */
const struct voter *record_voter(const struct record *r, member_id id);
/* Its position, or -1. */
int record_voter_index(const struct record *r, member_id id);
bool record_is_database(const struct record *r, member_id id);
/* Returns the witness whose log a sync set lists, or MEMBER_NONE.  A record lists at most one. */
member_id record_find_witness(const struct record *r);
/* Tells whether a set that counts lists this member with this directory or log. */
bool record_lists(const struct record *r, member_id id, dir_id dir);
/* A pause with this reason never ends, and no term follows it: the primary may be serving without pgmesh.  It is a reason and not
 * a field, so that members of every version can store the record. */
#define PAUSE_PERMANENT "permanently, because the primary leaves pgmesh"
bool record_is_last_term(const struct record *r);
/* Is it in maintenance? */
bool record_rests(const struct record *r, member_id id);
/* Is its PostgreSQL to be restarted now? */
bool record_in_turn(const struct record *r, member_id id);
/* After a change of `care`: has_care says whether there is any. */
void record_settle_care(struct record *r);
/* Was no primary ever ready?  One is ready only under a decided record that has the system id, and no later record loses it. */
bool record_unserved(const struct record *r);
/* The member of that id in a sync set, or NULL. */
const struct sync_member *sync_set_find(const struct sync_set *s, member_id id);
bool sync_set_equal(const struct sync_set *a, const struct sync_set *b);
/* The same entries at the same places. */
bool voters_equal(const struct voters *a, const struct voters *b);
/* The same members of the same sites, under whatever epochs and keys: what is a quorum of one is a quorum of the other. */
bool voters_same(const struct voters *a, const struct voters *b);
bool record_databases_equal(const struct record *a, const struct record *b);
/* Keeps `m` sorted; false when full or already there. */
bool sync_set_add(struct sync_set *s, member_id id, dir_id dir);

/* The term in which a timeline was written, by the record's history; 0 when the record does not know it: a timeline
 * that is no ancestor of the record's own, or one older than the oldest kept row (whether it was its parent is not kept). */
uint64_t record_term_of_timeline(const struct record *r, uint32_t timeline);

/* Is the record well formed by itself (limits, sorted sets, known members, k within n, at least one voter)? */
bool record_valid(const struct record *r, const char **why);

/* What kind of change leads from `from` to `to`. */
enum record_change {
    CHANGE_NONE, /* the same value */
    CHANGE_KEEP, /* same term, primary and timeline: a change by the primary */
    CHANGE_TAKEOVER, /* term + 1: another primary, or the same one after a RELEASE; sync, voters, databases as they were */
    CHANGE_UPGRADE,  /* term + 1: the same primary, with data of another system id; needs the root's word (policy/major_upgrade.h) */
    CHANGE_ILLEGAL
};
/* `why` (may be NULL) gets a sentence when the answer is CHANGE_ILLEGAL.  Checks: voters differ by at most one entry;
 * a takeover changes only term, primary, timeline, switchover, history and (by an operator) paused; sync moves
 * old -> joint(old,new) -> old|new, or straight to empty under DURABILITY_SYNC, in CHANGE_KEEP only; timeline grows in
 * a takeover, save where the first primary repeats a start that failed; system_id is set once, and changes by an upgrade alone; nonce never changes. */
enum record_change record_classify(const struct record *from, const struct record *to, const char **why);

/* Does `to` follow `from` as an upgrade, legal or not? */
static inline bool upgrades(const struct record *from, const struct record *to)
{
    return from->system_id != 0 && to->system_id != from->system_id && to->term == from->term + 1 &&
           to->primary == from->primary;
}

#endif
