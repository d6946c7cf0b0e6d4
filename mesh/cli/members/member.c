/* member.c: pgmesh durability and pgmesh member: what changes the record's own facts. */
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/cli/kubernetes/chart_apply.h"
#include "mesh/cli/kubernetes/chart_values.h"
#include "mesh/cli/kubernetes/helm.h"
#include "mesh/cli/kubernetes/pod_removal.h"
#include "mesh/cli/kubernetes/pods.h"
#include "mesh/cli/members/enlist.h"
#include "mesh/cli/spec/make.h"
#include "mesh/cli/members/member_address.h"
#include "mesh/cli/members/rekey.h"
#include "mesh/cli/operate/region.h"
#include "mesh/cli/members/replace.h"
#include "mesh/io/client/fault_tolerance.h"
#include "mesh/io/client/status_warnings.h"
#include "mesh/cli/common/show.h"
#include "mesh/io/client/pod_advice.h"
#include "mesh/io/client/spare.h"
#include "mesh/io/system/status_text.h"

enum { WORDS_MAX = 3, OFFLINE_WORDS_MAX = 1 + 2 * MEMBERS_MAX };
static struct order order;

/* In memory where that is to be had: the folder holds a key and passwords, open. */
static bool make_shelter(char path[static FILE_PATH_SIZE], struct problem *err)
{
    static const char *const places[] = {"/dev/shm", "/tmp"};
    for (size_t i = 0; i < sizeof places / sizeof places[0]; i++) {
        snprintf(path, FILE_PATH_SIZE, "%s/pgmesh-invite-XXXXXX", places[i]);
        if (mkdtemp(path) != NULL)
            return true;
    }
    return problem_fact(err, "could not create a directory in /dev/shm or /tmp");
}

/* All of "member invite SPEC", with a folder of its own that does not outlast it. */
static int invitation_give(struct order *o, struct enlist *e)
{
    static char out[FILE_PATH_SIZE];
    char shelter[FILE_PATH_SIZE - 16];
    struct problem err = {0};
    struct inspect *x = o->x;
    if (e->plan.out != NULL || e->sign != NULL)
        return usage(
            x, text("\"invite\" cannot be used with --%s", e->sign ? "sign" : "out"),
            "\"member invite\" does not write a member directory on this host. Use \"member add\" for that.");
    if (e->invitation.token_file != NULL && access(e->invitation.token_file, F_OK) == 0)
        return output_fail(&x->out, EXIT_REFUSED,
                           text("file \"%s\" already exists", e->invitation.token_file), NULL,
                           "Specify another file for the token.");
    if (!make_shelter(out, &err))
        return output_problem(&x->out, EXIT_REFUSED, &err);
    snprintf(shelter, sizeof shelter, "%s", out);
    strcat(out, "/member");
    e->plan.out = out;
    int code = enlist_member(o, e);
    make_remove(shelter);
    keys_wipe(&e->invitation.token, sizeof e->invitation.token);
    return code;
}

static void warn_of_strict_pods(struct inspect *x)
{
    static struct view then;

    view_read(&then, order.view.json);
    then.durability = DURABILITY_STRICT;
    if (pod_advice_applies(view_find(&then, then.primary)) && spare_is_barred_by_strict(&then))
        output_notice(&x->out, text("this blocks drains and upgrades: %s", spare_explain_cluster(&then)),
                      "Add a standby, or a witness log and backups (docs/deploy/kubernetes.md#strict-mode).");
}

static int change_durability(struct inspect *x, enum command_kind kind, const char *deed)
{
    int code = order_open(&order, x);
    if (code == EXIT_OK && kind == COMMAND_STRICT)
        warn_of_strict_pods(x);
    return code == EXIT_OK ? order_execute(&order, kind, deed, MEMBER_NONE) : code;
}

int command_durability(struct inspect *x)
{
    static const enum command_kind levels[] = {COMMAND_ASYNC, COMMAND_SYNC, COMMAND_STRICT};
    static const char *const deeds[] = {"set durability to async", "set durability to sync",
                                        "set durability to strict"};
    int code = EXIT_OK;
    if (!args_read(x, WORDS_MAX, NULL, &code))
        return code;
    char *const *word = x->words;
    int n = x->n_words;
    if (args_match(x, "sites", 2) && strcmp(word[1], "1") == 0)
        return change_durability(x, COMMAND_SITES_ONE, "allow commits in one site");
    if (args_match(x, "sites", 2) && strcmp(word[1], "2") == 0)
        return change_durability(x, COMMAND_SITES_TWO, "require commits in two sites");
    if (n == 1 && text_choice("near|any", word[0]) >= 0)
        return region_keep_near(x, text_choice("near", word[0]) == 0);
    int level = n == 1 ? text_choice("async|sync|strict", word[0]) : -1;
    if (level >= 0)
        return change_durability(x, levels[level], deeds[level]);
    if (n > 0 && strcmp(word[0], "sites") == 0)
        return usage(x, "the number of sites must be 1 or 2", "Use \"pgmesh durability sites 1\" or "
                                                              "\"pgmesh durability sites 2\".");
    return usage(
        x, n == 1 ? text("invalid durability \"%s\"", word[0]) : "exactly one durability mode is required",
        "Specify async, sync, strict, near, any or \"sites 1|2\".");
}

static int on_member(struct inspect *x, const char *name, enum command_kind kind, const char *deed)
{
    int code = order_look(&order, x);
    if (code != EXIT_OK)
        return code;
    const struct cluster_member *m = order_target(&order, name, false, &code);
    return m == NULL ? code : order_execute(&order, kind, deed, m->member.id);
}

/* Only a person at a terminal is asked, so that scripts keep working. */
static int warn_of_cost(struct inspect *x, const char *name, bool leaves, bool yes)
{
    int code = order_look(&order, x);
    if (code != EXIT_OK)
        return code;
    const struct view_member *m = view_find(&order.view, name);
    const char *cost = m != NULL ? fault_tolerance_cost(&order.view, m, leaves) : NULL;
    if (cost != NULL)
        output_notice(&x->out, text("this reduces fault tolerance: %s", cost),
                      status_warnings_advise_loss(m));
    if (cost == NULL || yes || !output_can_ask(&x->out) || output_ask(&x->out, "Continue?"))
        return EXIT_OK;
    return output_fail(&x->out, EXIT_REFUSED, "nothing was changed", NULL, NULL);
}

static int vote(struct inspect *x, const char *name, const char *how, bool yes)
{
    bool on;
    if (!text_on_off(&on, how))
        return usage(x, text("invalid value \"%s\": must be on or off", how),
                     "Use \"pgmesh member vote MEMBER on|off\".");
    int code = on ? EXIT_OK : warn_of_cost(x, name, false, yes);
    if (code != EXIT_OK)
        return code;
    return on_member(x, name, on ? COMMAND_VOTE_GIVE : COMMAND_VOTE_TAKE,
                     on ? "give a vote to" : "remove the vote of");
}

static bool is_in_set(struct inspect *x, const char *name)
{
    static struct view v;
    json_auto_t *answer = NULL;
    const struct view_member *m = view_ask(x, &v, &answer) == EXIT_OK ? view_find(&v, name) : NULL;
    return m == NULL || m - v.members >= v.n || m->in_sync;
}

/* Its host may be switched off once no commit waits for it, which is a moment after the order. */
static bool await_left_set(struct inspect *x, const char *name)
{
    enum { TRIES = 50, PAUSE_MS = 100 };
    bool quiet = x->out.quiet, in = true;
    x->out.quiet = true;
    for (int i = 0; in && i < TRIES; i++) {
        in = is_in_set(x, name);
        if (in)
            poll(NULL, 0, PAUSE_MS);
    }
    x->out.quiet = quiet;
    return !in;
}

static int maintenance(struct inspect *x, const char *name, const char *how)
{
    bool on;
    if (!text_on_off(&on, how))
        return usage(x, text("invalid value \"%s\": must be on or off", how),
                     "Use \"pgmesh member maintenance MEMBER on|off\".");
    int code = on_member(x, name, on ? COMMAND_REST : COMMAND_REST_END,
                         on ? "start maintenance of" : "end maintenance of");
    if (code == EXIT_OK && on && !await_left_set(x, name))
        output_notice(&x->out, text("%s is still a synchronous standby", name),
                      "Before you shut down its host, wait until \"pgmesh status\" no longer lists it as "
                      "synchronous.");
    return code;
}

enum {
    MEMBER_OUT,
    MEMBER_ROOT_KEY,
    MEMBER_PASSPHRASE_FILE,
    MEMBER_LIKE,
    MEMBER_SET,
    MEMBER_DAYS,
    MEMBER_REQUEST,
    MEMBER_SIGN,
    MEMBER_VALID,
    MEMBER_TOKEN_FILE,
    MEMBER_LIST,
    MEMBER_WITHDRAW,
    MEMBER_START,
    MEMBER_YES,
    MEMBER_KUBERNETES,
    MEMBER_CHART,
    MEMBER_NO_VOTE,
    MEMBER_NO_VOTE_FILE,
    MEMBER_OFFLINE
};
// clang-format off
const struct option_row options_member[] = {
    [MEMBER_OUT] = {"out", "DIR", "add: where to create the new member's directory"},
    [MEMBER_ROOT_KEY] = {"root-key", "FILE", "root key file that signs the change; with \"remove\", the member's certificate is "
    "revoked as well"},
    [MEMBER_PASSPHRASE_FILE] = {"passphrase-file", "FILE", "file (mode 0600) with the root key's "
                                                           "passphrase (default: prompt)"},
    [MEMBER_LIKE] = {"like", "DIR", "add, invite, replace: directory of an existing database server from which to "
                                       "copy settings and passwords"},
    [MEMBER_SET] = {"set", "OPTION=VALUE", "add, invite, replace: set an option in the new member's node.conf"},
    [MEMBER_DAYS] = {"days", "N", "add, invite, rotate, renew: how long the certificate is valid (default:"
                                  " no expiry)"},
    [MEMBER_REQUEST] = {"request", "FILE", "rotate: on the member's host, only write a signing request"},
    [MEMBER_SIGN] = {"sign", "FILE", "add, rotate: sign this request file, which was created on the member's host"},
    [MEMBER_VALID] = {"valid", "TIME", "invite: how long the token is valid, from 1min to 7d (default: 1h)"},
    [MEMBER_TOKEN_FILE] = {"token-file", "FILE", "invite: write the token to this file (mode 0600) instead"
                                                 " of showing it"},
    [MEMBER_LIST] = {"list", NULL, "invite: list the invitations on the member queried, and which have "
                                   "been used"},
    [MEMBER_WITHDRAW] = {"withdraw", "NAME", "invite: cancel the invitation for this member"},
    [MEMBER_START] = {"start", NULL,
                      "add: print the join command for the new host, wait for it, and give the member a "
                      "vote; repeat to resume"},
    [MEMBER_YES] = {"yes", NULL, "remove, vote off: do not ask before reducing fault tolerance"},
    [MEMBER_KUBERNETES] = {"kubernetes", "DIR", "add, remove, apply: the directory that \"init --kubernetes\" created; the SPEC "
                                                "of a pod is NAME,ROLE,ZONE; repeat to resume"},
    [MEMBER_CHART] = {"chart", "CHART", "with --kubernetes: run helm upgrade with this chart (default: only rewrite the values)"},
    [MEMBER_NO_VOTE] = {"no-vote", NULL, "add --start, replace: do not make the new member a voter"},
    [MEMBER_NO_VOTE_FILE] = {"no-vote-file", NULL, "add: create the directory without a vote file, for mounting "
                                                   "into a container"},
    [MEMBER_OFFLINE] = {"offline", NULL, "address: store the change in the stopped member that --config names; accepts "
                                         "several pairs of MEMBER and ADDRESS"},
    {NULL, NULL, NULL},
};
// clang-format on

static int add(struct inspect *x, struct enlist *e, const char *spec)
{
    struct problem problem = {0};
    if (!plan_member_add(&e->plan, spec, text("%.60s", spec), &problem))
        return output_problem(&x->out, EXIT_USAGE, &problem);
    if (e->start && (e->invitation.valid_s || e->sign != NULL || x->out.json))
        return usage(x, "--start works only with \"member add\"",
                     "Do not combine --start with \"member invite\", --valid, --sign or --output json.");
    if (e->plan.no_vote_file && (e->start || e->invitation.valid_s))
        return usage(x, "--no-vote-file cannot be used with --start or \"member invite\"", NULL);
    if (e->no_vote && !e->start)
        return usage(x, "--no-vote works only with \"member add --start\"",
                     "Without --start, a new member has no vote until you run \"pgmesh member vote\".");
    if (e->start && e->plan.out == NULL)
        e->plan.out = e->plan.members[0].name;
    return e->invitation.valid_s ? invitation_give(&order, e) : enlist_member(&order, e);
}

static int deploy_pod(struct order *o, struct enlist *e)
{
    const char *name = e->plan.members[0].name;
    struct problem err = {0};
    int code = client_roster(&o->client, &o->roster, &o->cluster);
    if (code != EXIT_OK)
        return code;
    if (!chart_values_update(e->kubernetes, &o->cluster, &o->roster, &o->view, &err))
        return output_problem(&o->x->out, EXIT_REFUSED, &err);
    output_text(&o->x->out, 2, "%s is a member of cluster %s; %s", name, o->cluster.name,
                e->chart != NULL ? "running helm upgrade" : text("now deploy the new values in \"%s\"", e->kubernetes));
    fflush(o->x->out.to);
    if (e->chart == NULL || helm_upgrade(&o->cluster, e->chart, e->kubernetes))
        return EXIT_OK;
    return output_fail(&o->x->out, EXIT_REFUSED, "helm upgrade failed",
                       text("%s was added to the cluster, but its pod may not have been created.", name),
                       "Correct the problem, and run the same command again to resume.");
}

/* The settings and passwords come from the directory of a database server, unless --like names one. */
static bool plan_pod(struct order *o, struct enlist *e, struct problem *err)
{
    static char like[FILE_PATH_SIZE];
    char kube_namespace[PODS_NAMESPACE_SIZE];
    if (!pods_find_namespace(&o->cluster, kube_namespace))
        return problem_fact(err, "no member of cluster %s runs in Kubernetes", o->cluster.name);
    for (int i = 0; e->like.folder == NULL && i < o->cluster.n; i++) {
        const struct cluster_member *m = &o->cluster.members[i];
        if (m->member.role != ROLE_DATABASE || !pods_include(&o->cluster, m, kube_namespace))
            continue;
        snprintf(like, sizeof like, "%s/%s", e->kubernetes, m->member.name);
        if (!inherit_open(&e->like, like, err))
            return false;
        e->like.drops_role = true;
    }
    e->plan.cluster = o->cluster.name;
    return inherit_take_settings(&e->like, &e->plan, err) && pods_plan(&e->plan, kube_namespace, err) &&
           plan_check_one(&e->plan, err);
}

/* The directory of --kubernetes supplies the configuration and the root key, unless options name others. */
static bool use_directory(struct inspect *x, struct enlist *e)
{
    static char config[FILE_PATH_SIZE], root_key[FILE_PATH_SIZE];
    x->config = x->config != NULL ? x->config : config;
    x->key_passphrase = x->key_passphrase != NULL ? x->key_passphrase : e->root_key.passphrase_file;
    e->root_key.file = e->root_key.file != NULL ? e->root_key.file : root_key;
    return file_path(config, e->kubernetes, "operator/pgmesh.conf") &&
           file_path(root_key, e->kubernetes, "root.key");
}

static int add_pod(struct order *o, struct enlist *e, const char *spec)
{
    static char out[FILE_PATH_SIZE];
    struct inspect *x = o->x;
    struct problem err = {0};
    if (e->plan.out != NULL || e->sign != NULL || x->out.json)
        return usage(x, "--kubernetes cannot be used with --out, --sign or --output json", NULL);
    e->plan.has_pods = e->plan.no_vote_file = e->start = true;
    if (!plan_member_add(&e->plan, spec, text("%.60s", spec), &err))
        return output_problem(&x->out, EXIT_USAGE, &err);
    if (e->plan.members[0].n_mesh > 0)
        return usage(x, "an address cannot be specified for a pod",
                     "Omit --kubernetes to add a witness outside Kubernetes.");
    if (!use_directory(x, e) || !file_path(out, e->kubernetes, e->plan.members[0].name))
        return usage(x, "the directory path is too long", NULL);
    e->plan.out = out;
    e->deliver = deploy_pod;
    int code = order_look(o, x);
    if (code != EXIT_OK)
        return code;
    if (!plan_pod(o, e, &err))
        return output_problem(&x->out, EXIT_USAGE, &err);
    if (e->chart != NULL &&
        !helm_check(&o->cluster, e->chart, &err)) /* now, because adding a member cannot be undone */
        return output_problem(&x->out, EXIT_REFUSED, &err);
    return enlist_run(o, e);
}

/* Does the record in force name the member, as a voter or a database?  If it cannot be told: yes. */
static bool in_record(struct order *o, member_id id)
{
    static struct certificate cert;
    json_auto_t *answer = NULL;
    if (client_ask_any(&o->client, json_pack("{s:s,s:b}", "command", "roster", "record", 1), &answer) !=
        EXIT_OK)
        return true;
    bool known = status_read_certificate(&cert, answer);
    return !known || record_voter(&cert.proposal.record, id) != NULL ||
           record_is_database(&cert.proposal.record, id);
}

static int take_out(struct inspect *x, const char *name)
{
    int code = order_look(&order, x);
    if (code != EXIT_OK)
        return code;
    const struct cluster_member *m = order_target(&order, name, false, &code);
    if (m != NULL && in_record(&order, m->member.id))
        return order_execute(&order, COMMAND_MEMBER_REMOVE, "remove", m->member.id);
    if (m != NULL)
        output_tone(&x->out, TONE_FAINT, 2, "%s is neither a voter nor a database server in the cluster "
                                            "state, so the cluster state needs no change",
                    name);
    return code;
}

/* Out of the record first: a voter or database that nobody hears any more would only be one that is down. */
static int removal(struct inspect *x, const char *name, const struct rootkey *root_key, bool yes)
{
    int code = warn_of_cost(x, name, true, yes);
    if (code == EXIT_OK)
        code = take_out(x, name);
    if (code == EXIT_WAITS && root_key != NULL)
        output_notice(&x->out, "the member's certificate has not been revoked yet",
                      "After a second admin has approved the removal, run the command again with --root-key "
                      "FILE to revoke the certificate.");
    if (code != EXIT_OK)
        return code;
    if (root_key->file != NULL)
        return enlist_revoke(&order, x, name, root_key);
    output_notice(&x->out, "the member's certificate is still valid: the member can connect, but cannot vote, "
                           "and keeps any access to PostgreSQL",
                  "To lock the member out, run the command again with --root-key FILE, which revokes the "
                  "certificate.");
    return EXIT_OK;
}

static int remove_pod(struct inspect *x, struct enlist *e, const char *name, bool yes)
{
    const struct pod_removal r = {.name = name, .folder = e->kubernetes, .chart = e->chart};
    if (x->out.json)
        return usage(x, "--kubernetes cannot be used with --output json", NULL);
    if (!use_directory(x, e))
        return usage(x, "the directory path is too long", NULL);
    int code = pod_removal_prepare(&order, x, &r);
    if (code == EXIT_OK)
        code = removal(x, name, &e->root_key, yes);
    return code == EXIT_OK ? pod_removal_finish(&order, x, &r) : code;
}

static int apply_directory(struct inspect *x, struct enlist *e)
{
    if (e->kubernetes == NULL)
        return usage(x, "\"member apply\" requires --kubernetes DIR", NULL);
    if (x->out.json)
        return usage(x, "--kubernetes cannot be used with --output json", NULL);
    if (!use_directory(x, e))
        return usage(x, "the directory path is too long", NULL);
    return chart_apply_directory(&order, x, e->kubernetes, e->chart);
}

static bool take_days(int64_t *valid_s, const char *value, struct problem *err)
{
    *valid_s = units_ms(value, QUANTITY_D) / QUANTITY_S;
    if (*valid_s > 0 && *valid_s <= REKEY_VALID_MAX_S)
        return true;
    problem_fact(err, "--days: invalid value \"%s\"", value);
    return problem_detail(
        err, "Specify a number of days from 1 to 36500, or a time with a unit, such as 12h.");
}

static bool take(struct enlist *e, struct rekey *r, int option, const char *value, struct problem *err)
{
    switch (option) {
    case MEMBER_OUT: e->plan.out = value; return true;
    case MEMBER_ROOT_KEY: e->root_key.file = r->root.file = value; return true;
    case MEMBER_PASSPHRASE_FILE: e->root_key.passphrase_file = r->root.passphrase_file = value; return true;
    case MEMBER_LIKE: return inherit_open(&e->like, value, err);
    case MEMBER_SET: return plan_set(&e->plan, value, err);
    case MEMBER_DAYS: return take_days(&r->valid_s, value, err) && (e->valid_s = r->valid_s);
    case MEMBER_REQUEST: r->request = value; return true;
    case MEMBER_SIGN: e->sign = r->sign = value; return true;
    case MEMBER_VALID: return invitation_valid(&e->invitation, value, err);
    case MEMBER_TOKEN_FILE: e->invitation.token_file = value; return true;
    case MEMBER_START: e->start = true; return true;
    case MEMBER_KUBERNETES: e->kubernetes = value; return true;
    case MEMBER_CHART: e->chart = value; return true;
    case MEMBER_NO_VOTE: e->no_vote = true; return true;
    case MEMBER_NO_VOTE_FILE: e->plan.no_vote_file = true; return true;
    }
    return true;
}

/* "invite SPEC", or one of its options instead. */
static int invite(struct inspect *x, struct enlist *e, const char *spec)
{
    const char *list = x->given[MEMBER_LIST], *withdraw = x->given[MEMBER_WITHDRAW];
    if ((spec != NULL) + (list != NULL) + (withdraw != NULL) != 1)
        return usage(x, "exactly one of SPEC, --list and --withdraw NAME is required", NULL);
    if (list)
        return invitation_list(&order, x);
    if (withdraw != NULL)
        return invitation_withdraw(&order, x, withdraw, &e->root_key);
    if (e->invitation.valid_s == 0)
        e->invitation.valid_s = INVITATION_VALID_S;
    return add(x, e, spec);
}

int command_member(struct inspect *x)
{
    static struct enlist e;
    struct rekey rekey = {.valid_s = -1};
    struct problem problem = {0};
    const char *const *word = (const char *const *)x->words, *value;
    int code = EXIT_OK, option;
    plan_begin(&e.plan);
    while ((option = args_next(x, &value, &code)) >= 0 ||
           (option == ARGS_WORD && x->n_words <= OFFLINE_WORDS_MAX))
        if (!take(&e, &rekey, option, value, &problem))
            return output_problem(&x->out, EXIT_USAGE, &problem);
    if (option == ARGS_STOP)
        return code;
    int n = x->n_words;
    bool offline = x->given[MEMBER_OFFLINE], yes = x->given[MEMBER_YES];
    order.x = x;
    if (option == ARGS_WORD || (n > WORDS_MAX && !offline))
        return usage(x, text("unexpected argument \"%s\"", offline ? value : word[WORDS_MAX]), NULL);
    if (offline)
        return n >= 3 && n % 2 == 1 && strcmp(word[0], "address") == 0
                   ? member_address_offline(&order, x, word + 1, (size_t)n / 2, &e.root_key)
                   : usage(x,
                           "--offline works only with \"member address MEMBER ADDRESS [MEMBER ADDRESS]...\"",
                           NULL);
    rekey.name = n == 2 ? word[1] : NULL;
    if (e.kubernetes != NULL && args_match(x, "add", 2) && !e.invitation.valid_s)
        return add_pod(&order, &e, word[1]);
    if (e.kubernetes != NULL && args_match(x, "remove", 2))
        return remove_pod(x, &e, word[1], yes);
    if (args_match(x, "apply", 1))
        return apply_directory(x, &e);
    if (e.kubernetes != NULL || e.chart != NULL)
        return usage(x, "--kubernetes works only with \"member add\", \"remove\" and \"apply\", "
                        "and --chart only with --kubernetes", NULL);
    if ((n == 1 || n == 2) && strcmp(word[0], "invite") == 0)
        return invite(x, &e, rekey.name);
    if (x->given[MEMBER_LIST] || x->given[MEMBER_WITHDRAW] || e.invitation.valid_s || e.invitation.token_file)
        return usage(x, "--valid, --token-file, --list and --withdraw work only with \"member invite\"",
                     NULL);
    if (args_match(x, "add", 2))
        return add(x, &e, word[1]);
    if (args_match(x, "vote", 3))
        return vote(x, word[1], word[2], yes);
    if (args_match(x, "maintenance", 3))
        return maintenance(x, word[1], word[2]);
    if (args_match(x, "remove", 2))
        return removal(x, word[1], &e.root_key, yes);
    if (n >= 2 && strcmp(word[0], "replace") == 0)
        return replace_member(&order, &e, word[1], n == 3 ? word[2] : NULL);
    if (args_match(x, "rotate", 2))
        return rekey_rotate(&order, x, &rekey);
    if (args_match(x, "address", 3))
        return member_address_change(&order, x, word[1], word[2], &e.root_key);
    if (args_match(x, "renew", 2))
        return rekey_renew(&order, x, &rekey);
    return usage(
        x, n == 0 ? "a subcommand is required" : "invalid arguments",
        "Use \"member add SPEC\", \"member invite SPEC\", \"member vote MEMBER on|off\", \"member rotate "
        "MEMBER\", \"member renew MEMBER\", \"member address MEMBER ADDRESS[,...]\", \"member maintenance "
        "MEMBER on|off\", \"member replace MEMBER [ADDRESS]\" or \"member remove MEMBER\".");
}
