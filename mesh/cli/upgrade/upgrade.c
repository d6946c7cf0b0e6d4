/* upgrade.c: pgmesh upgrade: another major version of PostgreSQL, and the way back (docs/internals/membership.md, "A major upgrade").
 *
 * On the primary's host, pgmesh-node makes an empty cluster of the new version beside the data and asks pg_upgrade;
 * the root key allows data of that system identifier; then one order is given, and the members do the rest by themselves: whoever ends
 * this program ends no upgrade. */
#include "mesh/cli/upgrade/upgrade.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/cli/init/adopt_find.h"
#include "mesh/cli/operate/stop_guard.h"
#include "mesh/cli/upgrade/upgrade_standbys.h"
#include "mesh/io/client/answer_code.h"
#include "mesh/io/cluster/folder.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/system/pg_install.h"
#include "mesh/io/system/json_fields.h"

enum {
    LOOK_MS = 500,
    SPREAD_TRIES = 40, /* 20 s for the root key's authorization to reach every member */
    SILENT_TRIES = 120 /* A minute without an answer ends this command, but not the upgrade. */
};
enum {
    UPGRADE_TO,
    UPGRADE_LINK,
    UPGRADE_NO_ROLLBACK,
    UPGRADE_UNTESTED,
    UPGRADE_BACK,
    UPGRADE_DRY,
    UPGRADE_FORCE,
    UPGRADE_NODE,
    UPGRADE_ROOT_KEY,
    UPGRADE_PASSPHRASE,
    UPGRADE_CONFIRM
};
// clang-format off
const struct option_row options_upgrade[] = {
    [UPGRADE_TO] = {"to", "VERSION", "new major version, such as 17; must be installed on every database "
                                     "server"},
    [UPGRADE_LINK] = {"link", NULL, "hard-link the data files instead of copying them: fast, but --back is "
                                    "then impossible on this host"},
    [UPGRADE_NO_ROLLBACK] = {"no-rollback", NULL, "with --link: do not clone one standby to keep the old data; "
                                                  "--back may then be impossible on every host"},
    [UPGRADE_UNTESTED] = {"allow-untested", NULL, "allow a version that is newer than pgmesh was tested with"},
    [UPGRADE_BACK] = {"back", NULL, "return to the data from before the last upgrade; everything written "
                                    "since is lost"},
    [UPGRADE_DRY] = {"dry-run", NULL, "only check whether the upgrade is possible; requires no key"},
    [UPGRADE_FORCE] = {"force", NULL, STOP_GUARD_FORCE_HELP},
    [UPGRADE_NODE] = {"node", "FILE", "the primary's node.conf, if it is not found automatically"},
    [UPGRADE_ROOT_KEY] = {"root-key", "FILE", "root key file, needed to authorize the upgrade"},
    [UPGRADE_PASSPHRASE] = {"passphrase-file", "FILE", "file (mode 0600) with the root key's passphrase "
                                                       "(default: prompt)"},
    [UPGRADE_CONFIRM] = {"confirm", "NAME", "with --back: confirm with this cluster name instead of prompting"},
    {NULL, NULL, NULL},
};
// clang-format on

/* Of "17.2" the 17; not EXIT_OK: it was refused. */
static int read_version(struct upgrade *u)
{
    char *end;
    static const char example[] =
        "Use --to 17 to upgrade to PostgreSQL 17, or --back alone to return to the data from before the "
        "last upgrade.";
    if (u->to_text == NULL)
        return usage(u->x, "no target version was specified", example);

    long to = strtol(u->to_text, &end, 10);
    if (to < 1 || to > INSTALLED_NEWEST || (*end != '\0' && *end != '.'))
        return usage(u->x, text("invalid PostgreSQL major version \"%s\"", u->to_text), example);
    if (to < INSTALLED_OLDEST)
        return output_fail(
            &u->x->out, EXIT_USAGE, text("PostgreSQL %ld is not supported", to),
            text("pgmesh requires version %d or later, and the target must be newer than the current "
                 "version.",
                 INSTALLED_OLDEST),
            "\"pgmesh upgrade --back\" returns to the data from before the last upgrade.");

    struct problem untested = {0};
    if (!u->x->given[UPGRADE_UNTESTED] &&
        !pg_install_check_tested((int)to, "add --allow-untested", &untested))
        return output_problem(&u->x->out, EXIT_REFUSED, &untested);
    u->to = (int)to;
    return EXIT_OK;
}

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

/* false: return *code. */
static bool read_options(struct upgrade *u, int *code)
{
    const char *const *given = u->x->given;
    if (!args_read(u->x, 0, NULL, code))
        return false;

    u->to_text = given[UPGRADE_TO];
    u->link = given[UPGRADE_LINK];
    u->no_rollback = given[UPGRADE_NO_ROLLBACK];
    u->back = given[UPGRADE_BACK];
    u->dry = given[UPGRADE_DRY];
    u->force = given[UPGRADE_FORCE];
    u->node = given[UPGRADE_NODE];
    u->root = (struct rootkey){given[UPGRADE_ROOT_KEY], given[UPGRADE_PASSPHRASE]};
    u->confirm = given[UPGRADE_CONFIRM];

    if (u->back && (u->to_text != NULL || u->link))
        *code = usage(u->x, text("--back cannot be used with %s", u->link ? "--link" : "--to"),
                      "--back returns to the version and the data from before the last upgrade.");
    else if (u->no_rollback && !u->link)
        *code =
            usage(u->x, "--no-rollback requires --link", "Without --link, the primary keeps the old data.");
    else {
        *code = u->back ? EXIT_OK : read_version(u);
        if (*code == EXIT_OK)
            *code = upgrade_check_root_key(u);
    }
    return *code == EXIT_OK;
}

/* ---- what is there ----------------------------------------------------------------------------------------------------- */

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

static bool has_version(const struct view_member *m, const char *list, int major)
{
    for (size_t i = 0; i < json_array_size(json_object_get(m->json, list)); i++)
        if (json_integer_value(json_array_get(json_object_get(m->json, list), i)) == major)
            return true;
    return false;
}

/* pg_upgrade knows one direction.  Where the present version is not known, pgmesh-node says the same. */
static int check_newer(struct upgrade *u)
{
    const struct view_member *primary = view_find(&u->order.view, u->order.view.primary);
    int now = primary != NULL ? (int)(primary->pg_version / 10000) : 0;
    if (u->to > now)
        return EXIT_OK;
    if (u->to == now)
        return output_fail(
            &u->x->out, EXIT_REFUSED, text("the cluster already runs PostgreSQL %d", now), NULL,
            "For a minor upgrade, install the new packages and restart the members, the primary last.");
    return output_fail(
        &u->x->out, EXIT_REFUSED,
        text("the cluster runs PostgreSQL %d, and the target version must be newer", now), NULL,
        "\"pgmesh upgrade --back\" returns to the data from before the last upgrade. For any other "
        "downgrade, use pg_dumpall and a new cluster.");
}

/* Names the database servers whose status does not have that version in `list`. */
static const char *list_lacking(const struct view *v, const char *list, int major)
{
    char lacking[MEMBERS_MAX * (NAME_SIZE + 2)] = "";
    size_t n = 0;
    for (int i = 0; i < v->n; i++)
        if (v->members[i].is_database && !has_version(&v->members[i], list, major))
            n += (size_t)snprintf(lacking + n, sizeof lacking - n, "%s%s", n ? ", " : "", v->members[i].name);
    return text("%s", lacking);
}

/* The upgrade works without the commit library, but a cluster that has it now should not lose it unnoticed. */
static void note_missing_library(struct upgrade *u, int major)
{
    const struct view *v = &u->order.view;
    const char *lacking = list_lacking(v, KEY(commit_library_installed), major);
    bool in_use = false;
    for (int i = 0; i < v->n; i++)
        in_use = in_use || FIELD_IS(v->members[i].json, commit_library, WORD(library, loaded));
    if (!in_use || *lacking == '\0')
        return;
    if (!json_is_array(FIELD(u->found, notices)))
        json_object_set_new(u->found, "notices", json_array());
    json_array_append_new(
        FIELD(u->found, notices),
        json_pack("{s:s, s:s, s:b}", "message",
                  text("the commit library for PostgreSQL %d is not installed on %s", major, lacking), "hint",
                  text("Install the package pgmesh-pg%d, or canceled commits will no longer be held.", major),
                  "after", true));
}

static int check_hosts(struct upgrade *u, int major)
{
    const char *lacking = list_lacking(&u->order.view, KEY(pg_installed), major);
    if (*lacking == '\0')
        return EXIT_OK;
    return output_fail(&u->x->out, EXIT_REFUSED,
                       text("PostgreSQL %d is not installed on every database server", major),
                       text("These servers lack that version, or have not reported it: %s.", lacking),
                       "Install the new version alongside the current one. The members detect it within a "
                       "minute.");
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

/* People purge the old packages after an upgrade, and the new data are where the old ones were. */
static void warn_of_debian(const struct upgrade *u)
{
    static struct config c;
    struct problem unused;
    char cluster[FILE_PATH_SIZE];
    if (config_load(u->step.file, &c, &unused) && adopt_find_debian_owner(c.data_dir, cluster))
        output_notice(
            &u->x->out,
            text("Debian's cluster %s still points to %s: pg_dropcluster or purging its package would delete "
                 "this data",
                 cluster, c.data_dir),
            text("Run \"pgmesh-member protect %s\" as root. Then run \"pgmesh doctor\" on the other hosts.",
                 c.member));
}

static int inspect_data(struct upgrade *u)
{
    char what[32];
    if (u->back && !u->order.view.serving)
        return output_fail(
            &u->x->out, EXIT_REFUSED, "no primary accepts writes",
            "Rolling back an upgrade with --back requires a running primary.",
            "If the upgraded primary was lost before any standby was cloned from it, use \"pgmesh recover\""
            " to return to the data that the standbys had before the upgrade.");

    int code = u->back ? EXIT_OK : check_newer(u);
    if (code == EXIT_OK)
        code = upgrade_check_servers(u, NULL);
    if (code == EXIT_OK)
        code = upgrade_locate_primary(u);
    if (code == EXIT_OK)
        warn_of_debian(u);
    if (code == EXIT_OK && !u->back)
        code = check_hosts(u, u->to);

    /* The check of the data takes long and prepares the upgrade, so a key that does not open is found before it. */
    if (code == EXIT_OK && !u->dry && !u->back)
        code = order_unlock(&u->order);
    if (code != EXIT_OK)
        return code;

    if (!u->back)
        output_tone(&u->x->out, TONE_FAINT, 2,
                    "checking the data with pg_upgrade while PostgreSQL keeps running");
    fflush(u->x->out.to);
    snprintf(what, sizeof what, "%s%s%s%s", u->back ? "back" : text("%d", u->to), u->link ? "-link" : "",
             u->no_rollback ? "-norollback" : "", u->dry ? "-check" : "");
    return upgrade_ask_agent(u, what);
}

static int count_standbys(const struct view *v, bool must_stream)
{
    int n = 0;

    for (const struct view_member *m = v->members; m < v->members + v->n; m++)
        n += m->is_database && !m->is_primary && (!must_stream || (m->heard && m->streaming));
    return n;
}

/* Any standby that streams may be the one that is told to keep the old data. */
static const struct view_member *find_unable_keeper(const struct view *v)
{
    for (const struct view_member *m = v->members; m < v->members + v->n; m++)
        if (m->streaming && json_is_false(FIELD(FIELD(m->json, version_trial), keeps_old_data)))
            return m;
    return NULL;
}

/* If the primary cannot keep its old data, only a standby with all of the WAL can. */
static bool lacks_rollback(const struct upgrade *u)
{
    return json_is_false(FIELD(u->found, keeps_old_data)) &&
           (count_standbys(&u->order.view, true) == 0 || find_unable_keeper(&u->order.view) != NULL);
}

static int check_rollback(const struct upgrade *u)
{
    if (!u->link || u->no_rollback || !lacks_rollback(u) || count_standbys(&u->order.view, false) == 0)
        return EXIT_OK;

    const struct view_member *unable = find_unable_keeper(&u->order.view);
    if (unable != NULL)
        return output_fail(
            &u->x->out, EXIT_REFUSED, text("%s could not keep the old data for a rollback", unable->name),
            "It has no room for a second copy, or its data directory cannot be renamed.",
            "Free some disk space there, or add --no-rollback, with which no standby needs a copy.");

    return output_fail(&u->x->out, EXIT_REFUSED,
                       "this upgrade could not be rolled back, because no standby is streaming",
                       "With --link, only a standby can keep the old data.",
                       "Wait for a standby to catch up, leave out --link, or add --no-rollback.");
}

/* COPY_MB_S is not measured. It only scales the estimate, and is printed with it. */
enum { MB = 1 << 20, COPY_MB_S = 100 };

static void report_plan(const struct upgrade *u)
{
    struct output *out = &u->x->out;
    long long bytes = FIELD_NUMBER(u->found, bytes, 0), seconds = bytes / MB / COPY_MB_S;
    int from = (int)FIELD_NUMBER(u->found, from, 0), to = (int)FIELD_NUMBER(u->found, to, 0);

    output_text(out, 2, "%s: PostgreSQL %d to %d, on %s first", u->order.cluster.name, from, to,
                u->order.view.primary);
    if (u->back) {
        output_text(out, 2, "  using the data in %s: everything written since the upgrade is lost",
                    FIELD_TEXT(u->found, kept));
        if (json_is_false(FIELD(u->found, verified)))
            output_notice(out,
                          "could not verify that the old data is complete: it comes from a standby, and "
                          "the upgrade did not record the final WAL position",
                          "If this standby was lagging when the upgrade began, some commits from before "
                          "the upgrade are lost too.");
        return;
    }

    output_text(out, 2, "  data: %s; %s free on this host", text_bytes(bytes),
                text_bytes(FIELD_NUMBER(u->found, room, 0)));
    if (FIELD(u->found, schema_ms))
        output_text(out, 2, "  schema: a test restore on the new version took %s",
                    text_duration(FIELD_NUMBER(u->found, schema_ms, 0)));

    if (u->link)
        output_text(out, 2,
                    "  writes stop only while the schema is upgraded, because files are linked "
                    "instead of copied");
    else
        output_text(out, 2,
                    "  writes stop while the files are copied: about %s at %d MB/s, plus the time "
                    "for the schema",
                    text_duration(seconds < 1 ? 1000 : seconds * 1000), COPY_MB_S);

    output_text(
        out, 2,
        "  then each standby keeps its table files if it can, and is re-cloned otherwise; commits are not "
        "replicated until a standby is streaming again");
    if (u->no_rollback || lacks_rollback(u))
        output_text(out, 2,
                    "  no server is sure to keep the old data, so do not count on \"pgmesh upgrade --back\"");
    else if (json_is_false(FIELD(u->found, keeps_old_data)))
        output_text(
            out, 2,
            "  one standby is re-cloned in any case, to keep the old data for \"pgmesh upgrade --back\"%s",
            u->link ? "; --no-rollback avoids that" : "");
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

/* ---- the deed ---------------------------------------------------------------------------------------------------------- */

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

/* The data directory keeps its path, which often names the old version. */
static void report_directories(struct upgrade *u)
{
    const char *kept = upgrade_find_kept(u), *data_dir = FIELD_TEXT(u->found, data_dir);
    if (*kept && !u->back)
        output_text(&u->x->out, 4,
                    "  the old data is in %s: delete it when you no longer need \"pgmesh upgrade --back\"; "
                    "\"pgmesh doctor\" lists it on the other hosts",
                    kept);
    if (strstr(data_dir, text("/%lld/", (long long)FIELD_NUMBER(u->found, from, 0))))
        output_text(&u->x->out, 4, "  do not delete %s: despite its name, it has the current data", data_dir);
}

static int finish_upgrade(struct upgrade *u)
{
    struct output *out = &u->x->out;
    struct problem p = {0};
    json_auto_t *unused = NULL;
    int to = (int)FIELD_NUMBER(u->found, to, 0);
    output_tone(out, TONE_GOOD, 2, "%s accepts writes on PostgreSQL %d", u->order.view.primary, to);
    upgrade_report_notices(u, true);

    if (!u->back) {
        output_tone(out, TONE_FAINT, 2, "collecting statistics for the planner");
        fflush(out->to);
        if (!node_step_run(&u->step, "analyze", &unused, &p))
            output_notice(
                out, text("the planner statistics are incomplete: %s", p.fact),
                "Queries may be slow until you run, as PostgreSQL's user: vacuumdb --all --analyze-only");
    }

    output_json(out, json_pack("{s:s,s:s,s:b,s:O}", "cluster", u->order.cluster.name, "command", "upgrade",
                               "done", 1, "found", u->found));

    output_blank(out);
    output_text(out, 2, "Next:");
    output_text(out, 4, "  pgmesh status            shows the standbys being relinked or cloned");
    output_text(out, 4, "  ALTER EXTENSION ... UPDATE, where an extension has a newer version");
    output_text(out, 4, "  take a base backup: existing backups belong to the old version");
    if (!u->back)
        output_text(out, 4, "  pgmesh doctor            on every host, before you purge the old packages");
    report_directories(u);
    return EXIT_OK;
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

/* Gets the consent of the standbys, the operator and the keys. */
static int confirm_plan(struct upgrade *u)
{
    int major = (int)FIELD_NUMBER(u->found, to, 0);
    int code = u->back ? check_hosts(u, major) : EXIT_OK;
    if (code == EXIT_OK)
        code = upgrade_standbys_check(&u->order.client, u->found);
    if (code == EXIT_OK)
        code = order_refresh(&u->order);
    if (code == EXIT_OK)
        code = check_rollback(u);
    if (code != EXIT_OK)
        return code;

    note_missing_library(u, major);
    report_plan(u);
    upgrade_report_notices(u, false);
    if (u->dry)
        return EXIT_OK;

    code = u->back ? upgrade_confirm(u, "Everything written since the upgrade will be lost.") : EXIT_OK;
    return code == EXIT_OK ? upgrade_unlock(u) : code;
}

static int run_upgrade(struct upgrade *u)
{
    struct order *o = &u->order;
    int code = inspect_data(u);
    if (code != EXIT_OK)
        return code;

    /* The inspection has prepared the upgrade, which a refusal takes back. */
    code = confirm_plan(u);
    if (code != EXIT_OK && !u->dry)
        upgrade_ask_agent(u, "forget");
    if (code != EXIT_OK)
        return code;

    if (u->dry) {
        output_json(&u->x->out, json_incref(u->found));
        output_text(&u->x->out, 2, "Nothing was done (--dry-run).");
        return EXIT_OK;
    }

    snprintf(o->command.why, sizeof o->command.why, "to PostgreSQL %d", (int)FIELD_NUMBER(u->found, to, 0));
    snprintf(o->deed, sizeof o->deed, "%s", u->back ? "undo the upgrade" : "upgrade");
    code = upgrade_replace(u);
    return code == EXIT_OK ? finish_upgrade(u) : code;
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

int command_upgrade(struct inspect *x)
{
    static struct upgrade u;
    int code = EXIT_OK;
    u = (struct upgrade){.x = x};
    return read_options(&u, &code) ? upgrade_execute(&u, run_upgrade) : code;
}
