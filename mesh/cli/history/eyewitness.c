#include "mesh/cli/history/eyewitness.h"

#include "mesh/io/client/loss_report.h"
#include "mesh/io/member/station_history.h"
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

/* Takes the reference to `request`.  Returns NULL, without a complaint, if no member answers. */
static json_t *ask_quietly(struct client *c, json_t *request)
{
    bool was_quiet = c->x->out.quiet;
    json_auto_t *answer = NULL;

    c->x->out.quiet = true;
    int code = client_ask_any(c, request, &answer);
    c->x->out.quiet = was_quiet;
    return code == EXIT_OK ? json_incref(answer) : NULL;
}

/* Has the member ask the others for their newest terms up to `through`.  An older member refuses. */
static json_t *inquire(struct client *c, long long through)
{
    return ask_quietly(c,
                       json_pack("{s:s, s:I}", KEY(command), "inquire", KEY(through), (json_int_t)through));
}

/* Returns the answer of the next member of that cluster, or NULL if none is left. */
static json_t *ask_next(struct client *c, const char *cluster, json_t *request)
{
    for (drop_member(c); has_members(c); drop_member(c)) {
        json_auto_t *answer = ask_quietly(c, json_incref(request));
        if (answer != NULL && FIELD_IS(answer, cluster, cluster))
            return json_incref(answer);

        /* One attempt tries all remaining commands, and can take long. */
        if (answer == NULL && c->commands.why[0] != '\0')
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

void eyewitness_complete_choice(struct client *client, json_t *answer)
{
    if (!has_members(client) || FIELD(answer, passed_over) != NULL ||
        json_array_size(FIELD(answer, seals)) == 0)
        return;

    json_auto_t *others = inquire(client, read_term(answer));
    for (size_t i = 0; i < json_array_size(FIELD(others, history)); i++) {
        const json_t *row = json_array_get(FIELD(others, history), i);
        if (read_term(row) == read_term(answer) && FIELD(row, passed_over) != NULL)
            FIELD_SET(answer, passed_over, json_incref(FIELD(row, passed_over)));
    }
}

/* Returns the newest term up to `through` whose beginning the list lacks, or 0. */
static long long find_missed_term(const json_t *list, long long through)
{
    for (size_t i = json_array_size(list); i-- > 0 && through > 1;) {
        const json_t *entry = json_array_get(list, i);
        if (read_term(entry) > through)
            continue;
        if (read_term(entry) < through || !saw_beginning(entry))
            break;

        /* A quorum recovery skips terms. */
        through = through % REFORM_JUMP == 0 ? read_term(json_array_get(list, i - 1)) : through - 1;
    }
    return through > 1 ? through : 0;
}

/* A former primary misses the failover, but knows best what it has lost. */
static void keep_loss_report(json_t *entry, const json_t *replaced)
{
    json_auto_t *fields = json_pack("{s:s}", KEY(settings), FIELD_TEXT(replaced, unsafe_settings));

    loss_report_copy(fields, replaced);
    loss_report_add(entry, FIELD_FLAG(replaced, commits_held) ? "+held" : "", fields);
}

static void merge_entry(json_t *list, json_t *entry)
{
    size_t at = 0;

    while (at < json_array_size(list) && read_term(json_array_get(list, at)) < read_term(entry))
        at++;

    const json_t *own = json_array_get(list, at);
    if (read_term(own) != read_term(entry)) {
        json_array_insert(list, at, entry);
    } else if (!saw_beginning(own)) {
        keep_loss_report(entry, own);
        json_array_set(list, at, entry);
    }
}

/* Of several accounts of a term, the one with the most measurements is used. */
static bool is_best_account(const json_t *entry, const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *other = json_array_get(list, i);
        if (read_term(other) == read_term(entry) && saw_beginning(other) &&
            json_object_size(other) > json_object_size(entry))
            return false;
    }
    return saw_beginning(entry);
}

static void merge_history(json_t *answer, const json_t *other)
{
    const json_t *list = FIELD(other, history);

    for (size_t i = 0; i < json_array_size(list); i++) {
        json_t *entry = json_array_get(list, i);
        if (read_term(entry) > 0 && read_term(entry) <= read_term(answer) && is_best_account(entry, list))
            merge_entry(FIELD(answer, history), entry);
    }
}

static void inquire_through_member(struct client *c, json_t *answer)
{
    enum { REQUESTS_MAX = 16 };
    long long through = find_missed_term(FIELD(answer, history), read_term(answer));

    for (int i = 0; i < REQUESTS_MAX && through > 0; i++) {
        json_auto_t *others = inquire(c, through);

        merge_history(answer, others);
        if (json_array_size(FIELD(others, history)) < INQUIRY_ROWS)
            break;
        through = find_missed_term(FIELD(answer, history), through - INQUIRY_ROWS);
    }
}

void eyewitness_complete_history(const struct client *client, json_t *answer)
{
    static struct client others;
    json_auto_t *request = json_pack("{s:s}", "command", "history");

    others = *client;
    if (has_members(&others))
        inquire_through_member(&others, answer);

    while (find_missed_term(FIELD(answer, history), read_term(answer)) > 0) {
        json_auto_t *other = ask_next(&others, FIELD_TEXT(answer, cluster), request);

        if (other == NULL)
            return;
        merge_history(answer, other);
    }
}
