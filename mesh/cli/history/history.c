/* history.c: pgmesh history: each term, what it cost, and how sure that is. */
#include <string.h>

#include "mesh/cli/common/client.h"
#include "mesh/cli/history/audit.h"
#include "mesh/cli/history/eyewitness.h"
#include "mesh/io/client/status_summary.h"
#include "mesh/io/system/json_fields.h"
#include "policy/reform.h"

enum { HISTORY_ORDERS, HISTORY_SINCE, HISTORY_VERIFY, HISTORY_CLUSTER_FILE, HISTORY_ROSTER };
const struct option_row options_history[] = {
    [HISTORY_ORDERS] = {"orders", NULL,
                        "list the commands that operators ran, instead of changes of primary"},
    [HISTORY_SINCE] = {"since", "TIME",
                       "with --orders: how far back to list commands, such as 30min, 12h or 7d "
                       "(default: the whole journal)"},
    [HISTORY_VERIFY] = {"verify", "FILE",
                        "with --orders: verify commands saved with --output json, without contacting a "
                        "member"},
    [HISTORY_CLUSTER_FILE] = {"cluster-file", "FILE",
                              "with --verify: cluster file with the trusted keys (default: the file "
                              "\"cluster\" next to the configuration file)"},
    [HISTORY_ROSTER] =
        {"roster", "FILE",
         "with --verify: a member's state/roster file, for operators and keys added after the cluster "
         "was created (default: the "
         "copy saved with the commands)"},
    {NULL, NULL, NULL},
};

static void row(struct table *t, const json_t *one)
{
    const char *from = FIELD_TEXT(one, from), *to = FIELD_TEXT(one, primary), *at = FIELD_TEXT(one, at);
    table_cell(t, TONE_STRONG, "%lld", FIELD_NUMBER(one, term, 0));
    table_cell(t, TONE_PLAIN, "%.19s%s", at, strlen(at) > 19 ? "Z" : "");
    table_cell(t, TONE_PLAIN, "%s", FIELD_TEXT(one, kind));
    table_cell(t, TONE_PLAIN, "%s%s%s", from, *from == '\0' ? "" : " → ", *to == '\0' ? "nobody" : to);
    table_cell(t, TONE_PLAIN, "%lld", FIELD_NUMBER(one, timeline, 0));
    bool stopped = *from != '\0' || FIELD_IS(one, kind, WORD(takeover, upgrade)) ||
                   FIELD_IS(one, kind, WORD(takeover, restore));
    bool unmeasured = stopped && FIELD_NUMBER(one, outage_ms, -1) < 0;
    table_cell(t, TONE_PLAIN, "%s", unmeasured ? "not measured" : summary_outage(one));
    table_cell(t, TONE_PLAIN, "%s", summary_lost(one));
    table_cell(t, TONE_PLAIN, "%s", summary_ready(one));
    table_cell(t, TONE_FAINT, "%s", FIELD_TEXT(one, reason));
}

static unsigned long long term_of(const json_t *one)
{
    return (unsigned long long)FIELD_NUMBER(one, term, 0);
}

/* The terms between two rows, or after the last one, of which the journal holds nothing. */
static void notice_missing(struct inspect *x, const char *self, unsigned long long first,
                           unsigned long long last)
{
    /* "pgmesh recover" skips terms, which then never existed. */
    unsigned long long recovered = (last + 1) / REFORM_JUMP * REFORM_JUMP;
    first = recovered > first ? recovered : first;
    if (first <= last)
        output_notice(&x->out,
                      text("the journal of %s has no entries for %s %llu%s", self,
                           first == last ? "term" : "terms", first,
                           first == last ? "" : text(" to %llu", last)),
                      "The member was down at the time, or its journal does not go back that far. Run the "
                      "command on another member.");
}

int command_history(struct inspect *x)
{
    static struct client client;
    const char *value;
    int64_t from_us = 0;
    int option;
    static const struct column columns[] = {
        {"TERM", 0, true},        {"AT", 2, false},   {"KIND", 1, false},
        {"PRIMARY", 0, false},    {"TL", 7, true},    {"OUTAGE (RTO)", 3, true},
        {"LOST (RPO)", 4, false}, {"READY", 6, true}, {"REASON", 5, false}};
    json_auto_t *answer = NULL;
    json_t *list, *one;
    size_t i;
    int code = EXIT_OK;
    while ((option = args_next(x, &value, &code)) >= 0)
        if (option == HISTORY_SINCE && !args_since(x, value, &from_us, &code))
            return code;
    if (option == ARGS_STOP || !args_none(x, &code))
        return code;
    const char *since = x->given[HISTORY_SINCE];
    bool orders = x->given[HISTORY_ORDERS];
    const struct orders_files files = {.orders = x->given[HISTORY_VERIFY],
                                       .cluster = x->given[HISTORY_CLUSTER_FILE],
                                       .roster = x->given[HISTORY_ROSTER]};
    if (since != NULL && !orders)
        return usage(x, "--since works only with --orders", NULL);
    if (files.orders != NULL && (!orders || since != NULL))
        return orders ? usage(x, "--since cannot be used with --verify", "All commands in the file are verified.")
                      : usage(x, "--verify works only with --orders", NULL);
    if (files.orders == NULL && (files.cluster != NULL || files.roster != NULL))
        return usage(x, "--cluster-file and --roster work only with --verify", NULL);
    if (files.orders != NULL)
        return audit_verify(x, &files);
    if ((code = client_open(&client, x)) != EXIT_OK)
        return code;
    if (orders)
        return audit_show(x, &client, since, from_us);
    if ((code = client_ask(&client, json_pack("{s:s}", "command", "history"), &answer)) != EXIT_OK)
        return code;
    eyewitness_complete_history(&client, answer);
    output_json(&x->out, json_incref(answer));
    if (x->out.json)
        return EXIT_OK;
    list = FIELD(answer, history);
    struct table t = table_open(columns, 9);
    json_array_foreach(list, i, one) row(&t, one);
    table_print(&x->out, &t);
    json_array_foreach(list, i, one)
    {
        const json_t *next = json_array_get(list, i + 1);
        if (FIELD_FLAG(one, missed) || (FIELD_IS(one, kind, WORD(takeover, change)) && term_of(one) > 1))
            output_notice(&x->out,
                          text("%s did not see how term %llu began", FIELD_TEXT(answer, self), term_of(one)),
                          "The member was down or cut off, and shows when it learned of the term. Run the command on "
                          "another member.");
        notice_missing(x, FIELD_TEXT(answer, self), term_of(one) + 1,
                       next == NULL ? term_of(answer) : term_of(next) - 1);
    }
    return EXIT_OK;
}
