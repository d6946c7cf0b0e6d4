/* persons.c: pgmesh operator: who may order what.
 *
 * A person is a member of the roster without a process (mesh/io/cluster/roster.h): name, role, key and validity under the root key's
 * signature.  Who is added or revoked is the root key's word alone; so no role, however high, makes itself another. */
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "mesh/cli/members/rekey.h"
#include "mesh/cli/members/revocation.h"
#include "mesh/cli/common/rootkey.h"
#include "mesh/cli/common/secret.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/cluster/roster_parameters.h"
#include "mesh/io/util/text.h"
#include "mesh/core/state/right.h"
#include "mesh/cli/members/compaction.h"
#include "mesh/io/system/json_fields.h"

enum { WORDS_MAX = 3, LIST_SIZE = 2048 };
static struct order order;

struct person {
    struct rootkey root;
    const char *name, *role, *out, *public, *valid, *new_passphrase;
    bool plain, no_two_persons;
};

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

/* Creates the key file p->out. */
static bool person_make_key(struct inspect *x, const struct person *p, uint8_t public[static KEY_SIZE],
                            struct problem *err)
{
    struct key key;
    keys_begin();
    keys_generate(&key, NULL);
    bool good = secret_write_key(x, p->out, &key, p->plain, x->key_passphrase, false, err);
    memcpy(public, key.public, KEY_SIZE);
    keys_wipe(&key, sizeof key);
    return good;
}

/* Reads --valid and --public into *m.  Call it before the root key's passphrase is asked for. */
static int person_read_options(struct order *o, const struct person *p, struct cluster_member *m)
{
    if (p->valid != NULL) {
        int64_t valid_s = units_ms(p->valid, QUANTITY_D) / QUANTITY_S;
        if (valid_s <= 0 || valid_s > REKEY_VALID_MAX_S)
            return usage(o->x, text("--valid: invalid value \"%s\"", p->valid),
                         "Specify a number of days, or a time with a unit, such as 12h.");
        m->until = time(NULL) + valid_s;
    }
    if (p->public != NULL && !hex_get(m->member.key, KEY_SIZE, p->public, strlen(p->public)))
        return usage(o->x, "--public: invalid public key",
                     text("A public key has %d hex digits.", 2 * KEY_SIZE));
    return EXIT_OK;
}

/* Gives *m the next number, its name, and the key that --out asks for. */
static int person_fill(struct order *o, const struct person *p, struct cluster_member *m)
{
    struct problem err = {0};
    snprintf(m->member.name, sizeof m->member.name, "%s", p->name);
    snprintf(m->member.site, sizeof m->member.site, "%s", o->cluster.members[0].member.site);
    if (p->out != NULL && !person_make_key(o->x, p, m->member.key, &err))
        return output_problem(&o->x->out, EXIT_REFUSED, &err);

    /* The prompt for the new key's passphrase may have taken long. */
    int code = client_roster(&o->client, &o->roster, &o->cluster);
    m->member.id = cluster_next_id(&o->cluster);
    return code;
}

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

/* ---- pgmesh operator renew ---- */

static int check_renewal(struct order *o, const struct person *p, struct cluster_member *m)
{
    const struct cluster_member *known = cluster_find(&o->cluster, p->name);
    if (known == NULL || !role_is_person(known->member.role))
        return output_fail(&o->x->out, EXIT_UNKNOWN, text("operator \"%s\" does not exist", p->name), NULL,
                           "\"pgmesh operator list\" lists the operators.");
    if (known->member.revoked)
        return output_fail(
            &o->x->out, EXIT_REFUSED, text("the key of %s is revoked", p->name), NULL,
            "Run \"pgmesh root compact\" to free the name, and add the operator with a new key.");

    if (p->role != NULL || (p->out != NULL && p->public != NULL))
        return usage(o->x,
                     p->role ? "\"operator renew\" cannot change an operator's role"
                             : "--out and --public cannot be used together",
                     NULL);
    if (p->valid == NULL && known->until != 0)
        return usage(o->x, text("--valid is required, because the key of %s has an expiry date", p->name),
                     "Specify --valid DAYS.");
    if (p->valid == NULL && p->out == NULL && p->public == NULL)
        return usage(o->x, "no new expiry or new key was specified",
                     "Specify --valid DAYS, or a new key with --out or --public.");

    *m = *known;
    return person_read_options(o, p, m);
}

static int extend_key(struct order *o, struct cluster_member *m, const struct key *root)
{
    char line[ROSTER_LINE_SIZE];
    int code = compaction_make_room(o, root, COMPACTION_FOR_LINE);
    cluster_certify(&o->cluster, m, root);
    roster_sign_member(line, &o->cluster, m, o->roster.version + 1, root);
    return code == EXIT_OK ? rootkey_tell_of_person(o, line, root) : code;
}

/* The new key gets a new number, so that nothing signed with the old one can ever count for it. */
static int replace_key(struct order *o, const struct person *p, struct cluster_member *m,
                       const struct key *root)
{
    member_id replaced = m->member.id;
    json_auto_t *pending = NULL;
    int code = person_fill(o, p, m);
    if (code != EXIT_OK)
        return code;
    cluster_certify(&o->cluster, m, root);
    code = compaction_replace_operator(o, root, replaced, m);
    if (code == EXIT_OK)
        code = revocation_confirm(o, p->name, &pending);
    else if (p->out != NULL && rootkey_was_refused(o, code) && cluster_member(&o->cluster, replaced))
        unlink(p->out);
    return code;
}

static int person_renew(struct inspect *x, const struct person *p)
{
    struct cluster_member m = {0};
    struct key root = {0};
    char until[CLOCK_TEXT_SIZE];
    bool new_key = p->out != NULL || p->public != NULL;

    int code = order_look(&order, x);
    if (code != EXIT_OK)
        return code;

    code = check_renewal(&order, p, &m);
    if (code == EXIT_OK && new_key)
        code = compaction_check_new_key(&order, p->name);
    if (code == EXIT_OK)
        code = rootkey_of(&order, &p->root, &root);
    if (code == EXIT_OK)
        code = new_key ? replace_key(&order, p, &m, &root) : extend_key(&order, &m, &root);
    keys_wipe(&root, sizeof root);
    if (code != EXIT_OK)
        return code;

    output_json(&x->out,
                json_pack("{s:s,s:s,s:s,s:I,s:b}", "cluster", order.cluster.name, "command", "operator",
                          "name", p->name, "until", (json_int_t)m.until, "new_key", (int)new_key));
    if (new_key)
        output_text(&x->out, 2, "%s has a new key, and the previous one is revoked", p->name);
    if (m.until != 0)
        output_text(&x->out, 2, "the key of %s is valid until %.10s", p->name,
                    clock_print(until, m.until * 1000000));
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
