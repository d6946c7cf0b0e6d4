/* plan_check.c: the plan as a whole: what is refused, and what follows from the rest. */
#include <stdlib.h>
#include <string.h>

#include "mesh/cli/common/output.h"
#include "mesh/cli/spec/plan.h"
#include "mesh/io/util/text.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/cluster/cluster.h"
#include "mesh/io/util/timestamp.h"
#include "policy/two_sites.h"
#include "mesh/io/system/pg_install.h"

/* ---- names and addresses -------------------------------------------------------------------------------------- */

static bool check_names(const struct plan *p, struct problem *err)
{
    if (p->cluster == NULL || !cluster_name_valid(p->cluster)) {
        problem_fact(err,
                     p->cluster == NULL ? "no cluster name was specified%s" : "invalid cluster name \"%s\"",
                     p->cluster == NULL ? "" : p->cluster);
        plan_name_rule(p->cluster == NULL ? "" : p->cluster, err);
        return p->cluster == NULL ? problem_hint(err, "Specify one with --cluster NAME.") : false;
    }
    if (!cluster_name_valid(p->operator_name)) {
        problem_fact(err, "invalid operator name \"%s\"", p->operator_name);
        return plan_name_rule(p->operator_name, err);
    }
    for (int i = 0; i < p->n_members; i++) {
        const struct plan_member *m = &p->members[i];
        if (plan_find(p, m->name) != m) {
            problem_fact(err, "%s: there are two members named \"%s\"", m->where, m->name);
            return problem_detail(err, "The first was specified at %s.", plan_find(p, m->name)->where);
        }
        if (strcmp(m->name, p->operator_name) == 0) {
            problem_fact(err, "%s: \"%s\" is also the operator's name", m->where, m->name);
            return problem_hint(err, "Choose another operator name with --operator NAME.");
        }
    }
    return true;
}

/* No member's folder may be taken for another thing in OUT. */
static bool check_reserved(const struct plan *p, struct problem *err)
{
    for (int i = 0; i < p->n_members; i++)
        if (strcmp(p->members[i].name, "operator") == 0) {
            problem_fact(err, "%s: no member may be named \"operator\"", p->members[i].where);
            return problem_detail(err,
                                  "That name is reserved for the directory that holds the operator key.");
        }
    return true;
}

static bool refuse_address(const struct plan_member *m, const struct plan_member *other,
                           const struct address *a, struct problem *err)
{
    char printed[ADDRESS_TEXT_SIZE];
    problem_fact(err, "%s: the address %s is used twice", m->where, address_print(printed, a));
    problem_detail(err, "%s uses it too.",
                   other == m ? "The same member" : text("Member \"%s\"", other->name));
    return problem_hint(err, "Members on one host need different ports.");
}

/* Address number i of a member, PostgreSQL's behind those of the mesh; NULL past the end. */
static const struct address *address_at(const struct plan_member *m, int i)
{
    int pg = i - m->n_mesh;
    return pg < 0         ? &m->mesh[i]
           : pg < m->n_pg ? &m->pg[pg]
                          : (pg == m->n_pg && m->has_app ? &m->app : NULL);
}

/* Applications may share a network with replication. */
static bool may_be_same(const struct plan_member *m, const struct plan_member *other, const struct address *a,
                        const struct address *b)
{
    return m == other && a == &m->app && b >= m->pg && b < m->pg + m->n_pg;
}

static bool check_addresses(const struct plan *p, struct problem *err)
{
    for (int i = 0; i < p->n_members; i++)
        for (int a = 0; address_at(&p->members[i], a) != NULL; a++)
            for (int j = 0; j <= i; j++)
                for (int b = 0; address_at(&p->members[j], b) != NULL && !(i == j && b >= a); b++)
                    if (address_equal(address_at(&p->members[i], a), address_at(&p->members[j], b)) &&
                        !may_be_same(&p->members[i], &p->members[j], address_at(&p->members[i], a),
                                     address_at(&p->members[j], b)))
                        return refuse_address(&p->members[i], &p->members[j], address_at(&p->members[i], a),
                                              err);
    return true;
}

/* Do they reach it from another host? */
static bool reachable(const struct plan_member *m)
{
    for (int i = 0; i < m->n_mesh; i++)
        if (!address_is_loopback(&m->mesh[i]))
            return true;
    return false;
}

/* Databases on several hosts find each other's PostgreSQL, and applications theirs. */
static bool check_pg_loopback(const struct plan *p, struct problem *err)
{
    char printed[ADDRESS_TEXT_SIZE];
    const struct plan_member *local = NULL;
    const struct address *at = NULL;
    for (int i = 0; i < p->n_members; i++)
        for (int a = p->members[i].n_mesh; address_at(&p->members[i], a) != NULL; a++)
            if (address_is_loopback(address_at(&p->members[i], a))) {
                local = &p->members[i];
                at = address_at(local, a);
            }
    for (int i = 0; local != NULL && i < p->n_members; i++) {
        const struct plan_member *other = &p->members[i];
        if (other->role != ROLE_DATABASE || strcmp(other->mesh[0].host, local->mesh[0].host) == 0 ||
            !reachable(other))
            continue;
        problem_fact(err, "%s: PostgreSQL address %s is not reachable from other hosts", local->where,
                     address_print(printed, at));
        return problem_hint(err, "Specify the address at which \"%s\" can reach it.", other->name);
    }
    return true;
}

static bool check_loopback(const struct plan *p, struct problem *err)
{
    char printed[ADDRESS_TEXT_SIZE];
    const struct plan_member *local = NULL, *other = NULL;
    for (int i = 0; i < p->n_members; i++)
        if (reachable(&p->members[i]))
            other = &p->members[i];
        else
            local = &p->members[i];
    if (local == NULL || other == NULL)
        return true;
    problem_fact(err, "%s: address %s is not reachable from other hosts", local->where,
                 address_print(printed, &local->mesh[0]));
    problem_detail(err, "This is a loopback address, so member \"%s\" at %s could never connect to it.",
                   other->name, address_print(printed, &other->mesh[0]));
    return problem_hint(err, "Specify an address that the other members can reach, or use loopback addresses "
                             "for all members.");
}

/* ---- databases ------------------------------------------------------------------------------------------------- */

bool plan_place_data(struct plan *p, struct plan_member *m, struct problem *err)
{
    int newest = pg_install_newest(); /* a name alone: the hosts may have another one */
    char data[FILE_PATH_SIZE];
    if (m->role != ROLE_DATABASE || plan_value(p, m, "data_dir") != NULL)
        return true;
    pg_install_data_dir(data, newest ? newest : INSTALLED_OLDEST, p->cluster);
    return plan_put_value(m, "data_dir", text("%s", data), err);
}

/* A shell command may begin with NAME=VALUE too, but by custom not in lower case. */
static bool is_conninfo(const char *from)
{
    size_t word = strspn(from, "abcdefghijklmnopqrstuvwxyz_");
    return strncmp(from, "postgres://", strlen("postgres://")) == 0 ||
           strncmp(from, "postgresql://", strlen("postgresql://")) == 0 ||
           (word > 0 && from[word + strspn(from + word, " ")] == '=');
}

static bool names_server(const struct plan *p)
{
    return p->bootstrap == CONFIG_BOOTSTRAP_FOLLOW && p->restore_from != NULL && is_conninfo(p->restore_from);
}

/* Where the first data come from stands on every database: which of them is asked for them is in the record. */
static bool put_bootstrap(const struct plan *p, struct plan_member *m, struct problem *err)
{
    static const char *const names[] = {"initdb", "adopt", "restore", "follow"};
    const char *const options[] = {"bootstrap", names_server(p) ? "follow_from" : "restore_from", "restore_to"};
    const char *values[] = {p->bootstrap == CONFIG_BOOTSTRAP_INITDB ? NULL : names[p->bootstrap],
                            p->restore_from, p->restore_to};
    for (int i = 0; i < 3; i++)
        if (values[i] != NULL && plan_value(p, m, options[i]) == NULL &&
            !plan_put_value(m, options[i], values[i], err))
            return false;
    return true;
}

static bool check_usable(const struct plan_member *m, const struct address *a, int n, struct problem *err)
{
    char printed[ADDRESS_TEXT_SIZE];
    int bad;
    const char *why = address_unusable(a, n, &bad);
    if (why == NULL)
        return true;
    problem_fact(err, "%s: PostgreSQL address %s %s", m->where, address_print(printed, &a[bad]), why);
    return problem_hint(err, "Specify an address that other hosts can reach.");
}

/* Where the server is reached: at the mesh's first address that leads to another host, if nothing else was said, and at its own port. */
static bool complete_addresses(struct plan_member *m, int port, struct problem *err)
{
    if (m->n_pg == 0) {
        int first = 0;
        while (first < m->n_mesh && address_is_loopback(&m->mesh[first]))
            first++;
        m->pg[0] = m->mesh[first < m->n_mesh ? first : 0];
        m->pg[0].port = 0;
        m->n_pg = 1;
    }
    for (int i = 0; i < m->n_pg; i++)
        m->pg[i].port = m->pg[i].port == 0 ? (uint16_t)port : m->pg[i].port;
    if (m->has_app && m->app.port == 0)
        m->app.port = (uint16_t)port;
    if (!check_usable(m, m->pg, m->n_pg, err) || (m->has_app && !check_usable(m, &m->app, 1, err)))
        return false;
    return cluster_addresses_fit(m->pg, m->n_pg, m->has_app ? &m->app : NULL) ||
           (problem_fact(err, "%s: the PostgreSQL addresses are too long", m->where),
            problem_hint(err, "Use IP addresses instead of host names."));
}

/* What follows from the rest: of a database its addresses and port. */
static bool complete(struct plan *p, struct plan_member *m, struct problem *err)
{
    if (m->role != ROLE_DATABASE && (m->n_pg > 0 || m->has_app)) {
        problem_fact(err, "%s: \"%s\" has a PostgreSQL address, but is not a database server", m->where,
                     m->name);
        return problem_hint(err, "Remove %s, or change the role to database.", m->n_pg > 0 ? "pg=" : "app=");
    }
    if (m->role != ROLE_DATABASE)
        return true;
    int typed = m->pg[0].port, port = atoi(plan_value_or_default(p, m, "pg_port"));
    bool sets_port = plan_value(p, m, "pg_port") == NULL && typed != 0 && typed != port;
    if (sets_port && !plan_put_value(m, "pg_port", text("%d", typed), err))
        return false;
    return complete_addresses(m, sets_port ? typed : port, err) && put_bootstrap(p, m, err);
}

static bool check_folders(const struct plan *p, struct problem *err)
{
    for (int i = 0; i < p->n_members; i++)
        for (int j = 0; j < i; j++) {
            const struct plan_member *a = &p->members[i], *b = &p->members[j];
            if (a->role != ROLE_DATABASE || b->role != ROLE_DATABASE ||
                strcmp(a->mesh[0].host, b->mesh[0].host) != 0 ||
                strcmp(plan_value(p, a, "data_dir"), plan_value(p, b, "data_dir")) != 0)
                continue;
            problem_fact(err, "%s: \"%s\" and \"%s\" would use the same data directory", a->where, b->name,
                         a->name);
            problem_detail(err, "Both are on host %s with data_dir %s.", a->mesh[0].host,
                           plan_value(p, a, "data_dir"));
            return problem_hint(err, "Specify a separate directory for each with data=DIR.");
        }
    return true;
}

static bool check_databases(struct plan *p, struct problem *err)
{
    int n = 0;
    for (int i = 0; i < p->n_members; i++) {
        struct plan_member *m = &p->members[i];
        if (!complete(p, m, err) || !plan_place_data(p, m, err))
            return false;
        if (m->role != ROLE_DATABASE)
            continue;
        n++;
        if (p->primary == NULL)
            p->primary = m->name;
    }
    if (n == 0 || n > DATABASES_MAX) {
        problem_fact(err, n == 0 ? "the cluster has no database server"
                                 : "the cluster has too many database servers");
        problem_detail(err, "The cluster has %d, and must have between 1 and %d.", n, DATABASES_MAX);
        return problem_hint(err, "Specify a database server as --member NAME,database,SITE,HOST:PORT.");
    }
    const struct plan_member *primary = plan_find(p, p->primary);
    if (primary == NULL || primary->role != ROLE_DATABASE) {
        problem_fact(err, "--primary: \"%s\" is not a database server of this cluster", p->primary);
        return problem_hint(err, "Specify a member with role database.");
    }
    return check_folders(p, err);
}

/* ---- voters ---------------------------------------------------------------------------------------------------- */

static bool assign_votes(struct plan *p, struct problem *err)
{
    int n = 0;
    for (int i = 0; i < p->n_members; i++)
        p->members[i].votes = p->members[i].role != ROLE_OBSERVER;
    for (int i = 0; i < p->n_no_vote; i++) {
        struct plan_member *m = (struct plan_member *)plan_find(p, p->no_vote[i]);
        if (m == NULL || !m->votes) {
            problem_fact(err, "--no-vote: \"%s\" is not a voter of this cluster", p->no_vote[i]);
            return problem_detail(err, m == NULL ? "There is no such member."
                                                 : "The member is an observer, which never votes, or was "
                                                   "already named in another --no-vote option.");
        }
        m->votes = false;
    }
    for (int i = 0; i < p->n_members; i++)
        n += p->members[i].votes;
    if (n >= 1 && n <= VOTERS_MAX)
        return true;
    problem_fact(err, n == 0 ? "the cluster has no voter" : "the cluster has too many voters");
    problem_detail(err, "The cluster has %d, and must have between 1 and %d.", n, VOTERS_MAX);
    return problem_hint(
        err, n == 0 ? "Remove one of the --no-vote options."
                    : "Database servers and witnesses vote unless they are excluded with --no-vote NAME.");
}

static bool check_commit_sites(const struct plan *p, struct problem *err)
{
    struct spread_place places[MEMBERS_MAX];
    unsigned primary = 0, n = plan_places(p, places, &primary);
    if (p->commit_sites != 2)
        return true;
    if (p->durability == DURABILITY_ASYNC) {
        problem_fact(err, "--sites 2 cannot be used with --durability async");
        return problem_hint(err, "Use --durability sync or --durability strict, or omit --sites 2.");
    }
    if (two_sites_is_possible(places, n, primary))
        return true;
    unsigned elsewhere = 0;
    while (elsewhere < n && strcmp(places[elsewhere].site, places[primary].site) == 0)
        elsewhere++;
    if (elsewhere == n) {
        problem_fact(err, "--sites 2: all database servers are in one site");
        return problem_hint(err, "Put a database server in another site, or omit --sites 2.");
    }
    problem_fact(err, "--sites 2: no standby outside site \"%s\" is allowed to be synchronous",
                 places[primary].site);
    problem_detail(err, "Every standby in the other sites has the option \"confirms = off\" or \"delay\".");
    return problem_hint(err, "Remove that option from one of those standbys, add a database server in "
                             "another site, or omit --sites 2.");
}

static bool check_rule(const struct plan *p, struct problem *err)
{
    struct voters v;
    plan_voters(p, &v);
    if (v.rule != RULE_SITES || plan_count_sites(&v) >= 3)
        return true;
    problem_fact(err, "--rule sites: the voters are in only %d site%s", plan_count_sites(&v),
                 plan_count_sites(&v) == 1 ? "" : "s");
    problem_detail(err, "A majority of the sites must agree, so at least three sites are needed to "
                        "survive the loss of one.");
    return problem_hint(err, "Use --rule majority, or add a witness in a third site.");
}

bool plan_check_one(struct plan *p, struct problem *err)
{
    p->operator_name = "";
    return complete(p, &p->members[0], err) && check_reserved(p, err) && check_addresses(p, err);
}

static bool check_follow(const struct plan *p, struct problem *err)
{
    const struct plan_member *m = &p->members[0];
    bool streams = names_server(p) || plan_value(p, m, "follow_from") != NULL;
    if (p->restore_to != NULL) {
        problem_fact(err, "--to works only with --bootstrap restore");
        return problem_hint(
            err, "With --bootstrap follow, the cluster replicates from its source until you run \"pgmesh "
                 "cutover\".");
    }
    if (!streams && p->restore_from == NULL && plan_value(p, m, "restore_from") == NULL) {
        problem_fact(err, "--bootstrap follow requires --from");
        return problem_hint(err, "Specify the server to follow: --from 'host=10.0.1.1 user=replicator'.");
    }
    if (p->restore_from != NULL && strlen(p->restore_from) >= CONFIG_PARAMETER_SIZE)
        return problem_fact(err, "--from has more than %d characters", CONFIG_PARAMETER_SIZE - 1);
    if (streams || plan_value(p, m, "pg.restore_command") != NULL)
        return true;
    problem_fact(err, "--from specifies a backup, but no restore_command is set to fetch its WAL");
    return problem_hint(err, "Add --set pg.restore_command=COMMAND. To follow a server, use --from 'host=HOST user=ROLE'.");
}

static bool check_restore(struct plan *p, struct problem *err)
{
    struct problem why = {0};
    int64_t moment;
    bool restores = p->bootstrap == CONFIG_BOOTSTRAP_RESTORE;
    if (p->bootstrap == CONFIG_BOOTSTRAP_FOLLOW)
        return check_follow(p, err);
    if (!restores && (p->restore_from != NULL || p->restore_to != NULL)) {
        problem_fact(err, "--%s works only with --bootstrap restore", p->restore_to != NULL ? "to" : "from");
        return problem_hint(err, "Add --bootstrap restore.");
    }
    const char *missing = !restores                                                                   ? NULL
                          : p->restore_from == NULL && !plan_value(p, &p->members[0], "restore_from") ? "from"
                          : p->restore_to == NULL && !plan_value(p, &p->members[0], "restore_to")     ? "to"
                                                                                                      : NULL;
    if (missing != NULL) {
        problem_fact(err, "--bootstrap restore requires --%s", missing);
        return problem_hint(err, strcmp(missing, "to") == 0
                                     ? "Specify the recovery target: --to '2026-11-21 18:04:00+00', or "
                                       "--to latest."
                                     : "Specify the directory of a base backup, or a command that fetches "
                                       "one.");
    }
    if (p->restore_from != NULL && strlen(p->restore_from) >= CONFIG_PARAMETER_SIZE)
        return problem_fact(err, "--from: the command has more than %d characters",
                            CONFIG_PARAMETER_SIZE - 1);
    if (p->restore_to == NULL || text_choice("latest", p->restore_to) == 0)
        return true;
    if (!timestamp_parse_typed(&moment, p->restore_to, &why)) {
        problem_fact(err, "--to: %s", why.fact);
        return problem_hint(err, "%s", why.hint);
    }
    static char printed[MOMENT_TEXT_SIZE];
    if (strpbrk(p->restore_to, "/'\"\r\n")) /* node.conf takes neither a zone's name nor these characters. */
        p->restore_to = timestamp_print(printed, moment);
    if (moment <= clock_wall_us())
        return true;
    problem_fact(err, "--to: \"%s\" is in the future", p->restore_to);
    return problem_hint(err, "To replay all archived WAL, use --to latest.");
}

bool plan_check(struct plan *p, struct problem *err)
{
    if (p->operator_name == NULL)
        p->operator_name = "operator";
    if (!check_restore(p, err))
        return false;
    if (!check_names(p, err) || !check_reserved(p, err) || !check_databases(p, err) ||
        !check_addresses(p, err) || !check_loopback(p, err) || !check_pg_loopback(p, err) ||
        !assign_votes(p, err) || !check_rule(p, err) || !check_commit_sites(p, err))
        return false;
    plan_notices(p);
    return true;
}
