#include "mesh/cli/upgrade/upgrade.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/cli/operate/stop_guard.h"
#include "mesh/io/client/answer_code.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/io/util/clock.h"

enum {
    LOOK_MS = 500,
    SPREAD_TRIES = 40, /* 20 s for the root key's authorization to reach every member */
    SILENT_TRIES = 120 /* A minute without an answer ends this command, but not the upgrade. */
};

int upgrade_check_root_key(const struct upgrade *u)
{
    if (u->root.file == NULL && !u->dry)
        return usage(
            u->x, "the root key is required",
            text("The %s must be authorized with the root key that \"pgmesh init\" created. Specify it "
                 "with --root-key FILE, or use --dry-run.",
                 u->restore ? "restore" : "upgrade"));
    if (!u->dry && access(u->root.file, R_OK) != 0)
        return output_fail(&u->x->out, EXIT_PERMISSION,
                           text("could not open \"%s\": %s", u->root.file, strerror(errno)), NULL, NULL);
    return EXIT_OK;
}

static void print_progress(void *out, const char *line)
{
    output_tone(out, TONE_FAINT, 2, "%s", line);
    fflush(((struct output *)out)->to);
}

int upgrade_locate_primary(struct upgrade *u)
{
    struct order *o = &u->order;
    const struct control_commands *commands = &o->client.commands;

    /* The name may pass through a remote shell, so it is taken from the verified list of members. */
    const struct cluster_member *primary = cluster_find(&o->cluster, o->view.primary);
    u->step = (struct node_step){.client = &o->client, .print = print_progress, .arg = &u->x->out};
    snprintf(u->step.member, sizeof u->step.member, "%s", primary ? primary->member.name : "");
    if (primary != NULL && node_step_locate(&u->step, u->node))
        return EXIT_OK;

    if (primary != NULL && commands->n > 0 && u->node == NULL)
        return output_fail(
            &u->x->out, EXIT_REFUSED, text("no control_command leads to the primary, %s", u->step.member),
            *commands->why ? text("%s.", commands->why) : NULL,
            "One must run \"pgmesh control\" on the primary's host, in this version of pgmesh, and allow "
            "options to be added. Otherwise, run the command as root on that host.");
    return output_fail(
        &u->x->out, EXIT_REFUSED, "this is not the primary's host, or its node.conf could not be found",
        text("The current primary is %s.", *o->view.primary ? o->view.primary : "unknown"),
        "Run the command as root on the primary's host. If you already did, specify the primary's node.conf"
        " with --node FILE.");
}

int upgrade_check_servers(struct upgrade *u, const char *name)
{
    /* The dry run of a restore also serves as a test of the backup. */
    struct stop_plan plan = {.deed = u->restore ? "restore" : "upgrade",
                             .purpose = STOP_TO_RESUME,
                             .name = name,
                             .only_warns = u->force || (u->restore && u->dry)};
    return stop_guard_check(&u->order, &plan);
}

int upgrade_ask_agent(struct upgrade *u, const char *what)
{
    struct problem p = {0};
    json_decrefp(&u->found);
    fflush(u->x->out.to);
    if (node_step_run(&u->step, what, &u->found, &p))
        return EXIT_OK;
    return output_problem(&u->x->out, EXIT_REFUSED, &p);
}

void upgrade_report_notices(const struct upgrade *u, bool after)
{
    size_t i;
    json_t *notice;
    fflush(u->x->out.to);
    json_array_foreach(FIELD(u->found, notices), i, notice) {
        if (!after || FIELD_FLAG(notice, after))
            output_notice(&u->x->out, FIELD_TEXT(notice, message), FIELD_TEXT(notice, hint));
    }
}

int upgrade_confirm(struct upgrade *u, const char *loss)
{
    char typed[NAME_SIZE + 2] = "";
    const char *name = u->order.cluster.name;
    if (u->confirm == NULL && !isatty(STDIN_FILENO))
        return output_fail(&u->x->out, EXIT_USAGE, "confirmation is required, but no terminal is available",
                           "Standard input is not a terminal.",
                           "For an unattended run, use --confirm CLUSTER.");

    if (u->confirm == NULL) {
        fflush(u->x->out.to);
        fprintf(stderr, "  %s Type the cluster name to continue: ", loss);
        if (fgets(typed, sizeof typed, stdin) == NULL)
            typed[0] = '\0';
        typed[strcspn(typed, " \t\r\n")] = '\0';
    }

    if (strcmp(u->confirm ? u->confirm : typed, name) == 0)
        return EXIT_OK;
    return output_fail(&u->x->out, EXIT_OTHER_CLUSTER,
                       text("the name that you entered does not match the cluster name, %s", name),
                       "Nothing was done.", NULL);
}

/* An order that waits for a second admin is not retried, so the authorization has to arrive before it.  If it does not, the primary
 * refuses the order and names the member. */
static int await_authorization(struct order *o)
{
    for (int i = 0; i < SPREAD_TRIES; i++) {
        json_auto_t *answer = NULL;
        bool waiting = false;
        int code = client_ask(&o->client, json_pack("{s:s}", "command", "roster"), &answer);
        for (size_t k = 0; k < json_array_size(FIELD(answer, behind)); k++)
            waiting = waiting || FIELD_FLAG(json_array_get(FIELD(answer, behind), k), reachable);
        if (code != EXIT_OK || !waiting)
            return code;
        poll(NULL, 0, LOOK_MS);
    }
    return EXIT_OK;
}

int upgrade_unlock(struct upgrade *u)
{
    int code = order_unlock(&u->order);
    return code == EXIT_OK ? rootkey_of(&u->order, &u->root, &u->root_key) : code;
}

/* The root's word on the system identifier: it changes nothing by itself. */
static int authorize_upgrade(struct upgrade *u)
{
    char line[ROSTER_LINE_SIZE];
    struct order *o = &u->order;
    struct renewal r = {.from = strtoull(FIELD_TEXT(o->status, system_id), NULL, 10),
                        .to = strtoull(FIELD_TEXT(u->found, system_id), NULL, 10)};
    roster_sign_data(line, &o->cluster, &r, o->roster.version + 1, &u->root_key);
    keys_wipe(&u->root_key, sizeof u->root_key);
    int code = client_roster_add(&o->client, line);
    return code == EXIT_OK ? await_authorization(o) : code;
}

/* Every member must have heard that word, which takes a moment. */
static int submit_upgrade(struct upgrade *u)
{
    struct order *o = &u->order;
    const struct cluster_member *primary =
        cluster_find(&o->cluster, u->step.member); /* It has the prepared data. */
    int code = EXIT_REFUSED;
    if (primary == NULL)
        return output_fail(&u->x->out, EXIT_NO_PRIMARY, "the cluster has no primary", NULL, NULL);

    o->command.kind = COMMAND_UPGRADE;
    o->command.target = primary->member.id;
    o->command.allow_data_loss = u->back || u->restore;
    u->from_us = clock_wall_us();
    o->quiet = true;
    o->trying = true;

    for (int i = 0; i < SPREAD_TRIES; i++) {
        code = order_give(o);
        if (code != EXIT_REFUSED || o->final == NULL)
            return code;
        if (answer_code_read(o->final) != ANSWER_UPGRADE_UNHEARD)
            break;
        poll(NULL, 0, LOOK_MS);
    }
    return order_tell_refusal(o);
}

/* Why the old data went on; "": they did not. */
static const char *find_failure(struct upgrade *u)
{
    json_auto_t *answer = NULL;
    u->x->out.quiet = true;
    client_ask(&u->order.client,
               json_pack("{s:s,s:I,s:[s]}", "command", "events", "since", (json_int_t)u->from_us, "names",
                         "-upgrade"),
               &answer);
    u->x->out.quiet = false;
    const json_t *events = FIELD(answer, events);
    return text("%s", json_message(json_array_get(events, json_array_size(events) - 1)));
}

/* Until somebody serves the new data, or the old ones again.  The member may be silent for a while. */
static int await_upgrade(struct upgrade *u)
{
    char last[512] = "";
    unsigned long long term = u->order.command.term;
    const char *wanted = FIELD_TEXT(u->found, system_id);
    for (int silent = 0;; poll(NULL, 0, LOOK_MS)) {
        static struct view v;
        json_auto_t *status = NULL;
        u->x->out.quiet = true;
        int code = client_ask(&u->order.client, json_pack("{s:s}", "command", "status"), &status);
        u->x->out.quiet = false;
        silent = code == EXIT_OK ? 0 : silent + 1;
        if (silent > SILENT_TRIES)
            return output_fail(
                &u->x->out, code, text("%s no longer answers", u->order.view.primary),
                "If the primary's host has failed, a standby takes over with the previous data.",
                "Run \"pgmesh status\" on another member to see the primary and its version.");

        if (code == EXIT_OK) {
            view_read(&v, status);
            const struct view_member *self = view_find(&v, v.self);
            const char *now = self ? self->trouble : "";
            if (*now && strcmp(now, last) != 0)
                output_tone(&u->x->out, TONE_FAINT, 2, "%s%s",
                            strncmp(now, "is ", 3) == 0 ? "PostgreSQL " : "", now);
            snprintf(last, sizeof last, "%s", now);
            fflush(u->x->out.to);

            bool done = v.serving && v.term > term && strcmp(FIELD_TEXT(status, system_id), wanted) == 0;
            /* A primary that crashed has forgotten the order, and logs no failure. */
            bool dropped = v.serving && strcmp(FIELD_TEXT(status, system_id), wanted) != 0 &&
                           (v.term > term || FIELD_IS(status, goal, pg_goal_name(GOAL_PRIMARY)));
            if (done)
                return EXIT_OK;

            const char *why = find_failure(u);
            if (*why == '\0' && dropped)
                why = "The primary's agent or host stopped before the new data was in use";
            if (*why && u->restore)
                return output_fail(&u->x->out, EXIT_REFUSED, "the data was not replaced", text("%s.", why),
                                   "No data was lost. Fix the problem and run the command again.");
            if (*why)
                return output_fail(
                    &u->x->out, EXIT_REFUSED, "the cluster was not upgraded", text("%s.", why),
                    text("No data was lost, and the same version is still running. Fix the problem and run "
                         "the command again.%s",
                         u->back ? "" : text(" The logs are in \"%s\".", FIELD_TEXT(u->found, logs))));
        }
    }
}

const char *upgrade_find_kept(struct upgrade *u)
{
    struct problem unused;
    json_auto_t *found = NULL;
    node_step_run(&u->step, "kept", &found, &unused);
    return text("%s", FIELD_TEXT(found, kept));
}

/* The preparation can take hours.  It is not given up for a standby, but the primary has to come back. */
static int recheck_primary(struct upgrade *u)
{
    if (u->force)
        return EXIT_OK;

    int code = order_refresh(&u->order);
    return code == EXIT_OK ? upgrade_check_servers(u, u->step.member) : code;
}

int upgrade_replace(struct upgrade *u)
{
    int code = recheck_primary(u);
    if (code == EXIT_OK)
        code = authorize_upgrade(u);
    if (code == EXIT_OK)
        code = submit_upgrade(u);
    if (code == EXIT_OK)
        return await_upgrade(u);
    if (code != EXIT_WAITS) /* a second person's approval finds what was made ready */
        upgrade_ask_agent(u, "forget");
    return code;
}

int upgrade_execute(struct upgrade *u, int (*run)(struct upgrade *u))
{
    int code = order_look(&u->order, u->x);
    if (code != EXIT_OK)
        return code;
    code = run(u);
    keys_wipe(&u->root_key, sizeof u->root_key);
    json_decref(u->found);
    return code;
}
