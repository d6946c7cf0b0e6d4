/* patroni_config.c: what Patroni calls the dynamic configuration: PostgreSQL's parameters of the whole cluster (mesh/io/cluster/roster_parameters.h), and
 * whether automatic failover is paused.
 *
 * A change is signed here with the operator's key, as "pgmesh set" does, and the members take it if that is an admin's.  What lets
 * PostgreSQL run a program, or may lose commits, is not set over HTTP. */
#include "mesh/http/api/answer.h"

#include "mesh/http/api/order.h"
#include "mesh/io/config/parameter_secret.h"
#include "mesh/io/client/agreement.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/io/cluster/roster_parameters.h"
#include "mesh/io/util/text.h"
#include "mesh/wire/wire_text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    TIMEOUT_MS = 5000, /* for one answer of the member */
    TRIAL_MS = 20000   /* for all servers to try the change; after that, the verdicts so far decide */
};

/* ---- shown ---------------------------------------------------------------------------------------------------------------- */

/* `told`: the member's answer to {"command":"parameters"}.  Commands that PostgreSQL runs may have passwords in them. */
static json_t *settings_json(const struct view *v, const json_t *told, bool has_token)
{
    json_t *parameters = json_object(), *out, *one;
    size_t i;
    json_array_foreach(FIELD(told, parameters), i, one) {
        const char *name = FIELD_TEXT(one, name);
        if (!FIELD_FLAG(one, runs_program) &&
            (has_token || !parameter_secret_is_likely(name, FIELD_TEXT(one, value))))
            json_object_set(parameters, name, FIELD(one, value));
    }

    out = json_pack("{s:{s:o}}", "postgresql", "parameters", parameters);
    if (v->paused)
        json_object_set_new(out, "pause", json_true());
    return out;
}

void settings_answer(struct http *h, const struct request *r, struct reply *out)
{
    if (h->snapshot.parameters == NULL) {
        answer_error(out, 503, "no_contact", "the member does not support cluster-wide parameters",
                     "The member runs an older pgmesh version.", NULL);
        return;
    }
    out->status = 200;
    out->json = settings_json(&h->snapshot.view, h->snapshot.parameters, r->user != NULL);
}

/* ---- changed: new lines are signed and handed in, the servers try them, and a refused change is undone ---------------- */

struct change {
    struct http *http;
    struct parameter_change parameters;
    instant deadline;  /* for the servers' verdict */
    char refusal[320]; /* not empty while the change is being undone */
};
static struct change change; /* one at a time: order.h sees to that */

static struct agreement agreement;

static void refuse_all(unsigned status, const char *code, const char *fact, const char *detail,
                       const char *hint)
{
    struct reply reply = {0};
    answer_error(&reply, status, code, fact, detail, hint);
    order_settle(change.http, &reply, fact);
}

/* Why the member refuses, or why it did not answer; false: it did neither. */
static bool is_refused(const json_t *answer, const char *why)
{
    const char *error = FIELD_TEXT(answer, error);
    if (answer == NULL)
        refuse_all(504, "no_contact", "the member did not report the result of the change", why,
                   "Check /config before you try again.");
    else if (*error != '\0')
        refuse_all(409, "refused", error, FIELD_TEXT(answer, detail), FIELD_TEXT(answer, hint));
    return answer == NULL || *error != '\0';
}

static void ask_member(json_t *request, member_take *take)
{
    if (!member_ask(change.http->line, request, TIMEOUT_MS, take, NULL, clock_now()))
        refuse_all(503, "no_contact", "could not query the member", NULL, "Try again in a moment.");
}

static member_take take_changed, take_roster, take_step;

static void ask_parameters(void)
{
    ask_member(json_pack("{s:s}", "command", "parameters"), take_changed);
}

/* A rejected change comes here twice: first to start the undo, and then to report the refusal. */
static bool take_changed(void *arg, json_t *answer, const char *why)
{
    (void)arg;
    if (is_refused(answer, why))
        return true;

    const char *reason, *refused = parameter_change_find_refused(&change.parameters, answer, &reason);
    if (parameter_change_find_pending(answer) && !instant_due_any(clock_now(), change.deadline)) {
        order_rest(change.http, ask_parameters);
    } else if (change.refusal[0] != '\0') {
        refuse_all(400, "usage", change.refusal,
                   "The change was undone; the previous settings are in effect.", NULL);
    } else if (refused != NULL) {
        snprintf(change.refusal, sizeof change.refusal, "PostgreSQL rejects %s on every host: %s", refused,
                 reason);
        ask_member(json_pack("{s:s}", "command", "roster"), take_roster);
    } else {
        struct reply reply = {.status = 200,
                              .json = settings_json(&change.http->snapshot.view, answer, true)};
        order_settle(change.http, &reply, "set");
    }
    return true;
}

static void send_step(void)
{
    if (!member_ask(change.http->line, json_incref(agreement.request), TIMEOUT_MS, take_step, NULL,
                    clock_now()))
        take_step(NULL, NULL, NULL);
}

static bool take_step(void *arg, json_t *answer, const char *why)
{
    const struct problem *p = &agreement.problem;
    enum agreement_result result = agreement_step(&agreement, answer, clock_ms());
    (void)arg, (void)why;

    if (result == AGREEMENT_SEND) {
        send_step();
    } else if (result == AGREEMENT_WAIT) {
        order_rest(change.http, send_step);
    } else if (result == AGREEMENT_STORED) {
        change.deadline = instant_add(clock_now(), span_ms(TRIAL_MS));
        ask_parameters();
    } else if (agreement.is_undo) {
        refuse_all(504, "no_contact", change.refusal,
                   "The change could not be undone, so it may still be stored.",
                   "Check /config before you try again.");
    } else if (result == AGREEMENT_UNCERTAIN || answer == NULL) {
        refuse_all(504, "no_contact", p->fact, p->detail, p->hint);
    } else if (result == AGREEMENT_NO_QUORUM) {
        refuse_all(503, "no_primary", p->fact, p->detail, p->hint);
    } else {
        refuse_all(409, "refused", p->fact, p->detail, p->hint);
    }
    return true;
}

static bool take_roster(void *arg, json_t *answer, const char *why)
{
    static struct roster roster;
    static struct cluster cluster; /* with the persons of now */
    struct problem problem = {0};
    const char *text = FIELD_TEXT(answer, roster);
    int news = 0;
    (void)arg;
    if (is_refused(answer, why))
        return true;

    memset(&roster, 0, sizeof roster);
    cluster = *change.http->founded;
    if (*text != '\0' &&
        !roster_merge(&roster, &cluster, text, strlen(text), "the member's roster", &news, &problem)) {
        refuse_all(409, "refused", problem.fact, problem.detail, problem.hint);
        return true;
    }

    const struct parameter_signer signer = {&cluster, change.http->signer->member.id, &change.http->key};
    char *lines = change.refusal[0] == '\0' ? parameter_change_sign(&change.parameters, &roster, &signer)
                                            : parameter_change_undo(&change.parameters, &roster, &signer);
    if (lines == NULL) {
        refuse_all(503, "refused", "out of memory", NULL, NULL);
        return true;
    }

    agreement_begin(&agreement, lines, &roster, &signer, clock_ms());
    agreement.is_undo = change.refusal[0] != '\0';
    free(lines);
    send_step();
    return true;
}

/* ---- what is asked ---------------------------------------------------------------------------------------------------------- */

static bool refuse_parameter(struct reply *out, unsigned status, const char *name, const char *what,
                             const char *detail, const char *hint)
{
    char fact[160];
    snprintf(fact, sizeof fact, "\"%.60s\" %s", name, what);
    return answer_error(out, status, status == 400 ? "usage" : "permission", fact, detail, hint);
}

/* Numbers and flags are as good as texts; null: it is not to be set any more. */
static bool read_value(char out[static CONFIG_PARAMETER_SIZE], const json_t *value)
{
    int n = -1;
    if (json_is_string(value))
        n = snprintf(out, CONFIG_PARAMETER_SIZE, "%s", json_string_value(value));
    else if (json_is_integer(value))
        n = snprintf(out, CONFIG_PARAMETER_SIZE, "%lld", (long long)json_integer_value(value));
    else if (json_is_real(value))
        n = snprintf(out, CONFIG_PARAMETER_SIZE, "%.15g", json_real_value(value));
    else if (json_is_boolean(value))
        n = snprintf(out, CONFIG_PARAMETER_SIZE, json_is_true(value) ? "on" : "off");
    else if (json_is_null(value))
        n = 0;

    bool whole = n >= 0 && n < CONFIG_PARAMETER_SIZE;
    if (n == 0)
        out[0] = '\0';
    return whole && wire_text_valid(out, (size_t)n);
}

static bool read_parameters(struct change *c, const json_t *parameters, struct reply *out)
{
    struct parameters *wanted = &c->parameters.wanted;
    const char *name;
    json_t *value;

    json_object_foreach((json_t *)parameters, name, value) {
        const char *barred = parameter_barred(name);
        if (barred != NULL)
            return refuse_parameter(out, 400, name, "cannot be set for the whole cluster", barred, NULL);
        if (parameter_takes_two(name) || strncasecmp(name, "pgmesh.", strlen("pgmesh.")) == 0)
            return refuse_parameter(out, 403, name, "cannot be set over HTTP",
                                    "This parameter can run a program or cause commits to be lost.",
                                    "Use \"pgmesh set\" instead.");

        if (parameters_find(wanted, name) != NULL)
            return refuse_parameter(out, 400, name, "is specified twice", NULL, NULL);
        if (wanted->n == ROSTER_PARAMETERS_MAX || !read_value(wanted->of[wanted->n].value, value))
            return refuse_parameter(out, 400, name, "has an invalid value",
                                    "The value must be a single line within the length limit.", NULL);

        snprintf(wanted->of[wanted->n].name, CONFIG_PARAMETER_NAME_SIZE, "%s", name);
        c->parameters.unset[wanted->n++] = json_is_null(value);
    }
    return true;
}

/* {"pause": true}, and null or false: as "patronictl pause" and "resume" ask. */
static bool change_pause(struct http *h, const struct request *r, const json_t *pause, struct reply *out)
{
    struct request without = *r;
    bool begun = false;
    without.body = json_copy(r->body);
    json_object_del(without.body, "pause");
    if (json_is_boolean(pause) || json_is_null(pause))
        begun = json_is_true(pause) ? order_pause(h, &without, out) : order_resume(h, &without, out);
    else
        refuse_parameter(out, 400, "pause", "has the wrong type", NULL, "Use true or null.");
    json_decref(without.body);
    return begun;
}

/* "set work_mem, jit", for the log. */
static void put_deed(char out[static 90], const struct parameters *wanted)
{
    struct text t = {.at = out, .size = 90};
    for (unsigned i = 0; i < wanted->n; i++)
        text_put(&t, "%s %s", i > 0 ? "," : "set", wanted->of[i].name);
}

static void list_other_keys(struct text *names, const json_t *object, const char *supported,
                            const char *prefix)
{
    const char *key;
    json_t *value;
    json_object_foreach((json_t *)object, key, value) {
        if (strcmp(key, supported) != 0 && (prefix[0] != '\0' || strcmp(key, KEY(reason)) != 0))
            text_put(names, "%s\"%s%s\"", names->used > 0 ? ", " : "", prefix, key);
    }
}

/* Refuses a request that has any of Patroni's other settings, and names them. */
static bool check_keys(const json_t *body, struct reply *out)
{
    char room[400] = "", fact[sizeof room + 64];
    struct text names = {room, sizeof room, 0};
    list_other_keys(&names, body, KEY(postgresql), "");
    list_other_keys(&names, FIELD(body, postgresql), KEY(parameters), "postgresql.");
    if (names.used == 0)
        return true;

    snprintf(fact, sizeof fact, "the request contains unsupported settings: %s", room);
    return answer_error(out, 400, "usage", fact, "Nothing was changed.",
                        "Send only postgresql.parameters, or only pause.");
}

bool settings_change(struct http *h, const struct request *r, struct reply *out)
{
    const json_t *pause = FIELD(r->body, pause), *postgresql = FIELD(r->body, postgresql),
                 *parameters = FIELD(postgresql, parameters);
    static struct change asked;
    char deed[90];

    if (pause != NULL)
        return change_pause(h, r, pause, out);

    if (FIELD(postgresql, pg_hba) != NULL)
        return refuse_parameter(out, 400, "pg_hba", "cannot be set over HTTP",
                                "A pg_hba rule can grant superuser access.", "Use the command: pgmesh hba");
    if (!check_keys(r->body, out))
        return false;
    if (json_object_size(parameters) == 0)
        return answer_error(out, 400, "usage", "the request contains no supported setting", NULL,
                            "Send {\"postgresql\": {\"parameters\": {\"work_mem\": \"64MB\"}}} to set a "
                            "parameter, or {\"pause\": true} to pause failover.");

    /* Both the client and the key that signs on its behalf need the role. */
    if (r->user->role != TOKEN_ADMIN)
        return refuse_parameter(out, 403, r->user->name, "is not an admin",
                                "Setting cluster-wide parameters requires the admin role.", NULL);
    if (h->signer != NULL && h->signer->member.role != ROLE_ADMIN)
        return refuse_parameter(out, 403, h->signer->member.name, "is not an admin",
                                "Setting cluster-wide parameters requires an admin's key.",
                                "Set http_operator_key to an admin's key.");

    memset(&asked, 0, sizeof asked);
    asked.http = h;
    if (!read_parameters(&asked, parameters, out))
        return false;

    put_deed(deed, &asked.parameters.wanted);
    if (!order_claim(h, r, deed, json_pack("{s:s}", "command", "roster"), take_roster, out))
        return false;
    change = asked; /* only now, because another change may have been in progress */
    return true;
}
