/* persons.c: pgmesh operator, pgmesh pending, pgmesh approve: who may order what, and the second person.
 *
 * A person is a member of the roster without a process (mesh/io/cluster/roster.h): name, role, key and validity under the root key's
 * signature.  Who is added or revoked is the root key's word alone; so no role, however high, makes itself another. */
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "mesh/cli/operate/parameter.h"
#include "mesh/cli/members/revocation.h"
#include "mesh/cli/common/rootkey.h"
#include "mesh/cli/common/secret.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/cluster/roster_parameters.h"
#include "mesh/io/util/text.h"
#include "mesh/core/state/right.h"
#include "mesh/cli/members/compaction.h"
#include "mesh/cli/members/person_key.h"
#include "mesh/io/system/json_fields.h"

enum { WORDS_MAX = 3, LIST_SIZE = 2048 };
static struct order order;

enum {
    PERSON_ROLE,
    PERSON_ROOT_KEY,
    PERSON_PASSPHRASE,
    PERSON_OUT,
    PERSON_PUBLIC,
    PERSON_VALID,
    PERSON_PLAIN,
    PERSON_NEW_PASSPHRASE,
    PERSON_NO_TWO_PERSONS
};
const struct option_row options_operator[] = {
    [PERSON_ROLE] = {"role", "viewer|operator|admin", "add: the operator's role"},
    [PERSON_ROOT_KEY] = {"root-key", "FILE", "add, renew, remove: the cluster's root key"},
    [PERSON_PASSPHRASE] =
        {"passphrase-file", "FILE",
         "add, renew, remove: file (mode 0600) with the root key's passphrase (default: prompt)"},
    [PERSON_OUT] = {"out", "FILE",
                    "key, add, renew: where to create the operator key, encrypted with a passphrase"},
    [PERSON_PUBLIC] = {"public", "HEX", "add, renew: the public key printed by \"operator key\""},
    [PERSON_VALID] = {"valid", "DAYS", "add, renew: how long the key is valid (default: no expiry)"},
    [PERSON_PLAIN] = {"no-passphrase", NULL,
                      "key, add, renew, passphrase: leave the key unencrypted, for use by "
                      "a service"},
    [PERSON_NEW_PASSPHRASE] = {"new-passphrase-file", "FILE",
                               "passphrase: file (mode 0600) or fd:N with the new passphrase (default: "
                               "prompt)"},
    [PERSON_NO_TWO_PERSONS] = {"no-two-persons", NULL,
                               "add: turn two-person approval off, which a second admin would otherwise turn on"},
    {NULL, NULL, NULL},
};

/* ---- keys ------------------------------------------------------------------------------------------------------------- */

static int make_key(struct inspect *x, const struct person *p)
{
    struct problem err = {0};
    uint8_t public[KEY_SIZE];
    if (p->out == NULL)
        return usage(x, "no file was specified", "Specify where to create the key with --out FILE.");
    if (!person_make_key(x, p, public, &err))
        return output_problem(&x->out, EXIT_REFUSED, &err);
    const char *hex = text_hex(public, KEY_SIZE);
    output_json(&x->out, json_pack("{s:s,s:s,s:b}", "key", p->out, "public", hex, "passphrase", !p->plain));
    output_text(&x->out, 2, "created key file \"%s\"; the public key is", p->out);
    output_text(&x->out, 2, "%s", hex);
    return EXIT_OK;
}

/* Another passphrase for the file of a key, one, or none; no member is asked. */
static int change_passphrase(struct inspect *x, const struct person *p)
{
    struct problem err = {0};
    struct key key;
    const char *path = secret_path(x, "");
    if (path == NULL)
        return usage(x, "no key file was specified", "Specify your key file with --key FILE.");
    keys_begin();
    bool good = secret_key(path, x->key_passphrase, false, &key, NULL, &err) &&
                secret_write_key(x, path, &key, p->plain, p->new_passphrase, true, &err);
    keys_wipe(&key, sizeof key);
    if (!good)
        return output_problem(&x->out, EXIT_REFUSED, &err);
    output_json(&x->out, json_pack("{s:s,s:b}", "key", path, "passphrase", !p->plain));
    output_tone(&x->out, TONE_GOOD, 2, "\"%s\" is %s", path,
                p->plain ? "unencrypted, and protected only by its file permissions"
                         : "encrypted with the new passphrase");
    return EXIT_OK;
}

/* ---- the list ------------------------------------------------------------------------------------------------------------ */

static int ask_persons(struct order *o, json_t **answer)
{
    return client_ask(&o->client, json_pack("{s:s}", "command", "persons"), answer);
}

static const char *standing(const json_t *one)
{
    return FIELD_FLAG(one, revoked) ? "revoked" : FIELD_FLAG(one, valid) ? "valid" : "not valid now";
}

static void print_persons(struct inspect *x, const json_t *answer)
{
    static const struct column columns[] = {
        {"NAME", 0, false}, {"ROLE", 0, false}, {"KEY", 0, false}, {"UNTIL", 1, false}};
    size_t i;
    json_t *one;
    struct table t = table_open(columns, 4);
    json_array_foreach(FIELD(answer, persons), i, one)
    {
        char when[CLOCK_TEXT_SIZE];
        long long until = FIELD_NUMBER(one, until, 0);
        table_cell(&t, TONE_STRONG, "%s", FIELD_TEXT(one, name));
        table_cell(&t, TONE_PLAIN, "%s", FIELD_TEXT(one, role));
        table_cell(&t, FIELD_FLAG(one, valid) ? TONE_PLAIN : TONE_WARN, "%s", standing(one));
        table_cell(&t, TONE_PLAIN, "%.10s", until == 0 ? "–" : clock_print(when, until * 1000000));
    }
    table_print(&x->out, &t);
    output_blank(&x->out);
    output_text(
        &x->out, 2,
        FIELD_FLAG(answer, two_persons)
            ? "Destructive commands require two admins (a failover with data loss, member remove, "
              "durability async)."
            : "Destructive commands require one admin. They require two if the cluster has a second admin, "
              "unless \"pgmesh operator two-persons\" is off.");
}

static int list(struct inspect *x)
{
    json_t *answer;
    int code = client_open(&order.client, x);
    if (code != EXIT_OK || (code = ask_persons(&order, &answer)) != EXIT_OK)
        return code;
    print_persons(x, answer);
    output_json(&x->out, answer);
    return EXIT_OK;
}

/* ---- added, removed ------------------------------------------------------------------------------------------------------ */

static int check_person(struct order *o, const struct person *p, struct member *m)
{
    struct inspect *x = o->x;
    static const enum role roles[] = {ROLE_VIEWER, ROLE_OPERATOR, ROLE_ADMIN};
    int role = p->role == NULL ? -1 : text_choice("viewer|operator|admin", p->role);
    if (role < 0)
        return usage(
            x, p->role == NULL ? "no role was specified" : text("invalid operator role \"%s\"", p->role),
            "Specify --role viewer, operator or admin.");
    m->role = roles[role];
    if (!cluster_name_valid(p->name))
        return usage(x, text("invalid name \"%s\"", p->name),
                     "A name starts with a lower-case letter, followed by letters, digits, \"-\" and \"_\".");
    if ((p->out == NULL) == (p->public == NULL))
        return usage(x, "exactly one of --out and --public is required",
                     "--out FILE creates a key, and --public HEX certifies one that the operator has "
                     "created.");
    const struct cluster_member *known = cluster_find(&o->cluster, p->name);
    if (known != NULL && known->member.revoked)
        return output_fail(&x->out, EXIT_REFUSED, text("the name \"%s\" is already in use", p->name),
                           "The name belongs to a revoked key, and cannot be reused until \"pgmesh root "
                           "compact\" is run.",
                           "Choose another name, or run \"pgmesh root compact\".");
    if (known != NULL)
        return output_fail(&x->out, EXIT_REFUSED, text("the name \"%s\" is already in use", p->name), NULL,
                           role_is_person(known->member.role)
                               ? text("To extend or replace the key, run \"pgmesh operator renew %s\".", p->name)
                               : "Choose another name.");
    return compaction_check_place(o, COMPACTION_FOR_OPERATOR);
}

static void tell_added(struct order *o, const struct person *p, const struct cluster_member *m)
{
    json_auto_t *answer = NULL;
    struct output *out = &o->x->out;
    bool two = ask_persons(o, &answer) == EXIT_OK && FIELD_FLAG(answer, two_persons);
    const char *hex = text_hex(m->member.key, KEY_SIZE);
    output_json(out, json_pack("{s:s,s:s,s:s,s:s,s:s,s:s?,s:b}", "cluster", o->cluster.name, "command",
                               "operator", "name", p->name, "role", p->role, "public", hex, "key", p->out,
                               "two_persons", two));
    output_text(out, 2, "%s is %s of cluster %s", p->name, right_role_name(m->member.role), o->cluster.name);
    if (p->out != NULL)
        output_text(out, 2, "the key is in \"%s\"", p->out);
    if (two)
        output_text(out, 2, "destructive commands now require two admins");
}

/* This comes before the question for the root key's passphrase, so that Ctrl-C still changes nothing. */
static void warn_of_two_persons(struct order *o, const struct person *p, const struct cluster_member *m)
{
    static struct cluster after;
    cluster_judge_persons(&o->cluster, time(NULL));
    after = o->cluster;
    if (after.n < CLUSTER_ENTRIES_MAX)
        after.members[after.n++] = *m;
    if (!p->no_two_persons && !parameters_take_two(&o->cluster) && parameters_take_two(&after))
        output_notice(&o->x->out,
                      "a second admin turns on two-person approval: removing a member, changing pg_hba rules and "
                      "other dangerous commands will then need both admins",
                      "To decline this, use --no-two-persons. To undo it later, run \"pgmesh operator two-persons "
                      "off --root-key FILE\".");
}

/* The setting comes first, so that approval is not required even for a moment. */
static void sign_person(char lines[static 2 * ROSTER_LINE_SIZE], const struct order *o, const struct person *p,
                        const struct cluster_member *m, const struct key *root)
{
    size_t n = 0;
    if (p->no_two_persons) {
        roster_sign_two_persons(lines, &o->cluster, TWO_PERSONS_OFF, o->roster.version + 1, root);
        n = strlen(lines);
        lines[n++] = '\n';
    }
    roster_sign_member(lines + n, &o->cluster, m, o->roster.version + 1, root);
}

static int add(struct inspect *x, const struct person *p)
{
    struct cluster_member m = {0};
    struct key root = {0};
    char line[2 * ROSTER_LINE_SIZE];
    int code = order_look(&order, x);
    if (code != EXIT_OK)
        return code;
    if ((code = check_person(&order, p, &m.member)) == EXIT_OK && (code = person_read_options(&order, p, &m)) == EXIT_OK) {
        warn_of_two_persons(&order, p, &m);
        code = rootkey_of(&order, &p->root, &root);
    }
    if (code == EXIT_OK)
        code = compaction_make_room(&order, &root, COMPACTION_FOR_OPERATOR);
    if (code == EXIT_OK && (code = person_fill(&order, p, &m)) == EXIT_OK) {
        cluster_certify(&order.cluster, &m, &root);
        sign_person(line, &order, p, &m, &root);
        if ((code = rootkey_tell_of_person(&order, line, &root)) == EXIT_OK)
            tell_added(&order, p, &m);
        else if (p->out != NULL && rootkey_was_refused(&order, code) && !cluster_find(&order.cluster, p->name))
            unlink(p->out);
    }
    keys_wipe(&root, sizeof root);
    return code;
}

static int admins_of(const struct cluster *c, member_id but)
{
    int n = 0;
    for (int i = 0; i < c->n; i++)
        n += c->members[i].member.role == ROLE_ADMIN && !c->members[i].member.revoked &&
             c->members[i].member.id != but;
    return n;
}

/* The root key signs anew what a person has set, and nobody can tell any more whose it was: now is the time to look at it. */
static void tell_parameters_of(struct order *o, const struct member *m)
{
    char names[LIST_SIZE] = "";
    struct text t = {names, sizeof names, 0};
    struct parameter_line l;
    for (int i = 0; i < o->roster.n; i++)
        if (o->roster.line[i].kind == ROSTER_PARAMETER && parameter_line_read(&l, o->roster.line[i].text) &&
            l.has_value && l.who == m->id && strncmp(l.is.name, "pgmesh.", 7) != 0)
            text_put(&t, "%s%s", t.used ? " " : "", l.is.name);
    if (t.used)
        output_notice(
            &o->x->out, text("the cluster-wide parameters that %s set remain in effect: %s", m->name, names),
            text("\"pgmesh show\" lists the values. If that key was stolen, run pgmesh unset %s", names));
    if (m->role == ROLE_ADMIN && parameters_version(&o->roster) > 1)
        output_notice(&o->x->out, text("%s may have made settings whose author is no longer recorded", m->name),
                      "If that key was stolen, check all of \"pgmesh show\", \"pgmesh hba\" and \"pgmesh backup\".");
}

static int remove_person(struct inspect *x, const struct person *p)
{
    int code = order_look(&order, x);
    if (code != EXIT_OK)
        return code;
    const struct cluster_member *m = cluster_find(&order.cluster, p->name);
    if (m == NULL || !role_is_person(m->member.role))
        return output_fail(&x->out, EXIT_UNKNOWN,
                           text("\"%s\" is not an operator of cluster %s", p->name, order.cluster.name),
                           m != NULL ? "The name belongs to a database server, a witness or an observer."
                                     : NULL,
                           m != NULL ? "Use \"pgmesh member remove\" instead."
                                     : "\"pgmesh operator list\" lists the operators.");
    json_auto_t *pending = NULL;
    if ((code = rootkey_revoke(&order, &p->root, m->member.id)) != EXIT_OK ||
        (code = revocation_confirm(&order, p->name, &pending)) != EXIT_OK)
        return code;
    output_json(&x->out, json_pack("{s:s,s:s,s:s,s:b,s:O}", "cluster", order.cluster.name, "command",
                                   "operator", "name", p->name, "revoked", 1, "pending_on", pending));
    output_text(&x->out, 2, "the key of %s is revoked%s", p->name,
                revocation_is_everywhere(pending) ? ": members no longer accept its commands" : "");
    tell_parameters_of(&order, &m->member);
    revocation_name_secrets(&order, p->name, m->member.role);
    if (admins_of(&order.cluster, m->member.id) == 0)
        output_notice(
            &x->out,
            "no operator with the admin role is left: durability, votes and members cannot be changed",
            "Add one with the root key: pgmesh operator add NAME --role admin.");
    return EXIT_OK;
}

/* The rule of two: from the second admin on, always, or never. */
static int set_two_persons(struct inspect *x, const struct person *p)
{
    char line[ROSTER_LINE_SIZE];
    static const enum two_persons choices[] = {TWO_PERSONS_AUTO, TWO_PERSONS_ON, TWO_PERSONS_OFF};
    int choice = text_choice("auto|on|off", p->name);
    struct key root = {0};
    json_auto_t *answer = NULL;
    if (choice < 0)
        return usage(x, text("invalid value \"%s\"", p->name), "Valid values are auto, on and off.");
    enum two_persons when = choices[choice];
    int code = order_look(&order, x);
    if (code != EXIT_OK)
        return code;
    int admins = admins_of(&order.cluster, MEMBER_NONE);
    if (when == TWO_PERSONS_ON && admins < 2)
        return output_fail(
            &x->out, EXIT_REFUSED, "two-person approval requires at least two admins",
            text("There %s %d admin%s.", admins == 1 ? "is" : "are", admins, admins == 1 ? "" : "s"),
            "Add another admin first: pgmesh operator add NAME --role admin.");
    if ((code = rootkey_of(&order, &p->root, &root)) == EXIT_OK) {
        roster_sign_two_persons(line, &order.cluster, when, order.roster.version + 1, &root);
        code = rootkey_tell_of_person(&order, line, &root);
    }
    keys_wipe(&root, sizeof root);
    if (code != EXIT_OK || (code = ask_persons(&order, &answer)) != EXIT_OK)
        return code;
    output_json(&x->out, json_incref(answer));
    output_text(&x->out, 2, "destructive commands require %s",
                FIELD_FLAG(answer, two_persons) ? "two admins" : "one admin");
    return EXIT_OK;
}

int command_operator(struct inspect *x)
{
    int code = EXIT_OK;
    if (!args_collect(x, WORDS_MAX, &code))
        return code;
    const struct person p = {.root = {x->given[PERSON_ROOT_KEY], x->given[PERSON_PASSPHRASE]},
                             .name = x->words[1],
                             .role = x->given[PERSON_ROLE],
                             .out = x->given[PERSON_OUT],
                             .public = x->given[PERSON_PUBLIC],
                             .valid = x->given[PERSON_VALID],
                             .new_passphrase = x->given[PERSON_NEW_PASSPHRASE],
                             .plain = x->given[PERSON_PLAIN],
                             .no_two_persons = x->given[PERSON_NO_TWO_PERSONS]};
    if (p.no_two_persons && (!args_match(x, "add", 2) || p.role == NULL || text_choice("admin", p.role) != 0))
        return usage(x, "--no-two-persons works only with \"operator add NAME --role admin\"", NULL);
    if (args_match(x, "key", 1))
        return make_key(x, &p);
    if (args_match(x, "passphrase", 1))
        return change_passphrase(x, &p);
    if (args_match(x, "list", 1))
        return list(x);
    if (args_match(x, "add", 2))
        return add(x, &p);
    if (args_match(x, "renew", 2))
        return person_renew(x, &p);
    if (args_match(x, "remove", 2))
        return remove_person(x, &p);
    if (args_match(x, "two-persons", 2))
        return set_two_persons(x, &p);
    return usage(
        x, x->n_words == 0 ? "a subcommand is required" : "invalid arguments",
        "Use \"operator list\", \"operator key\", \"operator passphrase\", \"operator add NAME\", "
        "\"operator renew NAME\", \"operator remove NAME\" or \"operator two-persons auto|on|off\".");
}

/* ---- what waits ------------------------------------------------------------------------------------------------------------ */

int command_pending(struct inspect *x)
{
    static const struct column columns[] = {{"NUMBER", 0, false},
                                            {"BY", 0, false},
                                            {"COMMAND", 0, false},
                                            {"EXPIRES IN", 1, true},
                                            {"REASON", 2, false}};
    json_t *answer, *one;
    size_t i;
    int code = EXIT_OK;
    if (!args_none(x, &code) || (code = client_open(&order.client, x)) != EXIT_OK ||
        (code = ask_persons(&order, &answer)) != EXIT_OK)
        return code;
    json_t *parameters = parameter_waiting(&order.client);
    json_object_set_new(answer, "parameters", parameters);
    if (json_array_size(FIELD(answer, pending)) + json_array_size(parameters) == 0)
        output_text(&x->out, 0, "No command is waiting for approval.");
    struct table t = table_open(columns, 5);
    json_array_foreach(FIELD(answer, pending), i, one)
    {
        table_cell(&t, TONE_STRONG, "%s", FIELD_TEXT(one, number));
        table_cell(&t, TONE_PLAIN, "%s", FIELD_TEXT(one, by));
        table_cell(&t, TONE_PLAIN, "%s %s%s", FIELD_TEXT(one, command), FIELD_TEXT(one, target),
                   FIELD_FLAG(one, allow_data_loss) ? ", data may be lost" : "");
        table_cell(&t, TONE_PLAIN, "%lld s", FIELD_NUMBER(one, left_s, 0));
        table_cell(&t, TONE_FAINT, "%s", FIELD_TEXT(one, why));
    }
    json_array_foreach(parameters, i, one)
    {
        table_cell(&t, TONE_STRONG, "%s", FIELD_TEXT(one, number));
        table_cell(&t, TONE_PLAIN, "%s", FIELD_TEXT(one, by));
        table_cell(&t, TONE_PLAIN, "%s",
                   FIELD_FLAG(one, unset) ? text("unset %s", FIELD_TEXT(one, name))
                                          : text("set %s=%s", FIELD_TEXT(one, name), FIELD_TEXT(one, value)));
        table_cell(&t, TONE_PLAIN, "–");
        table_cell(&t, TONE_FAINT, "%s", "");
    }
    if (t.n_cells > 0)
        table_print(&x->out, &t);
    output_json(&x->out, answer);
    return EXIT_OK;
}

/* The order of that number, or of the one that begins so, as its first signature covers it. */
static bool find_order(const json_t *answer, const char *number, struct command *m)
{
    uint8_t bytes[STATEMENT_MAX];
    const char *hex = NULL;
    size_t i;
    json_t *one;
    json_array_foreach(FIELD(answer, pending), i, one)
    {
        if (strncmp(FIELD_TEXT(one, number), number, strlen(number)) != 0)
            continue;
        if (hex != NULL)
            return false;
        hex = FIELD_TEXT(one, order);
    }
    size_t n = hex != NULL ? strlen(hex) / 2 : 0;
    return n > 0 && n <= sizeof bytes && hex_get(bytes, n, hex, strlen(hex)) && wire_get_command(m, bytes, n);
}

/* What is signed is what stands in the bytes, whatever the member says of them. */
static int check_order(struct order *o, const struct command *m)
{
    uint8_t bytes[STATEMENT_MAX];
    const struct cluster_member *who = cluster_member(&o->cluster, m->who);
    if (who == NULL || !right_reaches(who->member.role, right_role(m)) ||
        !sign_holds(m->signature, who->member.key, bytes, command_bytes(bytes, &o->cluster.id, m)))
        return output_fail(
            &o->x->out, EXIT_REFUSED, "cannot approve the command: the signature of the operator who "
                                      "submitted it is invalid",
            "The command was not signed by an operator who may run this command in this cluster.", NULL);
    if (m->who == o->who->member.id)
        return output_fail(&o->x->out, EXIT_PERMISSION, "permission denied: you cannot approve your own command",
                           "A different admin must approve it.",
                           "\"pgmesh operator list\" shows each operator's role.");
    if (!right_reaches(o->who->member.role, right_role(m)))
        return output_fail(
            &o->x->out, EXIT_PERMISSION,
            text("permission denied: %s is %s", o->who->member.name, right_role_name(o->who->member.role)),
            text("\"%s\" requires %s.", right_deed_of(m), right_role_name(right_role(m))),
            "\"pgmesh operator list\" shows each operator's role.");
    return EXIT_OK;
}

int command_approve(struct inspect *x)
{
    json_auto_t *answer = NULL;
    int code = EXIT_OK;
    if (!args_collect(x, 1, &code))
        return code;
    const char *number = x->words[0];
    if (x->n_words != 1 || *number == '\0')
        return usage(x,
                     number == NULL ? "no command was specified"
                                    : text("unexpected argument \"%s\"", x->words[x->n_words - 1]),
                     "Specify the number of the command to approve, as shown by \"pgmesh pending\".");
    if ((code = order_look(&order, x)) != EXIT_OK || parameter_approve_number(&order, number, &code))
        return code;
    struct command *m = &order.command;
    if ((code = ask_persons(&order, &answer)) == EXIT_OK && !find_order(answer, number, m))
        code = output_fail(&x->out, EXIT_UNKNOWN, text("no command \"%s\" is waiting for approval", number),
                           "The command may have been executed already. A command also expires after ten "
                           "minutes, or when the cluster state changes.",
                           "\"pgmesh pending\" lists the commands that await approval. You may have to run"
                           " the original command again.");
    if (code != EXIT_OK || (code = order_unlock(&order)) != EXIT_OK ||
        (code = check_order(&order, m)) != EXIT_OK)
        return code;
    const char *target = m->target == MEMBER_NONE ? "" : cluster_member_name(&order.cluster, m->target);
    snprintf(order.deed, sizeof order.deed, "%s %s", right_deed_of(m), target);
    output_tone(&x->out, TONE_FAINT, 2, "%s requests: %s %s%s", cluster_member_name(&order.cluster, m->who),
                right_deed_of(m), target, m->allow_data_loss ? ", data may be lost" : "");
    return order_approve(&order);
}
