/* restore.c: pgmesh restore: the same cluster goes on with a restored backup, or with the data that one has replaced.
 *
 * pgmesh-node fetches the base backup while PostgreSQL runs, and an interrupt ends that.  From the order on, the members go on by
 * themselves, as in a major upgrade. */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "mesh/cli/operate/stop_guard.h"
#include "mesh/cli/upgrade/upgrade.h"
#include "mesh/core/state/restore.h"
#include "mesh/io/cluster/roster_parameters.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/util/text.h"
#include "mesh/io/util/timestamp.h"
#include "mesh/io/system/json_fields.h"

enum {
    RESTORE_TO,
    RESTORE_FROM,
    RESTORE_TIMELINE,
    RESTORE_UNDO,
    RESTORE_CANCEL,
    RESTORE_BESIDE,
    RESTORE_REMOVE,
    RESTORE_DRY,
    RESTORE_FORCE,
    RESTORE_SAVE,
    RESTORE_NODE,
    RESTORE_ROOT_KEY,
    RESTORE_PASSPHRASE,
    RESTORE_CONFIRM
};
// clang-format off
const struct option_row options_restore[] = {
    [RESTORE_TO] = {"to", "TARGET", "a time with its time zone, a WAL position, or \"latest\""},
    [RESTORE_FROM] = {"from", "SOURCE", "directory with a base backup, or a command that puts one into %d "
                                        "(default: pgBackRest, as in archive_command)"},
    [RESTORE_TIMELINE] = {"timeline", "N", "timeline to replay (default: the one that the cluster was on at "
                                           "the target time, or else the current one)"},
    [RESTORE_UNDO] = {"undo", NULL, "return to the data that the last restore set aside"},
    [RESTORE_CANCEL] = {"cancel", NULL, "cancel a restore or an undo that has stopped writes, and resume with the "
                                        "current data"},
    [RESTORE_BESIDE] = {"beside", NULL, "start the restored data as a separate server next to the cluster; requires "
                                        "no key"},
    [RESTORE_REMOVE] = {"remove", NULL, "with --beside: stop that server and delete its data"},
    [RESTORE_DRY] = {"dry-run", NULL, "restore into a separate directory, and remove it again; requires no key"},
    [RESTORE_FORCE] = {"force", NULL, STOP_GUARD_FORCE_HELP},
    [RESTORE_SAVE] = {"save-wal", "FILE", "only save the WAL that a witness keeps, for a restore into a new cluster; "
                                          "requires the root key or a database server's node.conf"},
    [RESTORE_NODE] = {"node", "FILE", "the primary's node.conf, if it is not found automatically; with --save-wal, "
                                      "any member's"},
    [RESTORE_ROOT_KEY] = {"root-key", "FILE", "root key file, needed to authorize the restore"},
    [RESTORE_PASSPHRASE] = {"passphrase-file", "FILE", "file (mode 0600) with the root key's passphrase "
                                                       "(default: prompt)"},
    [RESTORE_CONFIRM] = {"confirm", "NAME", "confirm with this cluster name instead of prompting"},
    {NULL, NULL, NULL},
};
// clang-format on

static struct {
    const char *from, *timeline;
    bool cancel, beside, remove;
} source;

static bool is_position(const char *word)
{
    static const char digits[] = "0123456789abcdefABCDEF";
    size_t high = strspn(word, digits), low = word[high] == '/' ? strspn(word + high + 1, digits) : 0;
    return high >= 1 && high <= 8 && low >= 1 && low <= 8 && word[high + 1 + low] == '\0';
}

static int check_target(struct upgrade *u)
{
    static const char example[] = "Use --to '2026-11-21 18:04:00+00', --to 0/3000148 or --to latest.";
    static char printed[MOMENT_TEXT_SIZE], trimmed[256];
    struct problem p = {0};
    int64_t us;

    const char *n = source.timeline;
    if (n && (strspn(n, "0123456789") != strlen(n) || strlen(n) > 9 || strtol(n, NULL, 10) == 0))
        return usage(u->x, text("invalid timeline \"%s\"", n), "Specify a positive decimal number.");
    if (u->to_text == NULL)
        return usage(u->x, "no recovery target was specified", example);

    snprintf(trimmed, sizeof trimmed, "%s", u->to_text);
    const char *typed = u->to_text, *word = text_bare(trimmed);
    u->to_text = text_choice("latest", word) == 0 ? "latest" : word;
    if (u->to_text != word || is_position(word))
        return EXIT_OK;

    if (!timestamp_parse_typed(&us, word, &p))
        return output_fail(
            &u->x->out, EXIT_USAGE, text("invalid recovery target \"%s\"", typed),
            strchr(word, '/') && !strchr(word, ':')
                ? "A WAL position has up to eight hexadecimal digits on each side of one slash."
                : text("%s.", p.fact),
            example);
    u->to_text = timestamp_print(printed, us);
    if (us > clock_wall_us())
        return usage(u->x, text("the recovery target %s is in the future", printed), "Check its time zone.");
    return EXIT_OK;
}

/* false: return *code. */
static bool read_options(struct upgrade *u, int *code)
{
    const char *const *given = u->x->given;
    if (!args_read(u->x, 0, NULL, code))
        return false;

    u->to_text = given[RESTORE_TO];
    source.from = given[RESTORE_FROM];
    source.timeline = given[RESTORE_TIMELINE];
    u->back = given[RESTORE_UNDO];
    source.cancel = given[RESTORE_CANCEL];
    source.beside = given[RESTORE_BESIDE];
    source.remove = given[RESTORE_REMOVE];
    u->dry = given[RESTORE_DRY];
    u->force = given[RESTORE_FORCE];
    u->node = given[RESTORE_NODE];
    u->root = (struct rootkey){given[RESTORE_ROOT_KEY], given[RESTORE_PASSPHRASE]};
    u->confirm = given[RESTORE_CONFIRM];

    bool targeted = u->to_text || source.from || source.timeline;
    int modes = u->back + source.cancel + source.beside;
    if (given[RESTORE_SAVE])
        *code = targeted || modes > 0 || u->dry || source.remove
                    ? usage(u->x, "--save-wal cannot be combined with a restore",
                            "Save the WAL first, and then follow docs/runbooks/restore-witness.md.")
                    : EXIT_OK;
    else if (modes > 1 || (u->dry && (source.cancel || source.beside)))
        *code =
            usage(u->x, "--cancel and --beside cannot be used with each other, --undo or --dry-run", NULL);
    else if (source.remove && !source.beside)
        *code = usage(u->x, "--remove requires --beside", NULL);
    else if (source.cancel || source.remove)
        *code = targeted ? usage(u->x, "--cancel and --remove take no --to, --from or --timeline", NULL)
                         : EXIT_OK;
    else if (u->back && targeted)
        *code = usage(u->x, "--undo cannot be used with --to, --from or --timeline",
                      "--undo returns to the data that the last restore set aside.");
    else if (source.from && *source.from == '\0')
        *code = usage(u->x, "the value of --from is empty", "Omit --from to use pgBackRest.");
    else {
        *code = u->back ? EXIT_OK : check_target(u);
        if (*code == EXIT_OK && !source.beside)
            *code = upgrade_check_root_key(u);
    }

    /* A copy beside the cluster replaces nothing, so it takes the path of a dry run. */
    u->dry = u->dry || source.beside;
    return *code == EXIT_OK;
}

/* The primary checks the same, but only once the backup has been fetched. */
static int check_cluster(struct upgrade *u)
{
    const struct view *v = &u->order.view;
    if (!v->serving)
        return output_fail(
            &u->x->out, EXIT_REFUSED, "no primary accepts writes",
            "A restore within the cluster requires a running primary.",
            "If no server has usable data, restore into a new cluster. See docs/runbooks/restore.md.");

    for (int i = 0; i < v->n && !source.beside; i++) {
        const struct view_member *m = &v->members[i];
        if (!m->voter && (!m->is_database || m->state == MEMBER_OUTSIDE || m->state == MEMBER_REVOKED))
            continue;
        if (!m->heard)
            return output_fail(&u->x->out, EXIT_REFUSED, text("%s is not reachable", m->name),
                               "Every voter and every database server must take part in a restore.",
                               "Start or remove that member first.");
        if (!FIELD_FLAG(m->json, supports_restore))
            return output_fail(&u->x->out, EXIT_REFUSED,
                               text("%s runs a version of pgmesh that does not support restores", m->name),
                               NULL, "Upgrade pgmesh on every member first.");
    }

    int code = source.beside ? EXIT_OK : upgrade_check_servers(u, NULL);
    return code == EXIT_OK ? upgrade_locate_primary(u) : code;
}

static int fetch_backup(struct upgrade *u)
{
    json_auto_t *wish =
        json_pack("{s:s,s:s,s:I,s:b,s:b}", "to", u->to_text, "from", source.from ? source.from : "",
                  "timeline", (json_int_t)(source.timeline ? strtol(source.timeline, NULL, 10) : 0), "check",
                  u->dry, "beside", source.beside);
    char *what = json_dumps(wish, JSON_COMPACT);
    int code =
        what ? upgrade_ask_agent(u, what) : usage(u->x, "the value of --from is not valid UTF-8", NULL);
    free(what);
    return code;
}

/* The approval can be requested only after the fetch, and a request that expires costs another fetch. */
static void warn_of_approval(struct upgrade *u)
{
    cluster_judge_persons(&u->order.cluster, time(NULL));
    if (!parameters_take_two(&u->order.cluster))
        return;
    fflush(u->x->out.to);
    output_notice(
        &u->x->out, "a second admin must approve the restore within ten minutes after the backup is fetched",
        "Have that admin ready to run \"pgmesh approve\". If the request expires, you must run this "
        "command again, and it fetches the backup again.");
}

/* An undo is prepared at once, so the operator sees which data it takes before being asked. */
static int report_plan(struct upgrade *u)
{
    struct output *out = &u->x->out;
    const char *name = u->order.cluster.name, *primary = u->order.view.primary;
    if (!u->back) {
        output_text(out, 2, source.beside ? "%s: restore to %s, beside %s" : "%s: restore to %s, on %s first",
                    name, u->to_text, primary);
        if (!u->dry)
            output_text(
                out, 2,
                "  writes stop once the base backup is fetched and replayed, until the data is replaced");
        fflush(out->to);
        if (!source.beside && (view_find(&u->order.view, primary)->findings & PREFLIGHT_UNLOGGED))
            output_notice(out, text("%s has unlogged tables, which a restore empties", primary),
                          "To keep their rows, dump them first.");
        if (!source.beside)
            warn_of_approval(u);
        return EXIT_OK;
    }

    int code = upgrade_ask_agent(u, u->dry ? "undo-check" : "undo");
    if (code != EXIT_OK)
        return code;
    output_text(out, 2, "%s: return to the data in %s, on %s first", name, FIELD_TEXT(u->found, kept),
                primary);
    if (!FIELD_FLAG(u->found, verified))
        output_notice(out, "could not verify that this data is complete",
                      "It comes from a standby, and may be from before an earlier restore.");
    return EXIT_OK;
}

static int finish_dry_run(struct upgrade *u, int64_t began_us)
{
    struct output *out = &u->x->out;
    const char *last = FIELD_TEXT(u->found, last_transaction);
    if (!u->back) {
        output_tone(out, TONE_GOOD, 2, "the target was reached on timeline %lld, in %s",
                    (long long)FIELD_NUMBER(u->found, timeline, 0),
                    text_duration((clock_wall_us() - began_us) / 1000));
        output_text(out, 2, "  last transaction: %s", *last ? last : "before the backup");
    }

    upgrade_report_notices(u, false);
    output_json(out, json_incref(u->found));
    if (!source.beside) {
        output_text(out, 2, "The cluster was not changed (--dry-run).");
        return EXIT_OK;
    }

    output_text(out, 2,
                "The copy is running. Connect as %s on the host of %s, and remove it when you are done:",
                FIELD_TEXT(u->found, role), u->order.view.primary);
    if (!out->json) /* A command must not be wrapped. */
        fprintf(out->to, "    psql -h %s -p 5432\n    pgmesh restore --beside --remove\n",
                FIELD_TEXT(u->found, kept));
    return EXIT_OK;
}

static int finish_restore(struct upgrade *u)
{
    struct output *out = &u->x->out;
    const char *kept = upgrade_find_kept(u), *last = FIELD_TEXT(u->found, last_transaction);
    output_tone(out, TONE_GOOD, 2, "%s accepts writes on the %s data", u->order.view.primary,
                u->back ? "previous" : "restored");
    if (*last)
        output_text(out, 2, "  last transaction: %s", last);
    else
        output_text(out, 2, "  the event \"restored\" in its log says where the replay ended");
    output_text(out, 2, "  the replaced data is in %s",
                *kept ? kept : "a directory beside the data directory");

    upgrade_report_notices(u, true);
    output_json(out, json_pack("{s:s,s:s,s:b,s:s,s:O}", "cluster", u->order.cluster.name, "command",
                               "restore", "done", 1, "replaced_data", kept, "found", u->found));

    output_blank(out);
    output_text(out, 2, "Next:");
    output_text(out, 4, "  pgmesh status            shows the standbys being cloned");
    output_text(out, 4,
                "  take a base backup once you are sure of the result, because it can expire older ones");
    output_text(
        out, 4,
        "  delete the replaced data when you no longer need \"pgmesh restore --undo\"; \"pgmesh doctor\" lists it on each host");
    return EXIT_OK;
}

static int run_restore(struct upgrade *u)
{
    struct order *o = &u->order;
    int64_t began_us = clock_wall_us();
    int code = check_cluster(u);
    if (code == EXIT_OK)
        code = report_plan(u);
    if (code != EXIT_OK)
        return code;

    /* Nothing is asked after the fetch, which can take hours. */
    if (!u->dry)
        code = upgrade_confirm(u, u->back ? "Everything written since the restore will be set aside."
                                          : "Everything written after the target will be set aside.");
    if (code == EXIT_OK && !u->dry)
        code = upgrade_unlock(u);
    if (code == EXIT_OK && !u->back)
        code = fetch_backup(u);
    if (code != EXIT_OK || u->dry)
        return code == EXIT_OK ? finish_dry_run(u, began_us) : code;

    snprintf(o->command.why, sizeof o->command.why, RESTORE_WHY "%s",
             u->back ? "--undo" : text("--to %s", u->to_text));
    snprintf(o->deed, sizeof o->deed, "%s", u->back ? "undo the restore" : "restore");
    code = upgrade_replace(u);
    return code == EXIT_OK ? finish_restore(u) : code;
}

/* The primary may have moved since the copy was started, so this host comes first. */
static int remove_copy(struct upgrade *u)
{
    const struct view_member *self = view_find(&u->order.view, u->order.view.self);
    if (self && self->is_database && u->order.client.commands.n == 0)
        u->order.view.primary = self->name;
    int code = upgrade_locate_primary(u);
    if (code == EXIT_OK)
        code = upgrade_ask_agent(u, "remove-beside");
    if (code != EXIT_OK)
        return code;
    output_json(&u->x->out, json_incref(u->found));
    output_tone(&u->x->out, TONE_GOOD, 2, "removed the copy in %s", FIELD_TEXT(u->found, kept));
    return EXIT_OK;
}

static int cancel_restore(struct upgrade *u)
{
    struct order *o = &u->order;
    struct output *out = &u->x->out;
    /* A primary of an earlier version would cancel the scheduled operation instead. */
    if (o->view.serving)
        return output_fail(out, EXIT_REFUSED, "no restore has stopped writes", NULL,
                           "To cancel a restore that is still being prepared, interrupt its command.");
    o->quiet = true;
    snprintf(o->command.why, sizeof o->command.why, RESTORE_CANCEL_WHY);
    int code = order_execute(o, COMMAND_CANCEL, "cancel the restore", MEMBER_NONE);
    if (code != EXIT_OK)
        return code;
    output_json(out, json_pack("{s:s,s:s,s:b}", "cluster", o->cluster.name, "command", "restore", "done", 1));
    output_tone(out, TONE_GOOD, 2, "the restore was canceled, and %s resumes with its current data",
                o->view.primary);
    return EXIT_OK;
}

int command_restore(struct inspect *x)
{
    static struct upgrade u;
    int code = EXIT_OK;
    u = (struct upgrade){.x = x, .restore = true};
    if (!read_options(&u, &code))
        return code;
    if (x->given[RESTORE_SAVE])
        return restore_save_wal(x, x->given[RESTORE_SAVE], u.node, &u.root);
    if (source.cancel)
        return upgrade_execute(&u, cancel_restore);
    return upgrade_execute(&u, source.remove ? remove_copy : run_restore);
}
