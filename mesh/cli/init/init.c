/* init.c: pgmesh init: from a list of members to folders that are ready to start. */
#include <string.h>

#include "mesh/cli/init/adopt.h"
#include "mesh/cli/init/adopt_patroni.h"
#include "mesh/cli/init/init.h"
#include "mesh/cli/kubernetes/chart_values.h"
#include "mesh/cli/kubernetes/pods.h"
#include "mesh/cli/spec/make.h"
#include "mesh/cli/spec/start_service.h"
#include "mesh/cli/common/secret.h"
#include "mesh/io/system/json_fields.h"

enum {
    INIT_CLUSTER,
    INIT_OUT,
    INIT_MEMBER,
    INIT_MEMBERS,
    INIT_DURABILITY,
    INIT_SITES,
    INIT_RULE,
    INIT_BOOTSTRAP,
    INIT_ADOPT,
    INIT_DRY_RUN,
    INIT_START,
    INIT_KUBERNETES,
    INIT_NAMESPACE,
    INIT_NO_START,
    INIT_FROM,
    INIT_TO,
    INIT_PRIMARY,
    INIT_LEASE_MAX,
    INIT_NO_VOTE,
    INIT_NO_VOTE_FILE,
    INIT_SET,
    INIT_PARAMETER,
    INIT_HBA,
    INIT_OPERATOR,
    INIT_PASSPHRASE_FILE,
    INIT_OPEN_ROOT_KEY,
    INIT_OPEN_OPERATOR_KEY
};
struct init {
    struct plan plan;
    const char *const *given; /* as in struct inspect */
    bool dry_run, start;
    pid_t starter; /* waits for the pods, to start the cluster; 0: nothing does */
    struct door door;
    const char *adopted; /* as named; NULL: there is only one */
    struct adoption adoption;
    bool sets_parameter, sets_rule; /* with --set, and so for each host by itself */
};
// clang-format off
const struct option_row options_init[] = {
    [INIT_CLUSTER] = {"cluster", "NAME", "name of the cluster"},
    [INIT_OUT] = {"out", "DIR", "directory in which to create the keys and one directory per member; must "
                                "be empty if it exists"},
    [INIT_MEMBER] = {"member", "SPEC", "a member, as NAME,ROLE,SITE,ADDRESS[,...]; repeat the option for each member"},
    [INIT_MEMBERS] = {"members", "FILE", "read members from a file, one SPEC per line; # starts a comment"},
    [INIT_DURABILITY] = {"durability", "async|sync|strict",
                         "sync (default): commits wait for a standby if one is available; strict: they "
                         "always wait; async: they never wait"},
    [INIT_SITES] = {"sites", "1|2",
                    "number of sites that must store each commit; with 2, a standby in another site must "
                    "also acknowledge the commit (default: 1)"},
    [INIT_RULE] = {"rule", "auto|majority|sites",
                   "how a quorum is counted. majority: more than half of all voters. sites: more "
                   "than half of the sites, each with a majority of its own voters. auto (default): "
                   "use the sites rule if there are three sites and one has at least half of the voters, "
                   "otherwise the majority rule"},
    [INIT_BOOTSTRAP] = {"bootstrap", "initdb|adopt|restore|follow",
                        "source of the first primary's data: a new database (initdb, the default), an "
                        "existing data directory (adopt), a backup (restore), or replication from another "
                        "server until \"pgmesh cutover\" (follow)"},
    [INIT_ADOPT] = {"adopt", NULL,
                    "make the PostgreSQL server on this host the first primary, and copy its configuration"
                    " to every database server; if there are several, name one: --adopt 15/main"},
    [INIT_DRY_RUN] = {"dry-run", NULL, "only show what would be created and, with --adopt, what would change"},
    [INIT_START] = {"start", NULL,
                    "as root on a member's host: print the join command for the other hosts, wait for "
                    "them, and start the local members; repeat with the same --out to resume"},
    [INIT_KUBERNETES] = {"kubernetes", NULL,
                         "also write values.yaml for the Helm chart, and leave a background process that "
                         "starts the cluster once the chart is installed; a SPEC without an address "
                         "describes a pod, with its zone as SITE"},
    [INIT_NAMESPACE] = {"namespace", "NAME", "with --kubernetes: the namespace of the pods (default: default)"},
    [INIT_NO_START] = {"no-start", NULL, "with --kubernetes: do not start the background process; run "
                                         "\"pgmesh start\" later"},
    [INIT_FROM] = {"from", "DIR|COMMAND|CONNINFO",
                   "with --bootstrap restore: a base backup, or a command that fetches one into "
                   "directory %d for time %t; WAL is fetched by the backup tool's restore_command, or by "
                   "--set pg.restore_command=COMMAND. With --bootstrap follow: the connection string of "
                   "the source server, or a backup as above"},
    [INIT_TO] = {"to", "TIME|latest", "with --bootstrap restore: the recovery target time, such as "
                                      "'2026-11-21 18:04:00+00'"},
    [INIT_PRIMARY] = {"primary", "NAME", "the first primary (default: the first database server)"},
    [INIT_LEASE_MAX] = {"lease-max", "TIME", "largest value that the lease option in node.conf may have (default: 3s)"},
    [INIT_NO_VOTE] = {"no-vote", "NAME", "exclude this database server or witness from voting"},
    [INIT_NO_VOTE_FILE] = {"no-vote-file", NULL,
                           "create the member directories without vote files, for mounting into containers "
                           "or keeping "
                           "in images; the cluster then waits for \"pgmesh start\""},
    [INIT_SET] = {"set", "OPTION=VALUE", "set an option in every node.conf to which it applies"},
    [INIT_PARAMETER] = {"parameter", "NAME=VALUE", "start with this cluster-wide parameter, as if from \"pgmesh set\"; "
                                                   "can be repeated"},
    [INIT_HBA] = {"hba", "RULE", "start with this cluster-wide rule, as if from \"pgmesh hba add\"; can be repeated"},
    [INIT_OPERATOR] = {"operator", "NAME", "name of the first operator (default: operator)"},
    [INIT_PASSPHRASE_FILE] = {"passphrase-file", "FILE",
                              "file (mode 0600) or fd:N with the passphrase for the root key and the "
                              "operator key (default: prompt twice)"},
    [INIT_OPEN_ROOT_KEY] = {"open-root-key", NULL, "do not encrypt the root key or the operator key; "
                                                   "only file permissions protect them"},
    [INIT_OPEN_OPERATOR_KEY] = {"open-operator-key", NULL, "do not encrypt the operator key; anyone who "
                                                           "can read it can run commands"},
    {NULL, NULL, NULL},
};
// clang-format on

/* Takes an option whose row lists its values.  `listed` names them for people. */
static bool take_choice(struct plan *p, int option, const char *value, const char *listed,
                        struct problem *err)
{
    int choice = text_choice(options_init[option].value, value);
    if (choice < 0) {
        problem_fact(err, "--%s: invalid value \"%s\"", options_init[option].name, value);
        return problem_detail(err, "Valid values are %s.", listed);
    }
    switch (option) {
    case INIT_DURABILITY: p->durability = (enum durability)choice; break;
    case INIT_SITES: p->commit_sites = choice == 1 ? 2 : 0; break;
    case INIT_BOOTSTRAP: p->bootstrap = (enum config_bootstrap)choice; break;
    case INIT_RULE:
        p->rule_given = choice > 0;
        p->rule = choice == 2 ? RULE_SITES : RULE_MAJORITY;
    }
    return true;
}

static bool take_lease_max(struct plan *p, const char *value, struct problem *err)
{
    long long ms = units_ms(value, 0);
    p->lease_ms_max = (uint32_t)ms;
    if (ms >= 100 && ms <= QUANTITY_MIN)
        return true;
    problem_fact(err, "--lease-max: invalid value \"%s\"", value);
    return problem_detail(err, "Specify a time from 100ms to 1min, with the unit ms, s or min.");
}

static bool take_no_vote(struct plan *p, const char *value, struct problem *err)
{
    if (p->n_no_vote == MEMBERS_MAX)
        return problem_fact(err, "too many --no-vote options");
    p->no_vote[p->n_no_vote++] = value;
    return true;
}

/* The first start of a restored or following server needs its restore_command before "pgmesh set" can be run. */
static bool take_setting(struct init *in, const char *value, struct problem *err)
{
    in->sets_parameter |= strncmp(value, "pg.", 3) == 0 && strncmp(value, "pg.restore_command", 18) != 0;
    in->sets_rule |= strncmp(value, "pg_hba=", 7) == 0;
    return plan_set(&in->plan, value, err);
}

static bool take(struct init *in, int option, const char *value, struct problem *err)
{
    struct plan *p = &in->plan;
    switch (option) {
    case INIT_CLUSTER: p->cluster = value; return true;
    case INIT_OUT: p->out = value; return true;
    case INIT_MEMBER: return plan_member_add(p, value, text("--member %.60s", value), err);
    case INIT_MEMBERS: return plan_members_file(p, value, err);
    case INIT_DURABILITY: return take_choice(p, option, value, "async, sync and strict", err);
    case INIT_SITES: return take_choice(p, option, value, "1 and 2", err);
    case INIT_RULE: return take_choice(p, option, value, "auto, majority and sites", err);
    case INIT_BOOTSTRAP: return take_choice(p, option, value, "initdb, adopt, restore and follow", err);
    case INIT_DRY_RUN: in->dry_run = true; return true;
    case INIT_START: in->start = true; return true;
    case INIT_KUBERNETES: p->has_pods = p->no_vote_file = true; return true;
    case INIT_FROM: p->restore_from = value; return true;
    case INIT_TO: p->restore_to = value; return true;
    case INIT_PRIMARY: p->primary = value; return true;
    case INIT_LEASE_MAX: return take_lease_max(p, value, err);
    case INIT_NO_VOTE: return take_no_vote(p, value, err);
    case INIT_NO_VOTE_FILE: p->no_vote_file = true; return true;
    case INIT_SET: return take_setting(in, value, err);
    case INIT_OPERATOR: p->operator_name = value; return true;
    }
    return true;
}

static int take_option(struct inspect *x, struct init *in, int option, const char *value)
{
    struct problem problem = {0};

    if (option == INIT_PARAMETER)
        return init_settings_add_parameter(x, value);
    if (option == INIT_HBA)
        return init_settings_add_rules(x, value);
    return take(in, option, value, &problem) ? EXIT_OK : output_problem(&x->out, EXIT_USAGE, &problem);
}

/* ---- what was made ---------------------------------------------------------------------------------------------- */

static const char *address_text(const struct address *a)
{
    char printed[ADDRESS_TEXT_SIZE];
    return text("%s", address_print(printed, a));
}

static void print_json(struct inspect *x, const struct init *in, const struct made *made)
{
    const struct plan *p = &in->plan;
    const struct cluster *c = &made->cluster;
    json_t *members = json_array(), *notices = json_array();
    for (int i = 0; i < p->n_members; i++) {
        const struct cluster_member *m = &c->members[i];
        json_t *addresses = json_array();
        for (int a = 0; a < m->n_mesh; a++)
            json_array_append_new(addresses, json_string(address_text(&m->mesh[a])));
        json_t *replication = json_array();
        for (int a = 0; a < m->n_pg; a++)
            json_array_append_new(replication, json_string(address_text(&m->pg[a])));
        json_array_append_new(members,
                              json_pack("{s:i,s:s,s:s,s:s,s:s,s:b,s:o,s:s?,s:o}", "id", m->member.id, "name",
                                        m->member.name, "role", cluster_role_name(m->member.role), "site",
                                        m->member.site, "folder", text("%s/%s", p->out, m->member.name),
                                        "votes", p->members[i].votes, "addresses", addresses, "postgres",
                                        m->n_pg ? address_text(&m->app) : NULL, "replication_addresses", replication));
    }
    for (int i = 0; i < p->n_notices; i++)
        json_array_append_new(
            notices, json_pack("{s:s,s:s}", "message", p->notices[i].fact, "hint", p->notices[i].hint));
    output_json(&x->out,
                json_pack("{s:s,s:s,s:s,s:s,s:s,s:i,s:s,s:i,s:s,s:i,s:b,s:b,s:o,s:o,s:b,s:s*,s:o*}", "cluster",
                          c->name, "cluster_id", text_hex(c->id.b, sizeof c->id.b), "folder", p->out,
                          "operator", p->operator_name, "durability", durability_words[p->durability],
                          "commit_sites", p->commit_sites == 2 ? 2 : 1, "rule",
                          c->first.voters.rule == RULE_SITES ? "sites" : "majority", "voters",
                          c->first.voters.n, "primary", p->primary, "lease_ms_max", (int)p->lease_ms_max,
                          "passphrase", made->passphrase != NULL, "operator_passphrase",
                          made->operator_passphrase != NULL, "members", members, "notices", notices,
                          "dry_run", in->dry_run, "restore_to", p->restore_to, "adopted",
                          in->adoption.from.name[0] ? adopt_json(&in->adoption) : NULL));
}

/* A server that is adopted is stopped when its own member starts: last, so that the others are there by then. */
static void tell_next(struct output *out, const struct plan *p)
{
    static char paths[MEMBERS_MAX][FILE_PATH_SIZE];
    struct next_folder folders[MEMBERS_MAX];
    int n = 0, last = p->bootstrap == CONFIG_BOOTSTRAP_ADOPT ? (int)(plan_find(p, p->primary) - p->members) : -1;
    for (int i = 0; i <= p->n_members; i++) {
        int member = i < p->n_members ? i : last;
        if (member < 0 || (i < p->n_members && i == last))
            continue;
        snprintf(paths[n], sizeof paths[n], "%s/%s", p->out, p->members[member].name);
        folders[n] = (struct next_folder){paths[n], &p->members[member].mesh[0]};
        n++;
    }
    start_tell_steps(out, folders, n);
}

/* What node.conf sets, without its comments. */
static void print_settings(struct output *out, const char *text, const char *name)
{
    output_text(out, 2, "node.conf of %s:", name);
    output_blank(out);
    for (const char *line = text; *line; line += strcspn(line, "\n"), line += *line == '\n')
        if (*line != '#' && *line != '\n')
            fprintf(out->to, "    %.*s\n", (int)strcspn(line, "\n"), line);
    output_blank(out);
}

static void tell_settings(struct output *out, const struct init *in)
{
    output_text(out, 2, "When the cluster is running, admit applications with \"pgmesh hba add RULE\", and change "
                        "PostgreSQL parameters with \"pgmesh set NAME=VALUE\". Both apply to all servers.");
    if (in->sets_parameter)
        output_text(out, 2, "The parameters from --set pg.NAME are in each server's node.conf, where they override "
                            "\"pgmesh set\".");
    if (in->sets_rule)
        output_text(out, 2, "The rules from --set pg_hba are in each server's node.conf, where \"pgmesh hba\" cannot "
                            "change them.");
}

static void print_text(struct inspect *x, const struct init *in, const struct made *made)
{
    const struct plan *p = &in->plan;
    static const struct column columns[] = {{"MEMBER", 0, false}, {"ROLE", 2, false},    {"SITE", 3, false},
                                            {"VOTE", 4, false},   {"ADDRESS", 1, false}, {"DIR", 0, false}};
    const struct voters *v = &made->cluster.first.voters;
    output_text(&x->out, 2, "cluster %s %s \"%s\": %d members, %d voters, quorum rule %s, first primary %s",
                p->cluster, in->dry_run ? "would be created in" : "created in", p->out, p->n_members, v->n,
                v->rule == RULE_SITES ? "sites" : "majority", p->primary);
    output_blank(&x->out);
    struct table t = table_open(columns, 6);
    for (int i = 0; i < p->n_members; i++) {
        const struct plan_member *m = &p->members[i];
        table_cell(&t, TONE_STRONG, "%s", m->name);
        table_cell(&t, TONE_PLAIN, "%s", cluster_role_name(m->role));
        table_cell(&t, TONE_PLAIN, "%s", m->site);
        table_cell(&t, TONE_PLAIN, "%s", m->votes ? "yes" : "–");
        table_cell(&t, TONE_PLAIN, "%s", address_text(&m->mesh[0]));
        table_cell(&t, TONE_PLAIN, "%s/%s", p->out, m->name);
    }
    table_print(&x->out, &t);
    output_blank(&x->out);
    if (in->adoption.from.name[0] != '\0')
        adopt_tell(&x->out, &in->adoption);
    if (in->dry_run) {
        for (int i = 0; i < p->n_members; i++)
            print_settings(&x->out, made->node_conf[i], p->members[i].name);
        output_text(&x->out, 2, "Nothing was written. Omit --dry-run to create the directories.");
        return;
    }
    if (p->has_pods)
        init_kubernetes_tell(&x->out, made, in->starter);
    else if (p->no_vote_file)
        output_text(&x->out, 2, "Start every member, and then the cluster: pgmesh start%s",
                    p->bootstrap == CONFIG_BOOTSTRAP_ADOPT ? " --adopt" : "");
    else if (!in->start)
        tell_next(&x->out, p);
    if (!p->has_pods)
        output_text(&x->out, 2, "%s \"pgmesh status\" on any member to see the progress.",
                    in->start ? "Run" : "Then run");
    tell_settings(&x->out, in);
    output_text(&x->out, 2, "Keep \"%s/root.key\" offline: anyone who has it%s can act as any member.",
                p->out, made->passphrase ? " and its passphrase" : "");
    output_text(&x->out, 2,
                "Commands are signed with the key in \"%s/operator\"%s. The file pgmesh.conf in that "
                "directory configures the pgmesh command.", p->out,
                made->operator_passphrase ? ", encrypted with the same passphrase" : "");
}

/* ---- the passphrase ---------------------------------------------------------------------------------- */

/* Whoever reads an open root key can be any member, so that it stays open must be said. */
static int ask_passphrase(struct inspect *x, const struct init *in, struct passphrase *p)
{
    struct problem problem = {0};
    if (in->given[INIT_PASSPHRASE_FILE] == NULL && !secret_has_terminal())
        return output_fail(
            &x->out, EXIT_USAGE,
            "a passphrase for the root key is required, but no terminal is available",
            "Anyone who has the root key can act as any member of the cluster.",
            "Put the passphrase in a file with mode 0600, and use --passphrase-file FILE. If file "
            "permissions are protection enough, use --open-root-key.");
    return secret_new(x,
                      text("%s/root.key%s", in->plan.out, in->given[INIT_OPEN_OPERATOR_KEY] ? "" : " and operator.key"),
                      in->given[INIT_PASSPHRASE_FILE], p, &problem)
               ? EXIT_OK
               : output_problem(&x->out, EXIT_REFUSED, &problem);
}

static int make(struct inspect *x, struct init *in)
{
    static struct made made;
    const struct plan *p = &in->plan;
    struct passphrase passphrase;
    struct problem problem = {0};
    if (!make_target_free(p->out, &problem))
        return output_problem(&x->out, EXIT_REFUSED, &problem);
    int code = make_all(&made, p, &problem) ? EXIT_OK : output_problem(&x->out, EXIT_USAGE, &problem);
    in->start = in->start && !in->dry_run;
    bool starts_pods = p->has_pods && !in->given[INIT_NO_START] && !in->dry_run;
    made.complete = p->has_pods ? chart_values_create : NULL;
    if (code == EXIT_OK && init_settings_are_given()) {
        made.complete = init_settings_write;
        code = init_settings_sign(&made, &problem) ? EXIT_OK : output_problem(&x->out, EXIT_REFUSED, &problem);
    }
    if (code == EXIT_OK && starts_pods && !init_kubernetes_check(&problem))
        code = output_problem(&x->out, EXIT_REFUSED, &problem);
    if (code == EXIT_OK && in->start)
        code = init_start_check_names(x, &made.cluster);
    if (code == EXIT_OK && in->start)
        code = init_start_prepare(x, &made.cluster, &in->door);
    if (code == EXIT_OK && !in->given[INIT_OPEN_ROOT_KEY] && !in->dry_run) {
        code = ask_passphrase(x, in, &passphrase);
        made.passphrase = &passphrase;
        made.operator_passphrase = in->given[INIT_OPEN_OPERATOR_KEY] ? NULL : &passphrase;
    }
    if (code == EXIT_OK && !in->dry_run && !make_write(&made, p, &problem))
        code = output_problem(&x->out, EXIT_REFUSED, &problem);
    if (code == EXIT_OK && starts_pods)
        in->starter = init_kubernetes_start(x, &made);
    if (code == EXIT_OK) {
        for (int i = 0; i < p->n_notices; i++)
            output_notice(&x->out, p->notices[i].fact, p->notices[i].hint);
        if (x->out.json)
            print_json(x, in, &made);
        else
            print_text(x, in, &made);
        if (in->start)
            code = init_start(x, &made.cluster, p->out, &in->door);
    }
    make_close(&made);
    keys_wipe(&passphrase, sizeof passphrase);
    return code;
}

/* --start once more, after a lost terminal: what init had made there goes on.  Members that are named must be those. */
static int start_again(struct inspect *x, struct init *in, const struct cluster *c)
{
    const struct plan *p = &in->plan;
    bool other = p->cluster != NULL && strcmp(p->cluster, c->name) != 0;
    for (int i = 0; i < p->n_members; i++) {
        const struct cluster_member *m = cluster_find(c, p->members[i].name);
        other = other || m == NULL || m->member.role != p->members[i].role ||
                !address_equal(&m->mesh[0], &p->members[i].mesh[0]);
    }
    if (other)
        return output_fail(
            &x->out, EXIT_REFUSED,
            text("directory \"%s\" already contains cluster %s, with different members", p->out, c->name),
            NULL,
            text("To start that cluster, run pgmesh init --start --out %s. To discard it, see " START_OVER ".",
                 start_quote_word(p->out)));
    return init_start_again(x, c, p->out, &in->door);
}

static bool take_server(struct init *in, struct problem *err)
{
    if (!in->given[INIT_DURABILITY] && adopt_patroni_is_strict(in->adoption.from.data)) {
        in->plan.durability = DURABILITY_STRICT;
        adopt_add_note(&in->adoption, "Patroni has synchronous_mode_strict, so the durability is strict, and commits "
                                      "wait until a standby has joined. Use --durability to choose another.");
    }
    adopt_note_patroni(&in->adoption);
    return adopt_take(&in->adoption, &in->plan, err);
}

/* --bootstrap adopt with the data directory of a server on this host means the same as --adopt. */
static bool adopt(struct init *in, struct problem *err)
{
    if (in->given[INIT_ADOPT])
        return adopt_choose(&in->adoption, in->adopted, err) && take_server(in, err);
    if (in->plan.bootstrap != CONFIG_BOOTSTRAP_ADOPT)
        return true;
    if (!adopt_choose_planned(&in->adoption, &in->plan))
        return adopt_take_local_port(&in->plan, err);
    return take_server(in, err);
}

static bool plan_pods(struct init *in, struct problem *err)
{
    struct plan *p = &in->plan;
    if (!p->has_pods)
        return (in->given[INIT_NAMESPACE] == NULL && !in->given[INIT_NO_START]) ||
               problem_fact(err, "--namespace and --no-start work only with --kubernetes");
    if (in->start || in->given[INIT_ADOPT] || p->bootstrap == CONFIG_BOOTSTRAP_ADOPT)
        return problem_fact(err, "--kubernetes cannot be used with --start, or to adopt a server");
    if (init_settings_are_given()) {
        problem_fact(err, "--kubernetes cannot be used with --parameter or --hba");
        return problem_hint(err, "Run \"pgmesh set\" and \"pgmesh hba\" when the cluster has started.");
    }
    int databases = 0;
    for (int i = 0; i < p->n_members; i++)
        databases += p->members[i].role == ROLE_DATABASE;
    if (p->durability == DURABILITY_STRICT && databases < 3) {
        problem_fact(err, "--durability strict requires three database servers in Kubernetes");
        problem_detail(
            err,
            "With fewer servers, writes would stop whenever a Kubernetes node that runs one is drained.");
        return problem_hint(err, "With two, set up backups and a witness log first, and then run \"pgmesh "
                                 "durability strict\" (docs/deploy/kubernetes.md#strict-mode).");
    }
    return pods_plan(p, in->given[INIT_NAMESPACE] != NULL ? in->given[INIT_NAMESPACE] : "default", err);
}

int command_init(struct inspect *x)
{
    static struct init in;
    static char out[FILE_PATH_SIZE];
    static struct cluster found;
    struct plan *plan = &in.plan;
    struct problem problem = {0};
    const char *value;
    int code = EXIT_OK, option;
    in.given = x->given;
    plan_begin(plan);
    for (int i = x->at; i < x->argc; i++) /* it decides how the members before it are read */
        plan->has_pods = plan->has_pods || strcmp(x->argv[i], "--kubernetes") == 0;
    while ((option = args_next(x, &value, &code)) >= 0 || (option == ARGS_WORD && in.given[INIT_ADOPT] && !in.adopted))
        if (option == ARGS_WORD)
            in.adopted = value;
        else if ((code = take_option(x, &in, option, value)) != EXIT_OK)
            return code;
    if (option == ARGS_STOP)
        return code;
    if (option == ARGS_WORD)
        return usage(x, text("unexpected argument \"%s\"", value),
                     "Specify each member as --member NAME,ROLE,SITE,ADDRESS.");
    if (plan->out == NULL || *plan->out == '\0')
        return usage(x, "no output directory was specified", "Specify one with --out DIR.");
    if (in.given[INIT_OPEN_ROOT_KEY] && in.given[INIT_PASSPHRASE_FILE] != NULL)
        return usage(x, "--open-root-key cannot be used with --passphrase-file", NULL);
    if (!plan_pods(&in, &problem))
        return output_problem(&x->out, EXIT_USAGE, &problem);
    if (in.start && plan->no_vote_file)
        return usage(x, "--start cannot be used with --no-vote-file", NULL);
    if (in.start && x->out.json)
        return usage(x, "--start cannot be used with --output json", "Omit --start to create the directories and get the result as JSON.");
    snprintf(out, sizeof out, "%s", plan->out);
    for (size_t n = strlen(out); n > 1 && out[n - 1] == '/'; n--)
        out[n - 1] = '\0';
    plan->out = out;
    if (in.start && !in.dry_run && init_start_find(&found, out))
        return start_again(x, &in, &found);
    if (!adopt(&in, &problem) || !plan_check(plan, &problem))
        return output_problem(&x->out, EXIT_USAGE, &problem);
    code = make(x, &in);
    extra_files_close(&plan->beside);
    return code;
}
