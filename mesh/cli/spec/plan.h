/* plan.h: what `pgmesh init` is asked to make: the cluster and its members as typed, read and checked.
 *
 * Nothing here touches the disk (but for --members FILE).  Every complaint is a struct problem that names the
 * argument or the file and line that it is about. */
#ifndef PGMESH_MESH_CLI_SPEC_PLAN_H
#define PGMESH_MESH_CLI_SPEC_PLAN_H

#include "mesh/core/state/core_types.h"
#include "mesh/cli/pgconf/extra_files.h"
#include "mesh/io/util/address.h"
#include "policy/two_sites.h"
#include "mesh/io/config/config.h"

enum {
    PLAN_VALUES_MAX = 48,
    PLAN_COMMON_MAX = PLAN_VALUES_MAX + CONFIG_HBA_MAX + CONFIG_PARAMETERS_MAX,
    PLAN_VALUE_SIZE = FILE_PATH_SIZE, /* as long as any in node.conf */
    PLAN_WHERE_SIZE = 96,
    PLAN_NOTICES_MAX = 12,
    PLAN_PORT = 7400 /* of a member whose address has none */
};

struct plan_value {
    char name[CONFIG_PARAMETER_NAME_SIZE + 4];
    char value[PLAN_VALUE_SIZE];
};
struct plan_member {
    char where[PLAN_WHERE_SIZE]; /* "--member db1,...", "members.txt:4" */
    char name[NAME_SIZE], site[NAME_SIZE];
    enum role role;
    bool votes;
    int n_mesh;
    struct address mesh[ADDRESSES_MAX];
    int n_pg; /* of a database, once the plan is checked: one or two; port 0: the server's own */
    struct address pg[PG_ADDRESSES_MAX];
    bool after_pg; /* the last field that was read is one of them */
    bool has_app, after_app;
    struct address app; /* where applications reach it, if that is elsewhere */
    int n_values;
    struct plan_value values[PLAN_VALUES_MAX]; /* of node.conf */
};
struct plan_notice {
    char fact[240], hint[240];
};
struct plan {
    const char *cluster, *out, *primary,
        *operator_name; /* as typed; primary and operator_name are never NULL when checked */
    enum durability durability;
    uint8_t commit_sites; /* as in the record: 0 or 2 */
    bool rule_given;
    bool no_vote_file; /* the directories may be mounted or kept, so they get no store */
    bool has_pods;     /* a member needs no address: it gets one in Kubernetes */
    enum voter_rule rule;
    enum config_bootstrap bootstrap;
    uint64_t adopted_id; /* the adopted server's system identifier, or 0 if it is not known */
    char adopted_options[512]; /* marks of the options that come from that server, for a comment in node.conf */
    const char *restore_from, *restore_to; /* as typed; NULL: not given */
    uint32_t lease_ms_max;
    int n_no_vote;
    const char *no_vote[MEMBERS_MAX];
    int n_common;
    struct plan_value common[PLAN_COMMON_MAX]; /* --set: into every node.conf, a member's own values before
                                                  them; and what --like brings */
    int n_members;
    struct plan_member members[MEMBERS_MAX];
    struct beside beside; /* for the databases whose options name these files */
    int n_notices;
    struct plan_notice notices[PLAN_NOTICES_MAX];
};

void plan_begin(struct plan *p);
/* NAME,ROLE,SITE,ADDRESS[,...][,pg=ADDRESS[,ADDRESS]][,app=ADDRESS][,OPTION=VALUE...]; `where` for messages. */
bool plan_member_add(struct plan *p, const char *spec, const char *where, struct problem *err);
/* One member per line, '#' comments; a spreadsheet's semicolons, tabs, double quotes and empty cells mean the same. */
bool plan_members_file(struct plan *p, const char *path, struct problem *err);
/* KEY=VALUE */
bool plan_set(struct plan *p, const char *assignment, struct problem *err);
/* The whole: names, addresses, counts; fills what follows from the rest (votes, data folders, ports, primary) and the
 * notices. */
bool plan_check(struct plan *p, struct problem *err);
/* The last part of it: what is legal and yet not what one would want (plan_warnings.c). */
void plan_notices(struct plan *p);
void plan_warn(struct plan *p, const char *fact, const char *hint);
int plan_count_sites(const struct voters *v);
/* The databases, as the rule "a commit on two sites" sees them; *primary is the first primary's place. */
unsigned plan_places(const struct plan *p, struct spread_place places[static MEMBERS_MAX], unsigned *primary);
/* One member by itself, to be added to a cluster: its name, and what a database needs but for the data directory, which has
 * the cluster's name. */
bool plan_check_one(struct plan *p, struct problem *err);
/* A database's data directory, where nothing else was said: p->cluster is known. */
bool plan_place_data(struct plan *p, struct plan_member *m, struct problem *err);
/* The voters as the record will have them, without keys. */
void plan_voters(const struct plan *p, struct voters *voters);
/* Adds to a complaint about a name what a name is; false. */
bool plan_name_rule(const char *name, struct problem *err);
const struct plan_member *plan_find(const struct plan *p, const char *name);
/* Returns the first option of that name, or NULL. */
const struct plan_value *plan_find_value(const struct plan_value *values, int n, const char *name);
/* Returns false if the list has `max` options already. */
bool plan_append_value(struct plan_value *values, int *n, int max, const char *name, const char *value);
/* The member's value of an option: its own, else the common one, else NULL. */
const char *plan_value(const struct plan *p, const struct plan_member *m, const char *name);
/* The same with the default in the place of NULL, for an option that no profile changes. */
const char *plan_value_or_default(const struct plan *p, const struct plan_member *m, const char *name);
/* Gives the member a value of its own, unchecked. */
bool plan_put_value(struct plan_member *m, const char *name, const char *value, struct problem *err);
/* Has the member's folder such a file beside node.conf? */
bool plan_has_beside(const struct plan *p, const struct plan_member *m, enum beside_kind kind);

#endif
