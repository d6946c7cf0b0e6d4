#include "mesh/cli/history/eyewitness.h"

#include "mesh/io/system/json_fields.h"
#include "policy/reform.h"

static bool has_members(const struct client *c)
{
    return c->recorded == NULL && c->commands.n + c->n_sockets > 0;
}

/* Drops the socket or command that answered last. */
static void drop_member(struct client *c)
{
    struct control_commands *commands = &c->commands;

    if (commands->n > 0) {
        memmove(commands->of[commands->preferred], commands->of[--commands->n], sizeof commands->of[0]);
        commands->preferred = 0;
        c->n_sockets = 0;
    } else if (c->answering >= 0) {
        memmove(c->sockets[c->answering], c->sockets[--c->n_sockets], sizeof c->sockets[0]);
    } else {
        c->n_sockets = 0;
    }
    c->answering = -1;
}

/* Returns the answer of the next member of that cluster, or NULL if none is left. */
static json_t *ask_next(struct client *c, const char *cluster, json_t *request)
{
    bool was_quiet = c->x->out.quiet;

    for (drop_member(c); has_members(c); drop_member(c)) {
        json_t *answer = NULL;

        c->x->out.quiet = true;
        int code = client_ask_any(c, json_incref(request), &answer);
        c->x->out.quiet = was_quiet;

        if (code == EXIT_OK && FIELD_IS(answer, cluster, cluster))
            return answer;
        json_decref(answer);

        /* One attempt tries all remaining commands, and can take long. */
        if (code != EXIT_OK && c->commands.why[0] != '\0')
            break;
    }
    return NULL;
}

static long long read_term(const json_t *entry)
{
    return FIELD_NUMBER(entry, term, 0);
}

static bool saw_beginning(const json_t *entry)
{
    return FIELD(entry, error) == NULL && !FIELD_FLAG(entry, missed) &&
           !FIELD_IS(entry, kind, WORD(takeover, change));
}

static bool is_better(const json_t *other, const json_t *answer)
{
    if (FIELD(answer, error) != NULL)
        return true;
    return read_term(other) > read_term(answer) ||
           (read_term(other) == read_term(answer) && saw_beginning(other) && !saw_beginning(answer));
}

void eyewitness_complete_why(const struct client *client, const char *cluster, json_t *request,
                             json_t **answer)
{
    static struct client others;

    others = *client;
    while (!saw_beginning(*answer) || FIELD_NUMBER(*answer, through, 0) > read_term(*answer)) {
        json_auto_t *other = ask_next(&others, cluster, request);

        if (other == NULL)
            return;
        if (!is_better(other, *answer))
            continue;

        if (FIELD_NUMBER(*answer, through, 0) > FIELD_NUMBER(other, through, 0))
            FIELD_SET(other, through, json_incref(FIELD(*answer, through)));
        json_decref(*answer);
        *answer = json_incref(other);
    }
}

static bool is_complete(const json_t *answer)
{
    long long previous = 0;
    json_t *entry;
    size_t i;

    json_array_foreach(FIELD(answer, history), i, entry)
    {
        /* A quorum recovery skips terms. */
        bool follows = read_term(entry) == previous + 1 || read_term(entry) % REFORM_JUMP == 0;

        if (!follows || (read_term(entry) > 1 && !saw_beginning(entry)))
            return false;
        previous = read_term(entry);
    }
    return previous >= read_term(answer);
}

static void merge_entry(json_t *list, json_t *entry)
{
    size_t at = 0;

    while (at < json_array_size(list) && read_term(json_array_get(list, at)) < read_term(entry))
        at++;

    if (read_term(json_array_get(list, at)) != read_term(entry))
        json_array_insert(list, at, entry);
    else if (!saw_beginning(json_array_get(list, at)))
        json_array_set(list, at, entry);
}

void eyewitness_complete_history(const struct client *client, json_t *answer)
{
    static struct client others;
    json_auto_t *request = json_pack("{s:s}", "command", "history");
    json_t *entry;
    size_t i;

    others = *client;
    while (!is_complete(answer)) {
        json_auto_t *other = ask_next(&others, FIELD_TEXT(answer, cluster), request);

        if (other == NULL)
            return;
        json_array_foreach(FIELD(other, history), i, entry)
        {
            if (saw_beginning(entry) && read_term(entry) <= read_term(answer))
                merge_entry(FIELD(answer, history), entry);
        }
    }
}
