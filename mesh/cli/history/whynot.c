/* whynot.c: pgmesh why-not: the takeovers that were considered and did not happen, from the journal of the member asked.
 *
 *   event                      told as
 *   -considered, +considered   its own verdict would have promised, those of a quorum did not (refused; still considered)
 *   +takeover ... -takeover    it asked, and gave up (refused), with each -refused in between as evidence
 *   +would-takeover            paused, or it only observes (held back)
 *   +operator-needed           the voters agreed, and too few databases were sealed (needs an operator)
 * The newest +verdict before it is the evidence on which it was considered. */
#include <string.h>

#include "mesh/cli/common/client.h"
#include "mesh/io/client/status_summary.h"
#include "mesh/io/system/json_fields.h"

enum { WHY_NOT_SINCE };
const struct option_row options_why_not[] = {
    [WHY_NOT_SINCE] = {"since", "TIME",
                       "how far back to search the journal, such as 30min or 12h (default: 7d)"},
    {NULL, NULL, NULL},
};

struct story {
    json_t *items;       /* finished */
    json_t *open;        /* a "+takeover" or "+considered" whose end is not known yet */
    const char *verdict; /* text of the newest +verdict, and its term */
    long long verdict_term;
};

static const char *const wanted[] = {"+verdict",  "-suspect",        "-considered", "+considered",
                                     "+takeover", "-takeover",       "-refused",    "+would-takeover",
                                     "+decided",  "+operator-needed"};

static json_t *item(const struct story *s, const json_t *event, const char *outcome)
{
    json_t *evidence = json_array();
    if (s->verdict != NULL && s->verdict_term == FIELD_NUMBER(event, term, 0))
        json_array_append_new(evidence, json_string(s->verdict));
    return json_pack("{s:s,s:I,s:I,s:s,s:s,s:o}", "at", FIELD_TEXT(event, at), "at_us",
                     (json_int_t)FIELD_NUMBER(event, at_us, 0), "term",
                     (json_int_t)FIELD_NUMBER(event, term, 0), "outcome", outcome, "text",
                     json_message(event), "evidence", evidence);
}

/* Ends what is open as `outcome` (NULL: it succeeded, and is no story for here). */
static void end(struct story *s, const char *outcome, const char *text_at_end)
{
    if (s->open == NULL)
        return;
    if (outcome != NULL) {
        json_object_set_new(s->open, "outcome", json_string(outcome));
        if (text_at_end != NULL)
            json_object_set_new(s->open, "text", json_string(text_at_end));
        json_array_append(s->items, s->open);
    }
    json_decrefp(&s->open);
}

static void tell(struct story *s, const json_t *event)
{
    const char *name = FIELD_TEXT(event, name), *sentence = json_message(event);
    if (strcmp(name, "+verdict") == 0) {
        s->verdict = sentence;
        s->verdict_term = FIELD_NUMBER(event, term, 0);
    } else if (strcmp(name, "+considered") == 0 || strcmp(name, "+takeover") == 0) {
        if (strcmp(name, "+takeover") == 0 && s->open != NULL)
            return; /* asked again: one story */
        end(s, "refused", NULL);
        s->open = item(s, event, "considered");
    } else if (strcmp(name, "-considered") == 0) {
        if (s->open == NULL)
            s->open = item(s, event, "refused");
        end(s, "refused", sentence);
    } else if (strcmp(name, "-refused") == 0 && s->open != NULL) {
        json_array_append_new(FIELD(s->open, evidence), json_string(sentence));
    } else if (strcmp(name, "-takeover") == 0) {
        end(s, "refused", sentence);
    } else if (strcmp(name, "+decided") == 0) {
        end(s, NULL, NULL);
    } else if (strcmp(name, "+would-takeover") == 0) {
        json_array_append_new(s->items, item(s, event, "held_back"));
    } else if (strcmp(name, "+operator-needed") == 0) {
        end(s, NULL, NULL);
        json_array_append_new(s->items, item(s, event, "operator_needed"));
    }
}

static json_t *stories(const json_t *events)
{
    struct story s = {.items = json_array()};
    size_t i;
    json_t *one;
    json_array_foreach((json_t *)events, i, one) tell(&s, one);
    end(&s, "considered", NULL);
    return s.items;
}

static const char *outcome_text(const char *outcome)
{
    return strcmp(outcome, "refused") == 0           ? "refused"
           : strcmp(outcome, "held_back") == 0       ? "automatic failover was disabled"
           : strcmp(outcome, "operator_needed") == 0 ? "needs an operator"
                                                     : "not yet decided";
}

static void print(struct inspect *x, const char *self, const char *since, const json_t *items)
{
    size_t i, k, n = json_array_size(items);
    json_t *one, *evidence;
    if (n == 0) {
        output_text(&x->out, 2, "No failover was refused %s, according to the journal of %s.", since, self);
        return;
    }
    output_tone(&x->out, TONE_STRONG, 2,
                "%zu failover%s considered but not carried out %s, according to the journal of %s", n,
                n == 1 ? " was" : "s were", since, self);
    json_array_foreach((json_t *)items, i, one)
    {
        output_blank(&x->out);
        output_tone(&x->out, TONE_STRONG, 2, "  %s · term %lld · %s", FIELD_TEXT(one, at),
                    FIELD_NUMBER(one, term, 0), outcome_text(FIELD_TEXT(one, outcome)));
        output_field(&x->out, "what", "%s", FIELD_TEXT(one, text));
        json_array_foreach(FIELD(one, evidence), k, evidence)
            output_field(&x->out, k == 0 ? "evidence" : "", "%s", json_string_value(evidence));
    }
}

static json_t *request_make(int64_t from_us)
{
    json_t *names = json_array();
    for (size_t i = 0; i < sizeof wanted / sizeof *wanted; i++)
        json_array_append_new(names, json_string(wanted[i]));
    return json_pack("{s:s,s:I,s:o}", "command", "events", "since", (json_int_t)from_us, "names", names);
}

/* A server that cannot take over may start no election, and then the journal has nothing.  *reason is the sentence of
 * "pgmesh status", or NULL while a primary accepts writes. */
static int ask_present_reason(struct client *client, const char **reason)
{
    static struct view v;
    struct view_estimate e;
    json_auto_t *status = NULL;

    *reason = NULL;
    if (client->recorded != NULL)
        return EXIT_OK;
    int code = client_ask(client, json_pack("{s:s}", "command", "status"), &status);
    if (code != EXIT_OK)
        return code;

    view_read(&v, status);
    view_estimate(&v, &e);
    if (!v.serving)
        *reason = text("%s", view_estimate_text(&v, &e));
    return EXIT_OK;
}

int command_why_not(struct inspect *x)
{
    static struct client client;
    json_auto_t *answer = NULL;
    int code = EXIT_OK;
    if (!args_none(x, &code))
        return code;
    const char *since = x->given[WHY_NOT_SINCE] ? x->given[WHY_NOT_SINCE] : "7d";
    int64_t from_us;
    if (!args_since(x, since, &from_us, &code))
        return code;
    if ((code = client_open(&client, x)) != EXIT_OK ||
        (code = client_ask(&client, request_make(from_us), &answer)) != EXIT_OK)
        return code;
    const char *reason;
    if ((code = ask_present_reason(&client, &reason)) != EXIT_OK)
        return code;
    json_auto_t *now = reason != NULL ? json_string(reason) : json_null();
    json_auto_t *items = stories(FIELD(answer, events));
    const char *self = *FIELD_TEXT(answer, self) == '\0' ? "the member queried" : FIELD_TEXT(answer, self);
    output_json(&x->out, json_pack("{s:s,s:s,s:s,s:O,s:O}", "cluster", FIELD_TEXT(answer, cluster), "self", self,
                                   "since", since, "considered", items, "now", now));
    print(x, self, text(units_ms(since, 0) > 0 ? "in the last %s" : "since %s", since), items);
    if (json_is_string(now)) {
        output_blank(&x->out);
        output_text(&x->out, 2, "Now: %s", json_string_value(now));
    }
    return EXIT_OK;
}
