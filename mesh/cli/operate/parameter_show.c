#include "mesh/cli/operate/parameter.h"
#include "mesh/io/cluster/roster_hba.h"
#include "mesh/io/system/json_fields.h"

#include <string.h>

enum { WORDS_MAX = 32, LIST_SIZE = 2048 };

/* ---- on each host ------------------------------------------------------------------------------------------------------ */

json_t *parameter_named(const json_t *list, const char *name)
{
    for (size_t i = 0; i < json_array_size(list); i++)
        if (strcasecmp(FIELD_TEXT(json_array_get(list, i), name), name) == 0)
            return json_array_get(list, i);
    return NULL;
}

int parameter_server_version(const json_t *status)
{
    json_t *one;
    size_t i;
    int major = 0;
    json_array_foreach(FIELD(status, members), i, one) {
        int runs = (int)(FIELD_NUMBER(one, server_version_num, 0) / 10000);
        major = runs > 0 && (major == 0 || runs < major) ? runs : major;
    }
    return major;
}

static const char *restart_for(const json_t *status, const char *host)
{
    const json_t *member = parameter_named(FIELD(status, members), host);
    const char *names = FIELD_TEXT(member, restart_for);
    bool self = strcmp(FIELD_TEXT(status, self), host) == 0;
    return *names == '\0' && self ? FIELD_TEXT(FIELD(status, server), restart_for) : names;
}

static json_t *host_state(const json_t *status, const json_t *host, const json_t *parameter)
{
    const char *name = FIELD_TEXT(parameter, name), *where = FIELD_TEXT(host, name);
    bool has_list = parameter_named(FIELD(host, apart), PARAMETER_LIST) == NULL &&
                    FIELD_FLAG(parameter_named(FIELD(status, members), where), supports_parameter_list);
    const json_t *result = parameter_named(FIELD(host, apart), name);
    if (result == NULL)
        result = parameter_named(FIELD(host, unconfirmed), name);

    const char *state = WORD(parameter, unknown), *reason = json_string_value(FIELD(result, reason));
    if (!FIELD_FLAG(host, heard) || !FIELD_FLAG(host, runs))
        state = WORD(parameter, away);
    else if (!FIELD_FLAG(host, current) || (!has_list && FIELD_FLAG(parameter, listed)))
        state = WORD(parameter, looking);
    else if (result != NULL)
        state = FIELD_TEXT(result, how);
    else if (FIELD(host, unconfirmed) != NULL)
        state = WORD_IN_FORCE;
    else if (text_lists(FIELD_TEXT(host, restart_for), name))
        state = WORD(parameter, restart);
    else
        reason = "that server or this member runs pgmesh 0.4 or older, or lacks the list of parameters";

    return json_pack("{s:s, s:s, s:O*, s:s*}", "name", where, "state", state, "value", FIELD(result, value),
                     "reason", reason);
}

int parameter_ask(struct client *c, json_t **answer)
{
    json_auto_t *status = NULL;
    json_t *one, *host;
    size_t i, k;
    int code = client_ask(c, json_pack("{s:s}", "command", "parameters"), answer);
    if (code != EXIT_OK)
        return code;

    code = client_ask(c, json_pack("{s:s}", "command", "status"), &status);
    if (code != EXIT_OK) {
        json_decrefp(answer);
        return code;
    }

    json_array_foreach(FIELD(*answer, hosts), k, host)
        FIELD_SET(host, restart_for, json_text_or_null(restart_for(status, FIELD_TEXT(host, name))));

    json_array_foreach(FIELD(*answer, parameters), i, one) {
        json_t *hosts = json_array();
        json_array_foreach(FIELD(*answer, hosts), k, host)
            json_array_append_new(hosts, host_state(status, host, one));
        json_object_set_new(one, "hosts", hosts);
    }
    return EXIT_OK;
}

/* ---- for people --------------------------------------------------------------------------------------------------------- */

/* The hosts in that state, separated by commas. */
static const char *names_of(char out[static LIST_SIZE], const json_t *parameter, const char *state)
{
    struct text t = {out, LIST_SIZE, 0};
    size_t i;
    json_t *host;
    out[0] = '\0';
    json_array_foreach(FIELD(parameter, hosts), i, host) {
        if (strcmp(FIELD_TEXT(host, state), state) == 0)
            text_put(&t, "%s%s", t.used ? ", " : "", FIELD_TEXT(host, name));
    }
    return out;
}

/* Where a host has another value than the cluster's. */
static const char *why_apart(const json_t *host)
{
    const char *state = FIELD_TEXT(host, state), *name = FIELD_TEXT(host, name);
    const char *value = FIELD(host, value) != NULL ? FIELD_TEXT(host, value) : "another one";
    if (strcmp(state, WORD(parameter, own)) == 0)
        return text("%s overrides the value with %s in its node.conf", name, value);
    if (strcmp(state, WORD(parameter, altered)) == 0)
        return text("%s overrides the value with %s through ALTER SYSTEM", name, value);
    if (strcmp(state, WORD(parameter, managed)) == 0)
        return text("%s overrides the value with %s, which pgmesh needs there", name, *value ? value : "''");
    if (strcmp(state, WORD(parameter, primary)) == 0)
        return text("%s keeps %s until the primary is restarted: a standby must not have a lower value", name,
                    value);
    if (strcmp(state, WORD(parameter, unknown)) == 0)
        return text("unknown on %s, because %s", name, FIELD_TEXT(host, reason));
    if (strcmp(state, WORD(parameter, refused)) == 0)
        return text("%s keeps its previous value, because PostgreSQL rejects the new one there: %s", name,
                    FIELD_TEXT(host, reason));
    return NULL;
}

void parameter_tell_hosts(struct inspect *x, const json_t *parameter)
{
    struct output *out = &x->out;
    char room[4][LIST_SIZE];
    const char *good = names_of(room[0], parameter, WORD_IN_FORCE),
               *restart = names_of(room[1], parameter, WORD(parameter, restart)),
               *away = names_of(room[2], parameter, WORD(parameter, away)),
               *looking = names_of(room[3], parameter, WORD(parameter, looking));
    size_t i;
    json_t *host;

    if (*good != '\0')
        output_text(out, 4, "    in effect on %s", good);
    if (*restart != '\0')
        output_tone(out, TONE_WARN, 4, "    requires a restart of PostgreSQL on %s", restart);

    json_array_foreach(FIELD(parameter, hosts), i, host) {
        const char *why = why_apart(host);
        if (why != NULL)
            output_tone(out, TONE_WARN, 4, "    %s", why);
        if (FIELD_IS(host, state, WORD(parameter, own)))
            output_text(out, 6,
                        "      remove it from the Helm values, or on a host run: pgmesh-member unset %s %s",
                        FIELD_TEXT(host, name), FIELD_TEXT(parameter, name));
    }

    if (*looking != '\0')
        output_text(out, 4, "    not reported yet by %s", looking);
    if (*away != '\0')
        output_text(out, 4, "    %s: will be applied when that server is running again", away);
}

/* Servers report a state only for what is set, so this goes by their refusals and pending restarts. */
static const char *find_kept_state(const json_t *host, const char *name)
{
    const json_t *result = parameter_named(FIELD(host, apart), name);

    if (!FIELD_FLAG(host, runs))
        return WORD(parameter, away);
    if (!FIELD_FLAG(host, current))
        return WORD(parameter, looking);
    if (result != NULL)
        return FIELD_TEXT(result, how);
    return text_lists(FIELD_TEXT(host, restart_for), name) ? WORD(parameter, restart) : "";
}

bool parameter_tell_kept(struct inspect *x, const json_t *answer, const char *name)
{
    char room[LIST_SIZE];
    json_auto_t *parameter = json_pack("{s:s, s:[]}", "name", name, "hosts");
    json_t *host;
    size_t i;

    json_array_foreach(FIELD(answer, hosts), i, host) {
        const json_t *result = parameter_named(FIELD(host, apart), name);
        json_array_append_new(FIELD(parameter, hosts),
                              json_pack("{s:O, s:s, s:O*, s:O*}", "name", FIELD(host, name), "state",
                                        find_kept_state(host, name), "value", FIELD(result, value), "reason",
                                        FIELD(result, reason)));
    }

    parameter_tell_hosts(x, parameter);
    return *names_of(room, parameter, WORD(parameter, restart)) != '\0';
}

/* Tells whether the host has refused to give up a parameter that is not set any more. */
static bool is_kept(const json_t *answer, const json_t *result)
{
    const char *name = FIELD_TEXT(result, name);
    return FIELD_IS(result, how, WORD(parameter, refused)) && strcmp(name, HBA_RESULT_NAME) != 0 &&
           strcmp(name, PARAMETER_LIST) != 0 && parameter_named(FIELD(answer, parameters), name) == NULL;
}

/* Shows such refusals, for one parameter or, with NULL, for all. */
static void print_kept(struct inspect *x, const json_t *answer, const char *name)
{
    json_t *host, *result;
    size_t i, k;

    json_array_foreach(FIELD(answer, hosts), i, host) {
        json_array_foreach(FIELD(host, apart), k, result) {
            bool is_asked = name == NULL || strcasecmp(name, FIELD_TEXT(result, name)) == 0;
            if (is_asked && FIELD_FLAG(host, current) && is_kept(answer, result))
                output_tone(&x->out, TONE_WARN, 2, "%s is unset, but %s keeps its previous value: %s",
                            FIELD_TEXT(result, name), FIELD_TEXT(host, name), FIELD_TEXT(result, reason));
        }
    }
}

/* ---- pgmesh show ---------------------------------------------------------------------------------------------------------- */

static const char *apart_of(char out[static LIST_SIZE], const json_t *parameter)
{
    struct text t = {out, LIST_SIZE, 0};
    out[0] = '\0';
    size_t i;
    json_t *host;
    json_array_foreach(FIELD(parameter, hosts), i, host) {
        const char *state = FIELD_TEXT(host, state);
        if (strcmp(state, WORD_IN_FORCE) == 0 || strcmp(state, WORD(parameter, restart)) == 0)
            continue;

        const char *shown = state;
        if (strcmp(state, WORD(parameter, looking)) == 0)
            shown = "not known yet";
        else if (FIELD(host, value) != NULL)
            shown = FIELD_TEXT(host, value);
        else if (strcmp(state, WORD(parameter, away)) == 0)
            shown = "unavailable";
        text_put(&t, "%s%s: %s", t.used ? "; " : "", FIELD_TEXT(host, name), shown);
    }
    return out;
}

static void print_all(struct inspect *x, const json_t *answer)
{
    static const struct column columns[] = {{"PARAMETER", 0, false},
                                            {"CLUSTER", 0, false},
                                            {"OVERRIDDEN ON", 0, false},
                                            {"RESTART PENDING", 0, false}};
    size_t i;
    json_t *one;
    bool restart = false;

    struct table t = table_open(columns, 4);
    json_array_foreach(FIELD(answer, parameters), i, one) {
        char room[2][LIST_SIZE];
        const char *apart = apart_of(room[0], one),
                   *pending = names_of(room[1], one, WORD(parameter, restart)),
                   *value = FIELD_TEXT(one, value);
        restart = restart || *pending != '\0';
        table_cell(&t, TONE_STRONG, "%s", FIELD_TEXT(one, name));
        table_cell(&t, TONE_PLAIN, "%s", *value == '\0' ? "''" : value);
        table_cell(&t, *apart == '\0' ? TONE_FAINT : TONE_WARN, "%s", *apart == '\0' ? "–" : apart);
        table_cell(&t, *pending == '\0' ? TONE_FAINT : TONE_WARN, "%s", *pending == '\0' ? "–" : pending);
    }

    if (i > 0)
        table_print(&x->out, &t);
    else
        output_text(&x->out, 0,
                    "No parameter is set for the whole cluster. Set one with \"pgmesh set "
                    "NAME=VALUE\".");
    print_kept(x, answer, NULL);

    if (restart)
        output_text(&x->out, 0,
                    "Run \"pgmesh restart --pending\" to restart the servers that require it, "
                    "one at a time.");
    json_array_foreach(FIELD(answer, waiting), i, one)
        output_text(&x->out, 0, "%s is waiting for a second admin: pgmesh approve %s",
                    FIELD_FLAG(one, unset) ? text("unsetting %s", FIELD_TEXT(one, name))
                                           : text("%s = %s", FIELD_TEXT(one, name), FIELD_TEXT(one, value)),
                    FIELD_TEXT(one, number));
}

static int print_some(struct inspect *x, const json_t *answer)
{
    int code = EXIT_OK;
    for (int i = 0; i < x->n_words; i++) {
        const json_t *one = parameter_named(FIELD(answer, parameters), x->words[i]);
        if (one == NULL) {
            print_kept(x, answer, x->words[i]);
            code = output_fail(&x->out, EXIT_UNKNOWN,
                               text("\"%s\" is not set for the whole cluster", x->words[i]),
                               "Each host has its own value, or PostgreSQL's default.",
                               "\"pgmesh show\" lists the cluster-wide parameters.");
            continue;
        }
        output_text(&x->out, 2, "%s = %s", FIELD_TEXT(one, name), FIELD_TEXT(one, value));
        parameter_tell_hosts(x, one);
    }
    return code;
}

int command_show(struct inspect *x)
{
    static struct client client;
    json_auto_t *answer = NULL;
    int code = EXIT_OK;
    if (!args_collect(x, WORDS_MAX, &code))
        return code;
    if (x->n_words > WORDS_MAX)
        return usage(x, "too many names", NULL);

    code = client_open(&client, x);
    if (code == EXIT_OK)
        code = parameter_ask(&client, &answer);
    if (code != EXIT_OK)
        return code;

    if (x->out.json)
        output_json(&x->out, json_incref(answer));
    else if (x->n_words == 0)
        print_all(x, answer);
    else
        code = print_some(x, answer);
    return code;
}
