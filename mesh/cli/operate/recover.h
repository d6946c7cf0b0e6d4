/* recover.h: pgmesh recover: new voters by the root key's word, when a majority of the voters is lost for good
 * (policy/reform.h).
 *
 *   survey (of one member that is left) -> judged here -> told -> the operator confirms -> signed -> taken by that member, and told
 *   by it to all others -> somebody is primary */
#ifndef PGMESH_MESH_CLI_OPERATE_RECOVER_H
#define PGMESH_MESH_CLI_OPERATE_RECOVER_H

#include "mesh/cli/common/client.h"
#include "mesh/cli/common/rootkey.h"
#include "mesh/io/cluster/roster.h"
#include "mesh/wire/wire.h"
#include "policy/reform.h"

/* A member as the one that was asked sees it. */
struct remnant {
    const struct cluster_member *m;
    bool voter, heard, whole, knows_more, database;
    bool votes;                          /* afterwards */
    bool has_met_quorum;                 /* It has heard a quorum since it started. */
    bool emptied;                        /* a running voter without its vote file, which is to vote again */
    bool readmitted;                     /* it does */
    bool counted;                        /* in a sync set, with the directory that it has now */
    bool end_unknown;                    /* Its WAL may reach beyond wal.lsn. */
    bool is_delayed;
    long long heard_ms;                  /* -1: never */
    unsigned long long promised, sealed; /* rounds of ballots */
    const char *postgres;
    unsigned timeline;
    struct sealed wal;
    uint64_t old_system_id; /* of its data, if a major upgrade has replaced them; otherwise 0 */
    unsigned timeline_max;
};

struct recovery {
    struct inspect *x;
    struct client client;
    struct cluster cluster;
    struct roster roster;
    json_t *survey;
    struct certificate base; /* its proposal: the highest record that the member has accepted */
    bool undecided;
    uint32_t epoch; /* of the last re-formation */
    const char *self;
    int n;
    struct remnant all[MEMBERS_MAX];
    /* as asked for */
    const char *voters, *fenced, *confirm, *to;
    struct rootkey root;
    bool loss, dry;
    /* as judged */
    bool majority; /* enough voters are heard to decide without us: the member would refuse */
    struct voters left;
    struct reform_old_data old; /* system_id is not 0 if only data from before a major upgrade are left */
    const struct remnant *most;    /* the database with the most WAL of those left, NULL: there is none */
    const struct remnant *primary; /* whose directory counts from now on, loss accepted; NULL: the record's */
    const struct remnant *unread;  /* a reachable server whose end of WAL is unknown, or NULL */
    bool complete;                 /* the record proves that nothing acknowledged is missing */
    bool may_be_stale;             /* The cluster may have gone on while the survivors were down. */
    bool may_discard;              /* A silent server may still have the commits of that time. */
    long long behind; /* of `most` behind the last position that the primary told, -1 not known */
};

/* Reads the survey and judges.  Not EXIT_OK: complained. */
int recover_judge(struct recovery *r);
/* What the operator should know before confirming. */
void recover_report(const struct recovery *r);
json_t *recover_json(const struct recovery *r);
/* Once there is a primary, gives the emptied voters their votes back.  A failure is only a notice. */
void recover_readmit(struct recovery *r, const struct key *root);
/* Who must be dead, "db1, wit1": everybody with a say in the last record who is not heard. */
const char *recover_silent(const struct recovery *r);

#endif
