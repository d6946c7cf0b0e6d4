#include "mesh/cli/upgrade/upgrade_standbys.h"

#include <poll.h>

#include "mesh/io/client/view.h"
#include "mesh/io/util/clock.h"

enum { POLL_MS = 300, WAIT_MS = 90000 };

static long long read_answered(const struct view_member *m)
{
    return m != NULL ? FIELD_NUMBER(FIELD(m->json, version_trial), id, 0) : 0;
}

/* Returns why a standby will not answer the request, or NULL if it should. */
static const char *find_problem(const struct view *v, const struct view_member *m, long long request)
{
    if (!m->heard)
        return "it is not reachable";
    if (request == 0 || read_answered(m) == 0 || read_answered(view_find(v, v->primary)) == 0)
        return "it or the primary runs an older pgmesh";
    return view_follows(m) ? NULL : "it is not streaming";
}

static bool is_unanswered(const struct view_member *m, long long request)
{
    return m->is_database && !m->is_primary && (request == 0 || read_answered(m) != request);
}

static const struct view_member *find_awaited(const struct view *v, long long request)
{
    for (const struct view_member *m = v->members; m < v->members + v->n; m++)
        if (is_unanswered(m, request) && find_problem(v, m, request) == NULL)
            return m;
    return NULL;
}

static int judge_answers(struct output *out, const struct view *v, long long request, long long major)
{
    for (const struct view_member *m = v->members; m < v->members + v->n; m++) {
        const char *error = FIELD_TEXT(FIELD(m->json, version_trial), error);

        if (is_unanswered(m, request))
            output_notice(out,
                          text("could not check that %s starts with PostgreSQL %lld, because %s", m->name,
                               major, find_problem(v, m, request)),
                          "Make sure that its host has the same libraries as the primary's.");
        else if (!m->is_primary && *error != '\0')
            return output_fail(out, EXIT_REFUSED,
                               text("%s would not start with PostgreSQL %lld: %s", m->name, major, error),
                               "Nothing was changed.",
                               "Install the missing package on that host, or correct its configuration.");
    }
    return EXIT_OK;
}

int upgrade_standbys_check(struct client *client, const json_t *found)
{
    static struct view v;
    long long request = json_integer_value(FIELD(found, version_trial));
    long long major = FIELD_NUMBER(found, to, 0);

    for (long long until = clock_ms() + WAIT_MS;; poll(NULL, 0, POLL_MS)) {
        json_auto_t *status = NULL;
        int code = client_ask(client, json_pack("{s:s}", "command", "status"), &status);

        if (code != EXIT_OK)
            return code;
        view_read(&v, status);

        const struct view_member *awaited = find_awaited(&v, request);
        if (awaited == NULL)
            return judge_answers(&client->x->out, &v, request, major);
        if (clock_ms() > until)
            return output_fail(
                &client->x->out, EXIT_REFUSED,
                text("%s did not report whether it starts with PostgreSQL %lld", awaited->name, major),
                "Nothing was changed.", "Check that host's load and disks, and run the command again.");
    }
}
