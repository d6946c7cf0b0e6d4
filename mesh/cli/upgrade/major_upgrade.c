/* major_upgrade.c: pgmesh upgrade: another major version of PostgreSQL, and the way back (docs/internals/membership.md, "A major upgrade").
 *
 * On the primary's host, pgmesh-node makes an empty cluster of the new version beside the data and asks pg_upgrade;
 * the root key allows data of that system identifier; then one order is given, and the members do the rest by themselves: whoever ends
 * this program ends no upgrade. */
#include "mesh/cli/upgrade/upgrade.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/cli/init/adopt_find.h"
#include "mesh/cli/operate/stop_guard.h"
#include "mesh/io/client/view.h"
#include "mesh/io/config/config.h"
#include "mesh/io/system/pg_install.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/io/util/clock.h"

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

/* Waits until the standbys have tried to start with the new programs, which the primary's check has requested. */
static int check_standbys(struct client *client, const json_t *found)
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

/* Gets the consent of the standbys, the operator and the keys. */
static int confirm_plan(struct upgrade *u)
{
    int major = (int)FIELD_NUMBER(u->found, to, 0);
    int code = u->back ? check_hosts(u, major) : EXIT_OK;
    if (code == EXIT_OK)
        code = check_standbys(&u->order.client, u->found);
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

int command_upgrade(struct inspect *x)
{
    static struct upgrade u;
    int code = EXIT_OK;
    u = (struct upgrade){.x = x};
    return read_options(&u, &code) ? upgrade_execute(&u, run_upgrade) : code;
}
