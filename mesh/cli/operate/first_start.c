/* first_start.c: "pgmesh start" sends one signed command to each member that waits for the first start.  The members decide whether the
 * cluster is new (mesh/core/commands/first_start.h). */

#include <poll.h>
#include <string.h>

#include "mesh/cli/common/order.h"
#include "mesh/cli/kubernetes/route_reset.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/system/json_fields.h"

enum { WAIT_MS = 15000, POLL_MS = 250, AWAIT_POLL_MS = 1000 };
enum { START_ADOPT, START_WAIT };
const struct option_row options_start[] = {
    [START_ADOPT] = {"adopt", NULL,
                     "use the first primary's existing data directory; for a cluster that was created to "
                     "adopt a PostgreSQL server"},
    [START_WAIT] = {"wait", "TIME", "how long to wait for all members to be running (at most 1h)"},
    {NULL, NULL, NULL},
};

static const char service_hint[] = "A pod starts its member itself. On a host, use systemctl start "
                                   "pgmesh-node@MEMBER (pgmesh-witness@, pgmesh-observer@).";

static bool takes_part(const struct view_member *m)
{
    return m->voter || m->is_database;
}

static bool is_waiting(const struct view_member *m)
{
    return takes_part(m) && *FIELD_TEXT(m->json, start_id) != '\0';
}

static bool is_missing(const struct view_member *m)
{
    return takes_part(m) && (!m->heard || (m->is_database && m->postgres == PG_NONE));
}

/* Whether there is nothing more to wait for: every member is there, or the cluster has been started. */
static bool is_decidable(struct order *o, struct inspect *x)
{
    x->out.quiet = true;
    int code = order_look(o, x);
    x->out.quiet = false;
    if (code != EXIT_OK)
        return code != EXIT_NO_CONTACT && code != EXIT_OTHER_CLUSTER;
    bool missing = false;
    for (int i = 0; i < o->view.n; i++)
        missing = missing || is_missing(&o->view.members[i]);
    return *FIELD_TEXT(o->status, system_id) != '\0' || !missing;
}

/* The wall clock counts as well: a machine that has slept must not start a cluster that has run and lost its data since. */
static int await_members(struct order *o, struct inspect *x, long long limit_ms)
{
    long long until = clock_ms() + limit_ms;
    int64_t until_us = clock_wall_us() + limit_ms * 1000;
    output_text(&x->out, 2, "Waiting for the members.");
    fflush(x->out.to);
    for (;;) {
        bool decidable = is_decidable(o, x);
        if (clock_ms() >= until || clock_wall_us() >= until_us)
            break;
        if (decidable)
            return EXIT_OK;
        poll(NULL, 0, AWAIT_POLL_MS);
    }
    return output_fail(&x->out, EXIT_NO_CONTACT, "timed out waiting for all members to start",
                       "The cluster was not started.",
                       "\"pgmesh status\" shows which members are missing. When all are running, run "
                       "\"pgmesh start\".");
}

/* Waits for the other members, which are often started together with this command. */
static int check_cluster(struct order *o)
{
    unsigned limit = o->x->timeout_ms != 0 ? o->x->timeout_ms : WAIT_MS;
    for (unsigned waited = 0;; waited += POLL_MS) {
        const struct view_member *missing = NULL;
        bool waiting = false;
        for (int i = 0; i < o->view.n; i++) {
            const struct view_member *m = &o->view.members[i];
            waiting = waiting || is_waiting(m);
            if (is_missing(m))
                missing = m;
        }

        if (*FIELD_TEXT(o->status, system_id) != '\0' || (missing == NULL && !waiting))
            return output_fail(&o->x->out, EXIT_REFUSED,
                               text("cluster %s has already been started", o->cluster.name),
                               "\"pgmesh start\" is only for the first start of a new cluster. If one "
                               "member lost its vote file, use \"pgmesh readmit\". If most voters lost "
                               "theirs, use \"pgmesh recover\".",
                               service_hint);
        if (missing == NULL)
            return EXIT_OK;

        if (waited >= limit)
            return output_fail(
                &o->x->out, EXIT_REFUSED,
                text("cannot start cluster %s: %s is not reachable", o->cluster.name, missing->name),
                "pgmesh must check every database server and voter to be sure that the cluster is new and "
                "has no data yet.",
                "Start every database server and voter, and repeat the command. To begin without that member, create the cluster again without it, and add it later.");
        poll(NULL, 0, POLL_MS);
        int code = order_refresh(o);
        if (code != EXIT_OK)
            return code;
    }
}

/* The primary is last: once it runs, the cluster is no longer new to the others. */
static const struct view_member *find_next(const struct view *v, const json_t *started)
{
    const struct view_member *next = NULL;
    for (int i = 0; i < v->n; i++) {
        const struct view_member *m = &v->members[i];
        if (is_waiting(m) && json_object_get(started, m->name) == NULL && (next == NULL || next->is_primary))
            next = m;
    }
    return next;
}

/* The member queried may hear the others a moment before they hear each other. */
static int start_one(struct order *o, const struct view_member *m, bool adopts)
{
    o->command = (struct command){.kind = COMMAND_START, .target = m->id};
    snprintf(o->command.why, sizeof o->command.why, "%s%s", FIELD_TEXT(m->json, start_id),
             adopts ? " adopt" : "");
    snprintf(o->deed, sizeof o->deed, "start %s", m->name);
    o->quiet = o->trying = true;
    int code = order_give(o);
    const char *early = answer_code_name(ANSWER_START_INCOMPLETE);
    for (unsigned waited = 0;
         code != EXIT_OK && strcmp(FIELD_TEXT(o->final, code), early) == 0 && waited < WAIT_MS;
         waited += POLL_MS) {
        poll(NULL, 0, POLL_MS);
        code = order_give(o);
    }
    return code != EXIT_OK && o->final != NULL ? order_tell_refusal(o) : code;
}

static int start_all(struct order *o, bool adopts)
{
    json_auto_t *started = json_object();
    int code = EXIT_OK;
    while (code == EXIT_OK) {
        const struct view_member *m = find_next(&o->view, started);
        if (m == NULL)
            break;
        json_object_set_new(started, m->name, json_true());
        code = start_one(o, m, adopts);
    }
    if (code != EXIT_OK)
        return code;
    output_json(&o->x->out,
                json_pack("{s:s,s:s,s:b}", "cluster", o->cluster.name, "command", "start", "done", 1));
    output_tone(&o->x->out, TONE_GOOD, 2, "cluster %s is starting; \"pgmesh status\" shows the progress",
                o->cluster.name);
    return EXIT_OK;
}

int command_start(struct inspect *x)
{
    static struct order order;
    const char *value = NULL;
    int code = EXIT_OK, option;
    long long wait_ms = 0;

    while ((option = args_next(x, &value, &code)) >= 0) {
        if (option != START_WAIT)
            continue;
        wait_ms = units_ms(value, QUANTITY_S);
        if (wait_ms <= 0 || wait_ms > QUANTITY_H)
            return usage(x, text("--wait: invalid value \"%s\"", value),
                         "Specify a time of at most 1h, such as 10min.");
    }
    if (option == ARGS_STOP || !args_read(x, 0, service_hint, &code))
        return code;

    code = wait_ms > 0 ? await_members(&order, x, wait_ms) : EXIT_OK;
    if (code != EXIT_OK)
        return code;

    code = order_look(&order, x);
    if (code == EXIT_NO_CONTACT)
        output_notice(&x->out,
                      "\"pgmesh start\" does not start services: the members must already be running",
                      service_hint);
    if (code == EXIT_OK)
        code = check_cluster(&order);
    if (code == EXIT_OK)
        code = order_unlock(&order);
    if (code != EXIT_OK)
        return code;

    route_reset_run(&order);
    return start_all(&order, x->given[START_ADOPT]);
}
