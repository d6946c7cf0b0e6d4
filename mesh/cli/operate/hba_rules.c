/* hba_rules.c: see hba_rules.h. */
#include "mesh/cli/operate/hba_rules.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/cli/operate/parameter.h"
#include "mesh/cli/operate/parameter_submit.h"
#include "mesh/cli/pgconf/hba.h"
#include "mesh/cli/pgconf/server_check.h"
#include "mesh/io/cluster/roster_parameters.h"
#include "mesh/io/lists/list_store.h"
#include "mesh/io/system/json_fields.h"

enum { OPTION_BEFORE, OPTION_DRY_RUN, OPTION_ROOT_KEY, OPTION_PASSPHRASE_FILE };
const struct option_row options_hba[] = {
    [OPTION_BEFORE] = {"before", "NUMBER", "with add: insert before this rule, instead of at the end"},
    [OPTION_DRY_RUN] = {"dry-run", NULL, "check and show the new rules, but change nothing"},
    [OPTION_ROOT_KEY] =
        {"root-key", "FILE",
         "sign with the root key instead of an admin's; this needs no approval, so a rule can be removed however full the roster is"},
    [OPTION_PASSPHRASE_FILE] = {"passphrase-file", "FILE",
                                "file (mode 0600) with the root key's passphrase (default: prompt)"},
    {NULL, NULL, NULL},
};

enum verb { VERB_SHOW, VERB_ADD, VERB_REMOVE, VERB_SET, VERBS };
enum { WORDS_MAX = 128 };

struct request {
    enum verb verb;
    char *const *words; /* those after the verb */
    int n_words;
};

static struct order order;
static struct parameters parts;
static struct parameter_change change;
static char old_rules[HBA_LIST_SIZE], new_rules[HBA_LIST_SIZE];

/* ---- the new list ------------------------------------------------------------------------------------------ */

static int count_rules(const char *rules)
{
    uint32_t count;
    hba_rules_digest(rules, &count);
    return (int)count;
}

/* Returns the number in `word` if a rule has it, or 0. */
static int read_number(const char *rules, const char *word)
{
    char *end;
    long number = strtol(word, &end, 10);
    return *end == '\0' && number >= 1 && number <= count_rules(rules) ? (int)number : 0;
}

static int refuse_unknown(struct inspect *x, const char *word)
{
    return output_fail(&x->out, EXIT_UNKNOWN, text("there is no cluster-wide rule \"%s\"", word), NULL,
                       "\"pgmesh hba\" lists the rules with their numbers.");
}

/* Appends the rules of `source` that are not in the list already. */
static int append_rules(struct inspect *x, struct text *list, const char *source)
{
    char rule[HBA_RULE_SIZE];
    struct problem p = {0};
    struct text_lines lines = {.next = source, .end = source + strlen(source)};
    /* The search for duplicates takes quadratic time, so the rules are counted first. */
    if (count_rules(source) > HBA_LIST_RULES_MAX)
        return hba_refuse_too_many(&x->out);
    while (hba_rule_next(&lines, rule)) {
        if (!hba_rule_check_shared(rule, &p))
            return output_problem(&x->out, EXIT_REFUSED, &p);
        int number = hba_find_line(list->at, rule);
        if (number > 0)
            output_notice(&x->out, text("rule %d already exists: \"%s\"", number, rule), NULL);
        else
            text_put(list, "%s\n", rule);
    }
    return EXIT_OK;
}

static int add_rules(struct inspect *x, const struct request *r, const char *old, struct text *list)
{
    char rule[HBA_RULE_SIZE];
    struct text_lines lines = {.next = old, .end = old + strlen(old)};
    const char *place = x->given[OPTION_BEFORE];
    int before = place != NULL ? read_number(old, place) : count_rules(old) + 1, code = EXIT_OK;
    if (before == 0)
        return refuse_unknown(x, place);

    for (int i = 1; i < before && hba_rule_next(&lines, rule); i++)
        text_put(list, "%s\n", rule);
    for (int i = 0; code == EXIT_OK && i < r->n_words; i++)
        code = count_rules(r->words[i]) == 0 || strpbrk(r->words[i], " \t") == NULL
                   ? usage(x, text("\"%s\" is not a rule", r->words[i]),
                           "Put each rule in quotes: pgmesh hba add 'host all all 10.0.0.0/8 scram-sha-256'")
                   : append_rules(x, list, r->words[i]);

    /* The first rule that matches decides, so one that stood further down has moved. */
    while (hba_rule_next(&lines, rule))
        if (hba_find_line(list->at, rule) == 0)
            text_put(list, "%s\n", rule);
    return code;
}

static int remove_rules(struct inspect *x, const struct request *r, const char *old, struct text *list)
{
    char rule[HBA_RULE_SIZE];
    int numbers[WORDS_MAX];

    /* All arguments are resolved first, so that each number refers to the list as the user saw it. */
    for (int i = 0; i < r->n_words; i++) {
        struct text_lines word = {.next = r->words[i], .end = r->words[i] + strlen(r->words[i])};
        hba_rule_next(&word, rule);
        numbers[i] = read_number(old, rule);
        if (numbers[i] == 0)
            numbers[i] = hba_find_line(old, rule);
        if (numbers[i] == 0)
            return refuse_unknown(x, r->words[i]);
    }

    struct text_lines lines = {.next = old, .end = old + strlen(old)};
    while (hba_rule_next(&lines, rule)) {
        bool removed = false;
        for (int i = 0; i < r->n_words; i++)
            removed = removed || numbers[i] == lines.number;
        if (!removed)
            text_put(list, "%s\n", rule);
    }
    return EXIT_OK;
}

static int load_rules(struct inspect *x, const char *path, struct text *list)
{
    struct problem p = {0};
    size_t n;
    char *source = hba_read(strcmp(path, "-") == 0 ? "/dev/stdin" : path, &n, &p);
    if (source == NULL)
        return output_problem(&x->out, EXIT_REFUSED, &p);
    /* An empty file is more often the result of a failed command than a wish to shut everybody out. */
    int code = count_rules(source) > 0
                   ? append_rules(x, list, source)
                   : output_fail(&x->out, EXIT_REFUSED, text("\"%s\" contains no rules", path), NULL,
                                 "Use \"pgmesh hba remove\" to remove rules.");
    free(source);
    return code;
}

static int build_list(struct inspect *x, const struct request *r, const char *old, struct text *list)
{
    int code;
    if (r->verb == VERB_ADD)
        code = add_rules(x, r, old, list);
    else if (r->verb == VERB_REMOVE)
        code = remove_rules(x, r, old, list);
    else
        code = load_rules(x, r->words[0], list);

    if (code == EXIT_OK && (list->used + 1 >= list->size || count_rules(list->at) > HBA_LIST_RULES_MAX))
        return hba_refuse_too_many(&x->out);
    return code;
}

/* ---- checks before the key is needed ------------------------------------------------------------------------- */

static int refuse_older(struct inspect *x, const char *member)
{
    return output_fail(&x->out, EXIT_REFUSED,
                       text("%s runs an older pgmesh that does not support \"hba\"", member), NULL,
                       "Upgrade pgmesh on that member first.");
}

static int check_versions(struct order *o)
{
    json_auto_t *answer = NULL;
    int code = parameter_ask(&o->client, &answer);
    if (code != EXIT_OK)
        return code;
    const char *older = FIELD(answer, hba) == NULL ? FIELD_TEXT(answer, self) : hba_find_older(answer);
    return older != NULL ? refuse_older(o->x, older) : EXIT_OK;
}

static int check_with_server(struct order *o, const char *rules)
{
    char bad_rule[HBA_RULE_SIZE];
    struct problem p = {0};
    enum node_answer is = *rules == '\0'
                              ? NODE_GOOD
                              : server_check_rules(rules, parameter_server_version(o->status), bad_rule, &p);
    if (is == NODE_UNKNOWN)
        output_notice(&o->x->out, text("could not validate the rules on this host: %s", p.fact),
                      "Each server checks the rules before it applies them.");
    return is == NODE_BAD ? output_problem(&o->x->out, EXIT_REFUSED, &p) : EXIT_OK;
}

static void print_difference(struct output *out, const char *rules, const char *other, char sign)
{
    char rule[HBA_RULE_SIZE];
    struct text_lines lines = {.next = rules, .end = rules + strlen(rules)};
    while (!out->json && hba_rule_next(&lines, rule))
        if (hba_find_line(other, rule) == 0)
            fprintf(out->to, "%c %s\n", sign, rule);
}

/* Tells whether the new list begins with all the rules that it keeps, in their old order. */
static bool keeps_order(const char *old, const char *new)
{
    char rule[HBA_RULE_SIZE];
    struct text_lines lines = {.next = old, .end = old + strlen(old)};
    for (int kept = 0; hba_rule_next(&lines, rule);) {
        int number = hba_find_line(new, rule);
        if (number != 0 && number != ++kept)
            return false;
    }
    return true;
}

/* The first rule that matches decides, so a rule's place matters as much as its text. */
static void print_changes(struct output *out, const char *old, const char *new)
{
    char rule[HBA_RULE_SIZE];
    struct text_lines lines = {.next = new, .end = new + strlen(new)};
    print_difference(out, old, new, '-');
    print_difference(out, new, old, '+');
    if (!keeps_order(old, new)) {
        output_text(out, 0, "The order of the rules changes to:");
        while (!out->json && hba_rule_next(&lines, rule))
            fprintf(out->to, "%3d  %s\n", lines.number, rule);
    }
    output_blank(out);
    fflush(out->to);
}

static void report_dry_run(struct order *o, const char *rules)
{
    char rule[HBA_RULE_SIZE];
    struct text_lines lines = {.next = rules, .end = rules + strlen(rules)};
    output_text(&o->x->out, 0, "Nothing was changed (dry run).");
    json_t *list = json_array();
    while (hba_rule_next(&lines, rule))
        json_array_append_new(list, output_string(rule));
    output_json(&o->x->out,
                json_pack("{s:s, s:b, s:o}", "cluster", o->cluster.name, "dry_run", 1, "rules", list));
}

/* ---- the change ---------------------------------------------------------------------------------------------- */

/* Reads the rules that the parameters contain or name.  Returns false and leaves `rules` empty if the member does not
 * have all of them.  A list is checked against the signed hash, so that an admin approves only what was shown. */
static bool read_rules(char rules[static HBA_LIST_SIZE], struct order *o, const struct parameters *p)
{
    uint8_t hash[HASH_SIZE];
    return roster_hba_find_list(hash, p) ? parameter_fetch_list(rules, o, hash) : roster_hba_read(rules, p);
}

static const char *read_stored(struct order *o, bool *whole)
{
    static struct parameters now;
    static char rules[HBA_LIST_SIZE];
    parameters_of_roster(&now, &o->roster);
    *whole = read_rules(rules, o, &now);
    return rules;
}

/* Unsetting takes effect at once, so parts that are no longer needed stay while the others wait for approval. */
static void prepare_change(const struct order *o, const char *rules)
{
    char name[CONFIG_PARAMETER_NAME_SIZE];
    bool waits = o->who->member.id != MEMBER_NONE && parameters_take_two(&o->cluster);
    unsigned used = *rules == '\0' && !waits ? 0 : parts.n;
    parameters_of_roster(&change.before, &o->roster);
    change.wanted.n = 0;
    for (unsigned i = 0; i < HBA_PARTS_MAX; i++) {
        roster_hba_name(name, i);
        if (i < used || (!waits && (i == 0 || parameters_find(&change.before, name) != NULL)))
            parameter_change_add(&change, name, i < used ? parts.of[i].value : NULL);
    }
}

/* A request holds the whole list, so only one can wait. */
static void notice_waiting_change(struct order *o)
{
    struct parameter_line waiting;

    for (const struct roster_line *l = o->roster.line; l < o->roster.line + o->roster.n; l++) {
        if (l->kind != ROSTER_WAITING || !parameter_line_read(&waiting, l->text) ||
            !roster_hba_is_part(waiting.is.name))
            continue;

        output_notice(&o->x->out,
                      "this change replaces another change of the rules that is waiting for approval",
                      "Repeat that change once this one is in force.");
        return;
    }
}

/* Sends only the parts that lose a rule, and last the first part, which has the digest.  Version 0.2 applies such a change, but
 * cannot approve it, so this is only for a roster without room for the whole list. */
static bool prepare_removal(const char *rules)
{
    uint8_t hash[HASH_SIZE];
    if (roster_hba_find_list(hash, &change.before) || !roster_hba_shrink(&parts, &change.before, rules))
        return false;
    change.wanted.n = 0;
    for (unsigned i = parts.n; i-- > 0;)
        if (strcmp(parameters_find(&change.before, parts.of[i].name)->value, parts.of[i].value) != 0)
            parameter_change_add(&change, parts.of[i].name, parts.of[i].value);
    return true;
}

static bool only_removes(const char *old, const char *new)
{
    char rule[HBA_RULE_SIZE];
    struct text_lines lines = {.next = new, .end = new + strlen(new)};
    while (hba_rule_next(&lines, rule))
        if (hba_find_line(old, rule) == 0)
            return false;
    return keeps_order(old, new);
}

/* Stores the rules in the roster if they fit, because version 0.2 applies only those, and otherwise beside it. */
static int fit_change(struct order *o, const char *old, const char *rules, bool whole)
{
    struct problem p = {0};
    uint8_t hash[HASH_SIZE];

    notice_waiting_change(o);
    if (roster_hba_split(&parts, rules)) {
        prepare_change(o, rules);
        if (parameter_change_fits(o, &change, &p) ||
            (whole && prepare_removal(rules) && parameter_change_fits(o, &change, &p)))
            return EXIT_OK;
    }

    if (*rules != '\0') {
        roster_hba_name_list(&parts, rules);
        prepare_change(o, rules);
        if (parameter_change_fits(o, &change, &p)) {
            /* The root key can shorten a list in the roster, whatever the members' versions are. */
            if (!change.waits || roster_hba_find_list(hash, &change.before) || !only_removes(old, rules))
                return parameter_upload_list(o, rules);
            o->x->out.quiet = true;
            int code = parameter_upload_list(o, rules);
            o->x->out.quiet = false;
            if (code == EXIT_OK)
                return code;
            problem_fact(&p, "the roster is full, and the rules could not be stored beside it");
        }
    }

    if (!change.waits || !only_removes(old, rules))
        return output_problem(&o->x->out, EXIT_REFUSED, &p);
    return output_fail(
        &o->x->out, EXIT_REFUSED, text("could not submit the removal for approval: %s", p.fact),
        "A change that waits for approval is stored in the roster beside the current rules.",
        "Repeat the command with --root-key FILE, which needs neither approval nor free space.");
}

static int refuse_concurrent(struct order *o)
{
    return output_fail(&o->x->out, EXIT_STALE, "the rules were changed by another command in the meantime",
                       NULL, "Check \"pgmesh hba\", and run the command again.");
}

/* Servers with different rules would admit different clients after a failover, so one refusal undoes the change.  A
 * removal must stay in force on the others, though, and so it does if a server merely lacks a long list. */
static int judge_change(struct order *o, const json_t *answer, bool is_removal)
{
    uint8_t hash[HASH_SIZE];
    bool is_long = roster_hba_find_list(hash, &parts);
    const json_t *hosts = FIELD(answer, hosts);
    for (size_t i = 0; i < json_array_size(hosts); i++) {
        const json_t *host = json_array_get(hosts, i);
        const char *reason = parameter_host_refusal(host, HBA_RESULT_NAME);
        if (reason != NULL && is_long && strcmp(reason, HBA_INCOMPLETE_REASON) == 0)
            output_notice(&o->x->out, text("%s still uses its previous rules", FIELD_TEXT(host, name)),
                          "It applies the new ones when they reach it. If it runs pgmesh 0.2, upgrade it.");
        else if (reason != NULL && is_removal)
            return output_fail(&o->x->out, EXIT_REFUSED,
                               text("%s still uses its previous rules: %s", FIELD_TEXT(host, name), reason),
                               "The removal is stored, and \"pgmesh hba\" shows where it is in force.",
                               "Correct that server's own files. It then applies the removal by itself.");
        else if (reason != NULL)
            return parameter_take_back(
                o, &change, text("PostgreSQL on %s rejects the rules: %s", FIELD_TEXT(host, name), reason));
    }
    int code = is_long ? parameter_await_copy(o, hash, "rules") : EXIT_OK;
    if (code == EXIT_OK)
        hba_show(o->x, answer);
    return code;
}

static int submit_rules(struct order *o, const char *old, const char *rules)
{
    const struct rootkey root = {o->x->given[OPTION_ROOT_KEY], o->x->given[OPTION_PASSPHRASE_FILE]};
    bool whole;
    json_auto_t *answer = NULL;

    int code = root.file != NULL ? parameter_unlock_root(o, &root) : parameter_unlock(o);
    if (code != EXIT_OK)
        return code;

    /* The rules may have changed while the passphrase was typed. */
    if (strcmp(read_stored(o, &whole), old) != 0)
        return refuse_concurrent(o);
    code = fit_change(o, old, rules, whole);
    if (code == EXIT_OK)
        code = parameter_submit_change(o, &change, &answer);
    if (code != EXIT_OK)
        return code;

    if (!change.waits)
        return judge_change(o, answer, only_removes(old, rules));
    const json_t *waiting = parameter_named(FIELD(answer, waiting), HBA_RESULT_NAME);
    return output_refuse(&o->x->out, EXIT_WAITS, "second_person",
                         "cannot change the rules yet: the command needs approval by a second admin",
                         "Approval is required because a pg_hba rule can grant superuser access.",
                         text("Another admin must run: pgmesh approve %s", FIELD_TEXT(waiting, number)));
}

static int show_rules(struct client *c)
{
    json_auto_t *answer = NULL;
    int code = parameter_ask(c, &answer);
    if (code != EXIT_OK)
        return code;
    if (FIELD(answer, hba) == NULL)
        return refuse_older(c->x, FIELD_TEXT(answer, self));
    hba_show(c->x, answer);
    return EXIT_OK;
}

static int change_rules(struct order *o, const struct request *r)
{
    char *old = old_rules, *rules = new_rules;
    struct text list = {rules, sizeof new_rules, 0};
    bool whole;
    snprintf(old, sizeof old_rules, "%s", read_stored(o, &whole));
    if (!whole && r->verb != VERB_SET)
        return output_fail(&o->x->out, EXIT_REFUSED, "the stored cluster-wide pg_hba rules are incomplete",
                           "Two commands changed the rules at the same time, or the rules have not reached "
                           "this member. A server without them keeps its previous rules.",
                           "Replace them with \"pgmesh hba set FILE\".");
    int code = build_list(o->x, r, old, &list);
    if (code == EXIT_OK)
        code = check_versions(o);
    if (code != EXIT_OK)
        return code;

    /* The same rules are stored again if they may have to supersede an interrupted change that we have not seen. */
    bool may_be_pending = roster_claim_is_open(&o->roster) && !parameters_take_two(&o->cluster);
    if (whole && !may_be_pending && strcmp(old, rules) == 0 && !o->x->given[OPTION_DRY_RUN]) {
        code = parameter_agree(o, "");
        return code == EXIT_OK ? show_rules(&o->client) : code;
    }

    code = check_with_server(o, rules);
    if (code != EXIT_OK)
        return code;
    print_changes(&o->x->out, old, rules);
    if (!o->x->given[OPTION_DRY_RUN])
        return submit_rules(o, old, rules);
    report_dry_run(o, rules);
    return EXIT_OK;
}

static char *sign_approval(const struct order *o, uint64_t version)
{
    char *lines = NULL, line[ROSTER_LINE_SIZE];
    size_t n = 0;
    struct parameter_line part;
    FILE *f = open_memstream(&lines, &n);
    for (int i = 0; f != NULL && i < o->roster.n; i++) {
        const struct roster_line *l = &o->roster.line[i];
        if (l->kind != ROSTER_WAITING || l->version != version || !parameter_line_read(&part, l->text) ||
            !roster_hba_is_part(part.is.name))
            continue;
        parameter_approve(line, &o->cluster, l, o->who->member.id, &o->key);
        fprintf(f, "%s%s", change.wanted.n > 0 ? "\n" : "", line);
        parameter_change_add(&change, part.is.name, part.is.value);
    }
    return f != NULL && fclose(f) == 0 ? lines : NULL;
}

int hba_approve(struct order *o, uint64_t version)
{
    char *rules = new_rules;
    uint8_t hash[HASH_SIZE];
    bool whole;
    json_auto_t *answer = NULL;
    roster_hba_waiting(&parts, &o->roster, version);
    bool known = parts.n > 0 && read_rules(rules, o, &parts);
    if (!known && roster_hba_find_list(hash, &parts))
        return output_fail(&o->x->out, EXIT_REFUSED, "the new rules have not reached this member", NULL,
                           "Run the command again, or on the host where the change was requested.");
    if (!known)
        return refuse_concurrent(o);
    const char *old = read_stored(o, &whole);
    print_changes(&o->x->out, old, rules);
    parameters_of_roster(&change.before, &o->roster);
    int code = parameter_submit(o, sign_approval(o, version), &answer);
    return code == EXIT_OK ? judge_change(o, answer, only_removes(old, rules)) : code;
}

/* ---- the command --------------------------------------------------------------------------------------------- */

static int check_request(struct inspect *x, const struct request *r)
{
    if (x->given[OPTION_BEFORE] && r->verb != VERB_ADD)
        return usage(x, "--before can only be used with add", NULL);
    if (r->verb == VERB_SHOW)
        return r->n_words == 0 ? EXIT_OK : usage(x, text("unexpected argument \"%s\"", r->words[0]), NULL);
    if (r->verb == VERB_SET)
        return r->n_words == 1 ? EXIT_OK
                               : usage(x, "exactly one file is required", "Use pgmesh hba set FILE.");
    return r->n_words > 0 ? EXIT_OK : usage(x, "no rule was specified", NULL);
}

int command_hba(struct inspect *x)
{
    static const char *const verbs[VERBS] = {"show", "add", "remove", "set"};
    int code = EXIT_OK;

    if (!args_collect(x, 0, &code))
        return code;
    int verb = x->n_words > 0 ? text_find(x->words[0], verbs, VERBS) : VERB_SHOW;
    if (verb < 0)
        return usage(x, text("unknown subcommand \"%s\"", x->words[0]), "Use show, add, remove or set.");
    if (!args_collect(x, 1 + WORDS_MAX, &code))
        return code;

    const struct request r = {(enum verb)verb, x->words + 1, x->n_words > 0 ? x->n_words - 1 : 0};
    code = r.n_words > WORDS_MAX ? usage(x, "too many arguments", NULL) : check_request(x, &r);
    if (code != EXIT_OK)
        return code;

    if (r.verb == VERB_SHOW) {
        code = client_open(&order.client, x);
        return code == EXIT_OK ? show_rules(&order.client) : code;
    }
    code = order_look(&order, x);
    return code == EXIT_OK ? change_rules(&order, &r) : code;
}
