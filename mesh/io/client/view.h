/* view.h: a member's answer to {"command":"status"} as plain C, for programs that look at more than one field.
 *
 * What an answer lacks is empty or -1 here: an older or newer member never makes them fall over. */
#ifndef PGMESH_MESH_IO_CLIENT_VIEW_H
#define PGMESH_MESH_IO_CLIENT_VIEW_H

#include <jansson.h>

#include "mesh/core/state/core_types.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/wire/planned_loss.h"
#include "mesh/wire/promotion_bar.h"
#include "policy/succession.h"
#include "policy/fitness.h"

#define PG_OTHER ((enum pg_phase)(PG_BROKEN + 1)) /* an observer's word, or one that only another version knows */
#define VIEW_DAY_US (86400 * 1000000LL)
enum { VIEW_EXPIRY_DAYS = 30 }; /* a certificate that ends sooner is warned of */
struct view_member {
    member_id id;
    const char *name, *site, *region, *lsn_text;
    const char *role_text, *state_text, *postgres_text, *verdict_text; /* for display: they may be unknown words */
    enum role role;                                                    /* 0: unknown */
    enum member_state state;
    enum pg_phase postgres;
    bool votes, voter, streaming, ready, in_sync, is_primary, is_self, is_database;
    bool heard; /* lately: "up" or "late", or the very member that was asked */
    long long lsn, lag_bytes, lag_ms, heard_ms, timeline; /* -1 unknown */
    long long quarantine_ms; /* for how much longer it refuses takeovers; 0: not, or not known */
    bool rotating;           /* both its keys are good */
    long long expires_us;    /* wall-clock time of its certificate's end; -1: without an end, or not known */
    uint64_t findings;       /* enum preflight: those in `preflight` that this version knows */
    const json_t *preflight, *addresses, *json;
    bool confirms, takes_readers; /* as it is configured (docs/operating.md#roles-of-standbys); older members: true */
    long long delay_ms;           /* a standby applies WAL so much later; 0: at once */
    long long pg_version;  /* as server_version_num; 0: not known */
    const char *collation; /* by what its databases sort text, "libc 2.36"; "": by bytes, or not known */
    bool pending_restart;    /* a changed parameter of its PostgreSQL waits for a restart */
    const char *restart_for; /* which ones, separated by commas; "": none, or not known */
    long long connections, connections_max; /* of clients; -1: not known */
    long long archive_wait_s; /* a primary: for so long the first file has waited for the archive; -1: there is none, or not known */
    enum promotion_bar bar;   /* why it cannot be promoted, as the core of the member that was asked has decided */
    bool maintenance, observe_only;
    bool sealable;         /* its WAL can count toward the proof of a failover */
    long long max_loss_kb; /* the most that a failover which it starts may lose; -1: any amount */
    const char *trouble;   /* what keeps its PostgreSQL from serving, or what goes on there; "" */
};
struct view_hosts { /* application hosts of one site */
    const char *site;
    long long up, connected, stalled, connecting;
};
struct view_log { /* of a witness that keeps WAL */
    const json_t *json;
    const struct view_member *witness; /* NULL: there is none */
    bool stands_in;
    bool is_usable; /* It acknowledges commits for the present primary, or would if the standbys were lost. */
};
struct view {
    const json_t *json; /* the answer; strings point into it */
    const char *cluster, *durability_text, *primary, *self, *verdict_text;
    enum durability durability; /* an unknown word counts as "sync" */
    enum voter_rule rule;
    enum verdict verdict;
    unsigned long long term;
    bool paused, joint, healthy, serving; /* serving: the primary is heard, and ready */
    bool near, has_regions; /* "durability near"; that, or some site belongs to a region */
    const char *paused_why;
    long long lease_ms, lease_left_ms, sync_k;
    long long sites_wanted, sites_now; /* on how many sites commits are to be, and are; -1: not known */
    int n;     /* members that have to do with the cluster: all but those below */
    int n_all; /* then come those taken out of it: shown, and missed by nobody */
    struct view_member members[MEMBERS_MAX];
    int n_hosts; /* sites that have any */
    struct view_hosts hosts[HOST_SITES_MAX];
    struct view_log log;
};
void view_read(struct view *v, const json_t *answer);
const struct view_member *view_find(const struct view *v, const char *name);
/* Is the name in the list? */
bool view_is_listed(const json_t *list, const char *name);
/* Returns the first object in the list that has this "name", or NULL. */
json_t *view_find_named(const json_t *list, const char *name);
/* Appends a sentence to a list of them. */
void view_add_sentence(json_t *list, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Returns a new list with the names of the members in the mask. */
json_t *view_list_names(const struct view *v, uint32_t mask);
/* What a standby is not for, or when, as its owner has it: "delayed 1h · no readers"; "": it is like any other. */
enum { VIEW_PURPOSE_SIZE = 64 };
void view_purpose(char out[static VIEW_PURPOSE_SIZE], const struct view_member *m);
/* Does the standby follow the primary as it should?  A delayed one receives again once it has applied what it has. */
bool view_follows(const struct view_member *m);
/* "0/5A3F0210" as a number; -1: it is no position. */
long long view_lsn(const char *text);

/* ---- what if: a side is the members that are there and hear each other; bit i stands for members[i] ------------ */

uint32_t view_up(const struct view *v); /* those that the member asked hears */

struct view_side {
    uint32_t there;
    int votes, voters;      /* voters that are there and vote; all */
    bool quorum;            /* they may decide */
    bool primary;           /* the primary is there */
    bool seals;             /* without it: enough databases to prove that no acknowledged commit is missing */
    int confirming, wanted; /* with it: standbys of the sync set that are there, how many must confirm */
    const struct view_member *who; /* would take over if the primary is not there; NULL: nobody by itself */
    uint32_t rivals;               /* might take over instead */
    char blocked[200];             /* why nobody */
};
void view_side(const struct view *v, uint32_t there, struct view_side *s);
/* Tells whether this member can be a synchronous standby. */
bool view_may_acknowledge(const struct view *v, const struct view_member *m);
struct fitness view_assess(const struct view *v, const struct view_member *m, uint32_t there);
/* Tells whether strict mode would block commits on `primary`, for lack of standbys in `there`. */
bool view_would_wait(const struct view *v, uint32_t there, const struct view_member *primary);

/* Whether this database could be promoted at all; else why not, as a clause ("it is silent").  NULL: it could. */
const char *view_unfit(const struct view *v, const struct view_member *m, uint32_t there);
/* Why `best` and not `m`, both fit: as in struct choice, or "late" if `m` would not answer in time. */
const char *view_behind(const struct view *v, const struct view_member *m, const struct view_member *best);

void view_read_record(const struct view *v, struct record *base);
const struct view_member *view_find_starter(const struct view *v, uint32_t there);
struct choice view_ask_policy(const struct view *v, enum occasion occasion, uint32_t there);
/* Describes the members in `there` to the policy.  The description points to `base`. */
void view_describe(const struct view *v, enum occasion occasion, uint32_t there, struct record *base,
                   struct succession *s);
/* The standby among these members that a failover, or a switchover, would promote; NULL: none can be. */
const struct view_member *view_best(const struct view *v, uint32_t there);
const struct view_member *view_choose_target(const struct view *v, uint32_t there);

static inline long long view_lease_ms(const struct view *v)
{
    return v->lease_ms > 0 ? v->lease_ms : 600;
}

/* What would happen if the primary died now. */
struct view_estimate {
    bool known;                    /* the record names a primary */
    const struct view_member *who; /* takes over, NULL: nobody by itself */
    uint32_t rivals;               /* might take over instead, as in struct choice */
    const struct view_member *stalled; /* The failover would wait for this member's disk, so `ms` is a lower bound. */
    long long ms, bytes_at_risk;
    long long quarantine_ms; /* for which members that were started recently still refuse a failover */
    long long replay_bytes; /* that it has to replay first, if that takes noticeably long; else 0 */
    bool commits_wait;      /* see view_would_wait() */
    bool is_unreachable;    /* Applications might be unable to reach the successor. */
    char blocked[200]; /* why nobody */
};
/* The WAL that a standby has received and not replayed, if that would delay its promotion noticeably; else 0. */
long long view_backlog(const struct view_member *m);
void view_estimate(const struct view *v, struct view_estimate *e);
/* The same if only the members in `there` were left. */
void view_estimate_among(const struct view *v, uint32_t there, struct view_estimate *e);
/* Chooses the target of a switchover, in which the primary takes part.  Sets only `who` and `blocked`. */
void view_choose_successor(const struct view *v, struct view_estimate *e);
/* Who has no answer to an order that the members keep (a restart, or one for a given time): "The member that was asked", or the
 * primary's name; NULL: both know it. */
const char *view_older(const struct view *v);
/* Do the voters that can be heard, ourselves included, make a quorum? */
bool view_quorum(const struct view *v);
/* True if the standby streams, or might: one that admits no sessions cannot be asked. */
bool view_may_stream(const struct view_member *m);
/* Why no commit returns though the primary serves, as a clause; NULL: nothing holds them up. */
const char *view_commits_wait(const struct view *v);
/* The finding for which the primary refuses writes although it is ready; NULL: there is none. */
const struct finding_row *view_writes_fail(const struct view *v);
/* Returns what a switchover would destroy (enum planned_loss).  `successor` is NULL if it is not known yet. */
unsigned view_find_losses(const struct view *v, const struct view_member *successor);
/* That commits are in one site although they are to be on two, as a clause; NULL: it is not so. */
const char *view_one_site(const struct view *v);
/* Would "a commit on two sites" change anything: may a standby in the primary's site alone confirm commits that one elsewhere could
 * confirm, too? */
bool view_could_spread(const struct view *v);
/* Is a database on this side that may confirm commits, in another site than that member's? */
bool view_elsewhere(const struct view *v, uint32_t there, const struct view_member *than);
/* Names of pre-flight findings that bar a promotion; "" when there is none. */
const char *view_barred(const struct view_member *m);

#endif
