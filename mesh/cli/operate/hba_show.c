/* hba_show.c: see hba_rules.h. */
#include "mesh/cli/operate/hba_rules.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/io/client/parameter_change.h"
#include "mesh/io/cluster/roster_hba.h"
#include "mesh/io/config/hba_rule.h"
#include "mesh/io/system/json_fields.h"

static bool is_older(const json_t *host)
{
    return FIELD_FLAG(host, runs) && *FIELD_TEXT(host, own_hba_digest) == '\0';
}

const char *hba_find_older(const json_t *answer)
{
    const json_t *hosts = FIELD(answer, hosts);
    for (size_t i = 0; i < json_array_size(hosts); i++)
        if (is_older(json_array_get(hosts, i)))
            return FIELD_TEXT(json_array_get(hosts, i), name);
    return NULL;
}

static json_t *describe_host(const json_t *host)
{
    const char *reason = parameter_host_refusal(host, HBA_RESULT_NAME),
               *digest = FIELD_TEXT(host, own_hba_digest);

    const char *state = WORD_IN_FORCE;
    if (!FIELD_FLAG(host, runs))
        state = WORD(parameter, away);
    else if (is_older(host))
        state = WORD(parameter, unsupported);
    else if (!FIELD_FLAG(host, current))
        state = WORD(parameter, looking);
    else if (reason != NULL)
        state = WORD(parameter, refused);

    return json_pack("{s:s, s:s, s:s?, s:o, s:o}", "name", FIELD_TEXT(host, name), "state", state, "reason",
                     reason, "own_rules", json_number_or_null(FIELD_NUMBER(host, own_hba_rules, -1)),
                     "own_digest", json_text_or_null(digest));
}

/* Own rules can contain passwords, so members never send them.  They are read from the server's file, by a user
 * who may do that. */
static json_t *read_own_rules(const char *path)
{
    char rule[HBA_RULE_SIZE];
    size_t n;
    char *file =
        *path != '\0' ? file_read(path, FILE_TEXT | FILE_ANYBODYS | FILE_ITSELF, SIZE_MAX, &n, NULL) : NULL;
    const char *own = file != NULL ? strstr(file, HBA_OWN_HEADING) : NULL;
    json_t *rules = own != NULL ? json_array() : json_null();
    struct text_lines lines = {.next = own, .end = own != NULL ? file + n : NULL};
    while (own != NULL && hba_rule_next(&lines, rule))
        json_array_append_new(rules, output_string(rule));
    free(file);
    return rules;
}

static json_t *describe_all(const json_t *answer)
{
    const json_t *hba = FIELD(answer, hba), *from = FIELD(answer, hosts);
    json_t *hosts = json_array();
    const char *first = "";
    bool differ = false;
    for (size_t i = 0; i < json_array_size(from); i++) {
        const char *digest = FIELD_TEXT(json_array_get(from, i), own_hba_digest);
        first = *first == '\0' ? digest : first;
        differ = differ || (*digest != '\0' && strcmp(digest, first) != 0);
        json_array_append_new(hosts, describe_host(json_array_get(from, i)));
    }
    return json_pack("{s:s, s:s, s:O?, s:o, s:b, s:o}", "cluster", FIELD_TEXT(answer, cluster), "self",
                     FIELD_TEXT(answer, self), "rules", FIELD(hba, rules), "hosts", hosts, "own_rules_differ",
                     differ, "own_rules", read_own_rules(FIELD_TEXT(hba, file)));
}

static void print_rules(struct output *out, const json_t *rules)
{
    if (json_is_null(rules))
        output_tone(
            out, TONE_WARN, 0,
            "The cluster-wide rules were changed by two commands at once, or have not reached this "
            "member. A server without them keeps its previous rules. If this lasts, replace them with "
            "\"pgmesh hba set FILE\".");
    else if (json_array_size(rules) == 0)
        output_text(out, 0, "There are no cluster-wide rules. Add one with \"pgmesh hba add RULE\".");
    for (size_t i = 0; i < json_array_size(rules); i++)
        fprintf(out->to, "%3zu  %s\n", i + 1, json_string_value(json_array_get(rules, i)));
}

static const char *explain_state(const json_t *host)
{
    const char *state = FIELD_TEXT(host, state);
    if (strcmp(state, WORD(parameter, away)) == 0)
        return "applied when the server is back";
    if (strcmp(state, WORD(parameter, looking)) == 0)
        return "not known yet";
    if (strcmp(state, WORD(parameter, unsupported)) == 0)
        return "needs a newer pgmesh";
    if (strcmp(state, WORD(parameter, refused)) == 0)
        return text("refused: %s", FIELD_TEXT(host, reason));
    return state;
}

static void print_hosts(struct output *out, const json_t *all)
{
    static const struct column columns[] = {
        {"SERVER", 0, false}, {"CLUSTER RULES", 0, false}, {"OWN RULES", 0, false}};
    const json_t *hosts = FIELD(all, hosts);
    enum tone own_tone = FIELD_FLAG(all, own_rules_differ) ? TONE_WARN : TONE_PLAIN;
    struct table t = table_open(columns, 3);
    for (size_t i = 0; i < json_array_size(hosts); i++) {
        const json_t *host = json_array_get(hosts, i);
        long long own = FIELD_NUMBER(host, own_rules, -1);
        table_cell(&t, TONE_STRONG, "%s", FIELD_TEXT(host, name));
        table_cell(&t, FIELD_IS(host, state, WORD_IN_FORCE) ? TONE_GOOD : TONE_WARN, "%s",
                   explain_state(host));
        if (own > 0)
            table_cell(&t, own_tone, "%lld (digest %s)", own, FIELD_TEXT(host, own_digest));
        else
            table_cell(&t, TONE_FAINT, "%s", own == 0 ? "none" : "?");
    }
    table_print(out, &t);
}

static void print_own_rules(struct output *out, const json_t *all)
{
    const json_t *own = FIELD(all, own_rules);
    if (json_array_size(own) > 0) {
        output_blank(out);
        output_text(out, 0, "Local rules of %s, which are checked after the cluster-wide rules:",
                    FIELD_TEXT(all, self));
    }
    for (size_t i = 0; i < json_array_size(own); i++)
        fprintf(out->to, "     %s\n", json_string_value(json_array_get(own, i)));
    if (!FIELD_FLAG(all, own_rules_differ))
        return;
    output_blank(out);
    output_tone(out, TONE_WARN, 0,
                "The servers' own rules differ from one server to another, so a failover can change who may "
                "connect. Run \"pgmesh hba\" as root on a server to list its own rules.");
}

void hba_show(struct inspect *x, const json_t *answer)
{
    json_auto_t *all = describe_all(answer);
    output_json(&x->out, json_incref(all));
    if (x->out.json)
        return;
    print_rules(&x->out, FIELD(all, rules));
    output_blank(&x->out);
    print_hosts(&x->out, all);
    print_own_rules(&x->out, all);
}
