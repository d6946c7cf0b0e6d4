/* init_settings.c: the cluster-wide parameters and pg_hba rules with which a new cluster starts.
 *
 * They are stored as if the first operator had run "pgmesh set" and "pgmesh hba", so those commands can change them. */
#include "mesh/cli/init/init.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/cli/pgconf/hba.h"
#include "mesh/cli/pgconf/parameter_word.h"
#include "mesh/io/config/config_quote.h"
#include "mesh/io/config/hba_rule.h"
#include "mesh/io/lists/list_store.h"

/* Larger settings go into lists beside the roster, which must keep room for schedules and approvals. */
enum { INLINE_PARAMETERS = 16, INLINE_BYTES = 1024 };

static struct parameter_change given, lines;
static char rules_room[HBA_LIST_SIZE], list_room[2 * PARAMETER_LIST_SIZE];
static struct text rules = {rules_room, sizeof rules_room, 0}, list = {list_room, sizeof list_room, 0};
static int n_rules;
static bool lists_parameters, lists_rules;
static struct roster roster;

int init_settings_add_parameter(struct inspect *x, const char *word)
{
    return parameter_word_read(x, &given, word, true);
}

int init_settings_add_rules(struct inspect *x, const char *source)
{
    char rule[HBA_RULE_SIZE];
    struct problem problem = {0};
    struct text_lines source_lines = {.next = source, .end = source + strlen(source)};

    while (hba_rule_next(&source_lines, rule)) {
        if (!hba_rule_check_shared(rule, &problem))
            return output_problem(&x->out, EXIT_REFUSED, &problem);
        if (hba_find_line(rules.at, rule) != 0)
            continue;

        text_put(&rules, "%s\n", rule);
        if (++n_rules > HBA_LIST_RULES_MAX || rules.used + 1 >= rules.size)
            return hba_refuse_too_many(&x->out);
    }
    return EXIT_OK;
}

bool init_settings_are_given(void)
{
    return given.wanted.n > 0 || n_rules > 0;
}

static bool place_parameters(struct problem *err)
{
    const struct config_parameter *first = given.wanted.of, *end = first + given.wanted.n;
    char reference[CONFIG_PARAMETER_SIZE];

    for (const struct config_parameter *p = first; p < end; p++)
        if (parameter_is_listable(p->name))
            config_quote_put(&list, QUOTE_PGMESH, p->name, p->value);
    if (list.used > PARAMETER_LIST_SIZE) {
        problem_fact(err, "too many cluster-wide parameters");
        return problem_detail(err, "The limit is %d bytes.", PARAMETER_LIST_SIZE);
    }

    lists_parameters = list.used > INLINE_BYTES || (list.used > 0 && given.wanted.n > INLINE_PARAMETERS);
    for (const struct config_parameter *p = first; p < end; p++)
        if (!lists_parameters || !parameter_is_listable(p->name))
            parameter_change_add(&lines, p->name, p->value);

    if (lists_parameters) {
        roster_list_name(reference, list.at);
        parameter_change_add(&lines, PARAMETER_LIST, reference);
    }
    return true;
}

static void place_rules(void)
{
    static struct parameters parts;

    lists_rules = rules.used > INLINE_BYTES || !roster_hba_split(&parts, rules.at);
    if (lists_rules)
        roster_hba_name_list(&parts, rules.at);

    for (unsigned i = 0; i < parts.n; i++)
        parameter_change_add(&lines, parts.of[i].name, parts.of[i].value);
}

/* Returns the text of the roster, which the caller frees, or NULL if out of memory. */
static char *sign_lines(const struct made *made)
{
    const struct cluster *c = &made->cluster;
    struct key key;
    struct parameter_signer signer = {c, c->members[c->n - 1].member.id, &key};
    char *whole = NULL;

    sign_keypair(key.public, &key.secret, made->seeds[c->n - 1]);
    char *body = parameter_change_sign(&lines, &roster, &signer);
    keys_wipe(&key, sizeof key);

    if (body != NULL && asprintf(&whole, ROSTER_HEADING "\n%s\n", body) < 0)
        whole = NULL;
    free(body);
    return whole;
}

bool init_settings_sign(const struct made *made, struct problem *err)
{
    static struct cluster cluster;
    int news = 0;

    if (!place_parameters(err))
        return false;
    if (n_rules > 0)
        place_rules();

    char *whole = sign_lines(made);
    if (whole == NULL)
        return problem_fact(err, "out of memory");

    /* Read the lines as a member will, so that none is dropped at its first start. */
    cluster = made->cluster;
    bool fits = roster_merge(&roster, &cluster, whole, strlen(whole), "--parameter", &news, err);
    free(whole);
    return fits;
}

bool init_settings_write(const char *directory, const struct made *made, struct problem *err)
{
    for (int i = 0; i < made->plan->n_members; i++) {
        const char *state = text("%s/%s/state", directory, made->plan->members[i].name);

        if (!roster_save(&roster, state, err) ||
            (lists_parameters && !list_store_save(state, &roster, list.at, err)) ||
            (lists_rules && !list_store_save(state, &roster, rules.at, err)))
            return false;
    }
    return true;
}
