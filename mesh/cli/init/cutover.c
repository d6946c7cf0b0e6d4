/* cutover.c: "pgmesh cutover": a cluster that follows a foreign primary takes its place.
 *
 * Everything that can be checked is checked while the source still takes writes.  The proof that it has stopped is the first
 * primary's (node/pg/follow/pg_cutover.h), which is not asked until it reports one; so an interrupted command leaves nothing armed.
 * The proof counts only if this command saw the source run, because a port that was closed before may hide a running server. */

#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/cli/common/order.h"
#include "mesh/cli/init/adopt_patroni.h"
#include "mesh/io/client/follow_summary.h"
#include "mesh/io/system/run.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/system/json_fields.h"

enum {
    WAIT_MS = 300000,   /* for a person to stop the source */
    STOPPED_MS = 10000, /* without progress of replay, where no person is waited for */
    POLL_MS = 25,       /* Short, because nobody can write between the stop and the promotion. */
    LAG_MAX = 64 << 20, /* What is left to replay at the stop prolongs the outage. */
    BODY_MAX = 65536
};
enum { CUTOVER_STOP, CUTOVER_PATRONI, CUTOVER_PAUSED, CUTOVER_LOSS, CUTOVER_DRY_RUN };
const struct option_row options_cutover[] = {
    [CUTOVER_STOP] = {"stop", "COMMAND",
                      "shell command that stops the source server cleanly (default: wait until you stop "
                      "the server)"},
    [CUTOVER_PATRONI] = {"patroni", "URL",
                         "REST API of the Patroni that manages the source server, used to check that "
                         "Patroni is paused"},
    [CUTOVER_PAUSED] = {"manager-paused", NULL,
                        "skip the Patroni check; you must ensure that nothing restarts or replaces the "
                        "source server"},
    [CUTOVER_LOSS] = {"allow-data-loss", NULL,
                      "cut over without proof that all of the source server's WAL has reached this cluster"},
    [CUTOVER_DRY_RUN] = {"dry-run", NULL, "only run the checks"},
    {NULL, NULL, NULL},
};

struct cutover {
    struct order order;
    const char *stop, *patroni;
    bool loss, has_unlogged;
    const struct view_member *first;
};

static int refuse_cutover(struct cutover *c, const char *fact, const char *detail, const char *hint)
{
    return output_fail(&c->order.x->out, EXIT_REFUSED, text("cannot cut over: %s", fact), detail, hint);
}

static int refresh_view(struct cutover *c)
{
    struct order *o = &c->order;
    int code = order_refresh(o);
    if (code == EXIT_OK)
        c->first = view_find(&o->view, o->view.primary);
    return code;
}

static const char *describe_first(const struct cutover *c)
{
    return text("%s: %s.", c->order.view.primary,
                follow_summary_find(c->first) ? follow_summary_describe(c->first)
                                              : "not reachable, or not replicating from the source");
}

/* A database server that still receives WAL from the source; NULL: none does. */
static const struct view_member *find_streaming(const struct cutover *c)
{
    const struct view *v = &c->order.view;
    if (follow_summary_is(c->first, FOLLOW_STREAMING))
        return c->first;
    for (int i = 0; i < v->n; i++)
        if (follow_summary_is(&v->members[i], FOLLOW_STREAMING))
            return &v->members[i];
    return NULL;
}

static int refuse_running(struct cutover *c, const char *hint)
{
    const struct view_member *m = find_streaming(c);
    return refuse_cutover(c, "the source is still running as a primary",
                          text("%s: %s.", m->name, follow_summary_describe(m)), hint);
}

static int refuse_unproven(struct cutover *c, const char *detail)
{
    return refuse_cutover(
        c, "could not verify that all of the source's WAL has arrived", detail,
        "Start the source again, so that the cutover can see it stop cleanly. If the source "
        "is permanently lost, use --allow-data-loss.");
}

/* ---- Patroni ---- */

/* Returns NULL if there is no answer.  That refuses the cutover, unless `code` is NULL. */
static json_t *ask_patroni(struct cutover *c, const char *path, int *code)
{
    static char body[BODY_MAX];
    char said[256] = "";
    size_t n = strlen(c->patroni);
    const char *url = text("%.*s/%s", (int)(n - (n > 0 && c->patroni[n - 1] == '/')), c->patroni, path);
    const char *args[] = {"-sSg",       "--proto", "=http,https", "--noproxy", "*",
                          "--max-time", "10",      "--",          url,         NULL};
    struct run r = {.program = "curl",
                    .args = args,
                    .output = {.at = body, .size = sizeof body},
                    .errors = {.at = said, .size = sizeof said}};
    json_t *answer = run_program(&r) ? json_loads(body, 0, NULL) : NULL;
    if (answer == NULL && code != NULL)
        *code = refuse_cutover(
            c, text("Patroni does not answer at %s", url),
            *said ? text("%.*s", (int)strcspn(said, "\n"), said) : NULL,
            "Check that curl is installed. If Patroni is stopped on every server, use --manager-paused.");
    return answer;
}

/* A failover before the pause leaves a primary on a later timeline, perhaps on a host that follow_from does not list. */
static int judge_patroni(struct cutover *c, const json_t *cluster)
{
    size_t i;
    const json_t *member;
    if (!FIELD_FLAG(cluster, pause))
        return refuse_cutover(c, "Patroni is not paused",
                              "Patroni would restart the source, or promote one of its standbys.",
                              "Run \"patronictl pause --wait\".");
    json_array_foreach(FIELD(cluster, members), i, member) {
        if (FIELD_NUMBER(member, timeline, 0) > c->first->timeline)
            return refuse_cutover(
                c, text("Patroni's member %s is on a later timeline", FIELD_TEXT(member, name)),
                "Patroni has performed a failover, but this cluster has not switched to the new timeline.",
                "List all of Patroni's servers in the follow_from option of node.conf, and reload "
                "the members.");
    }
    return EXIT_OK;
}

static int check_pause(struct cutover *c)
{
    int code = EXIT_OK;
    json_auto_t *cluster = ask_patroni(c, "cluster", &code);
    return cluster != NULL ? judge_patroni(c, cluster) : code;
}

/* Patroni takes a second to answer /patroni once PostgreSQL is down, so this is not repeated after the stop. */
static int check_manager(struct cutover *c)
{
    int code = EXIT_OK;
    const json_t *f = follow_summary_find(c->first);
    if (c->patroni == NULL && (c->order.x->given[CUTOVER_PAUSED] || !FIELD_FLAG(f, patroni)))
        return EXIT_OK;
    if (c->patroni == NULL)
        return refuse_cutover(c, "the source is managed by Patroni",
                              "Unless it is paused, Patroni restarts or replaces a primary that stops.",
                              "Run \"patronictl pause --wait\", and add --patroni http://HOST:8008.");
    json_auto_t *node = ask_patroni(c, "patroni", &code);
    if (node != NULL && strcmp(FIELD_TEXT(node, database_system_identifier), FIELD_TEXT(f, system_id)) != 0)
        code = refuse_cutover(c, text("the Patroni at %s does not manage the source", c->patroni),
                              "The system identifier that Patroni reports differs from that of the source.",
                              "Give --patroni the URL of the Patroni that runs on the source server.");
    return code == EXIT_OK ? check_pause(c) : code;
}

static void report_strict_mode(struct cutover *c)
{
    if (c->patroni == NULL || c->order.view.durability == DURABILITY_STRICT)
        return;

    json_auto_t *config = ask_patroni(c, "config", NULL);
    char *settings = json_dumps(config, 0);
    if (settings != NULL && adopt_patroni_has_strict_mode(settings))
        output_notice(
            &c->order.x->out,
            "Patroni has synchronous_mode_strict, but this cluster will acknowledge commits without a "
            "standby",
            "To prevent that, run \"pgmesh durability strict\" after the cutover, or create the cluster "
            "again with --durability strict.");
    free(settings);
}

/* ---- before the source is stopped ---- */

static int check_standbys(struct cutover *c)
{
    const struct view *v = &c->order.view;
    int others = 0, following = 0;

    for (int i = 0; i < v->n; i++) {
        const struct view_member *m = &v->members[i];
        if (!m->is_database || m == c->first)
            continue;
        bool follows = follow_summary_is(m, FOLLOW_STREAMING) && !FIELD_FLAG(follow_summary_find(m), blocked);
        others++;
        following += follows;
        if (!follows)
            output_notice(&c->order.x->out, text("%s is not replicating from the source", m->name),
                          "This server may have to be re-cloned after the cutover.");
    }

    return others == 0 || following > 0
               ? EXIT_OK
               : refuse_cutover(
                     c, "no other database server is replicating from the source",
                     "The new primary would have no standby.",
                     "Wait until another database server is replicating, and run the command again. "
                     "\"pgmesh status\" shows the progress.");
}

/* A server that has just replayed all that the source had will also replay its last records. */
static int await_replay(struct cutover *c)
{
    long long lsn = -1, target = -1;
    int code = EXIT_OK;
    for (instant moved = clock_now(); code == EXIT_OK; code = refresh_view(c)) {
        const json_t *f = follow_summary_find(c->first);
        if (c->first == NULL || !follow_summary_is(c->first, FOLLOW_STREAMING) || FIELD_FLAG(f, blocked) ||
            span_to_ms(instant_elapsed_least(clock_now(), moved)) >= STOPPED_MS)
            return refuse_cutover(c, "the future primary is not replaying WAL", describe_first(c),
                                  "Check its PostgreSQL log, and whether a long query holds up replay.");

        /* The target is fixed at the first look, because a busy source would always stay ahead. */
        if (target < 0)
            target = c->first->lsn + FIELD_NUMBER(f, lag_bytes, 0);
        if (c->first->lsn >= target)
            break;
        if (c->first->lsn != lsn)
            moved = clock_now();
        lsn = c->first->lsn;
        poll(NULL, 0, POLL_MS);
    }
    return code;
}

static int check_cluster(struct cutover *c)
{
    const struct view *v = &c->order.view;
    const json_t *f = follow_summary_find(c->first);
    bool streams = follow_summary_is(c->first, FOLLOW_STREAMING),
         archive = follow_summary_is(c->first, FOLLOW_ARCHIVE);

    if (!follow_summary_applies(v))
        return refuse_cutover(
            c, text("cluster %s is not replicating from a source server", v->cluster), NULL,
            "A cutover is possible only once, and only in a cluster created with \"pgmesh init --bootstrap follow\".");
    if (f == NULL || FIELD_FLAG(f, blocked) || follow_summary_is(c->first, FOLLOW_COPYING) ||
        follow_summary_is(c->first, FOLLOW_WAITING))
        return refuse_cutover(
            c, "the future primary is not ready", describe_first(c),
            "Fix any problem that \"pgmesh status\" reports, wait until that server is replicating from "
            "the source, and run the command again.");
    if (!view_quorum(v))
        return refuse_cutover(c, "too few voters are reachable", NULL,
                              "\"pgmesh status\" shows which members are up.");

    if (archive && !c->loss)
        return refuse_cutover(
            c, "data loss cannot be ruled out, because WAL comes from an archive instead of streaming",
            describe_first(c),
            "Set follow_from in node.conf to stream the remaining WAL from the source. Alternatively, "
            "stop the source, wait for its last transaction to "
            "arrive, and use --allow-data-loss.");
    if (streams && FIELD_NUMBER(f, lag_bytes, 0) > LAG_MAX)
        return refuse_cutover(c, "the future primary is too far behind the source", describe_first(c),
                              "Wait until it has caught up.");

    if (find_streaming(c) != NULL && c->loss && c->stop == NULL)
        return refuse_running(c, "Stop the source first: --allow-data-loss does not allow two primaries.");
    if (find_streaming(c) != NULL && !streams && !c->loss)
        return refuse_cutover(
            c, "the future primary cannot reach the source", describe_first(c),
            "The source is still running. Restore the connection, and run the command again.");
    if (!streams && !c->loss)
        return refuse_unproven(c, text("This command did not see the source running. %s", describe_first(c)));

    int code = check_manager(c);
    if (code == EXIT_OK && streams)
        code = check_standbys(c);
    return code == EXIT_OK && streams ? await_replay(c) : code;
}

/* The proof covers only what is in the WAL. */
static void report_unreplicated(struct cutover *c)
{
    struct output *out = &c->order.x->out;
    const char *losses = follow_summary_is(c->first, FOLLOW_STREAMING) ? c->first->trouble : "";

    /* The server's text names them only while it streams, and a server of version 0.6 has no finding for them. */
    bool names_unlogged = strstr(losses, "unlogged tables") != NULL;
    c->has_unlogged = names_unlogged || (c->first->findings & PREFLIGHT_UNLOGGED);
    if (c->has_unlogged && !names_unlogged)
        output_notice(out, "the source has unlogged tables, which a cutover empties",
                      "See docs/start/move.md for how to keep them.");
    if (*losses != '\0')
        output_notice(out, losses, "See docs/start/move.md for how to keep them.");
    for (const struct view_member *m = c->order.view.members; m < c->order.view.members + c->order.view.n;
         m++)
        if (m->heard && *m->restart_for != '\0')
            output_notice(out, text("%s still runs with the previous value of %s", m->name, m->restart_for),
                          "Restart its service before the cutover. Afterwards, that takes a switchover.");
    output_notice(
        out,
        "the new servers have only the configuration files that were in the source's data directory when it was copied",
        "Run \"pgmesh hba\" on one of them to check its rules. See docs/start/move.md.");
}

/* ---- the stop ---- */

static int stop_source(struct cutover *c)
{
    static char said[4096];
    const char *args[] = {"-c", c->stop, NULL};
    struct run r = {
        .program = "/bin/sh", .args = args, .output = {.at = said, .size = sizeof said, .newest = true}};
    if (run_program(&r))
        return EXIT_OK;
    return refuse_cutover(
        c, text("the --stop command exited with status %d", r.status),
        *said ? text("%.*s", (int)strcspn(said, "\n"), said) : NULL,
        "Nothing was promoted. Make sure that the source is running, and repeat the cutover. If the source is "
        "permanently lost, use --allow-data-loss without --stop.");
}

/* Waits until no server streams any more and, if the source `ran` for the first primary, for the proof.  After --stop,
 * the wait lasts only while replay goes on. */
static int await_stop(struct cutover *c, bool ran)
{
    unsigned limit = c->stop != NULL ? STOPPED_MS : WAIT_MS;
    if (c->order.x->timeout_ms != 0)
        limit = c->order.x->timeout_ms;

    long long lsn = 0;
    instant since = clock_now();
    for (;; poll(NULL, 0, POLL_MS)) {
        int code = refresh_view(c);
        if (code != EXIT_OK)
            return code;

        bool has_ended = find_streaming(c) == NULL && follow_summary_find(c->first) != NULL;
        if (has_ended && (!ran || follow_summary_is(c->first, FOLLOW_COMPLETE)))
            return EXIT_OK;
        if (c->stop != NULL && has_ended && c->first->lsn != lsn) {
            lsn = c->first->lsn;
            since = clock_now();
        }

        if (span_to_ms(instant_elapsed_least(clock_now(), since)) < limit)
            continue;
        if (find_streaming(c) != NULL)
            return refuse_running(c,
                                  "Nothing was promoted. Run the command again, and stop PostgreSQL on the "
                                  "source with a fast shutdown.");
        return c->loss && has_ended ? EXIT_OK : refuse_unproven(c, describe_first(c));
    }
}

/* The members would refuse the key as well, but only after the source had been stopped. */
static int check_key(struct cutover *c)
{
    struct order *o = &c->order;
    cluster_judge_persons(&o->cluster, clock_wall_us() / 1000000);
    int code = order_unlock(o);
    if (code != EXIT_OK || (o->who->member.role == ROLE_ADMIN && !o->who->member.expired))
        return code;
    return output_fail(&o->x->out, EXIT_PERMISSION,
                       text("permission denied: %s is not an admin with a valid key", o->who->member.name),
                       NULL, "\"pgmesh operator list\" shows who may run commands.");
}

static int run_cutover(struct cutover *c)
{
    struct order *o = &c->order;
    bool runs = follow_summary_is(c->first, FOLLOW_STREAMING);
    int code = check_key(c);
    if (code != EXIT_OK)
        return code;

    if (runs || c->stop != NULL) {
        output_text(&o->x->out, 2,
                    c->stop ? "stopping %s" : "ready: stop PostgreSQL at %s now, with a fast shutdown",
                    FIELD_TEXT(follow_summary_find(c->first), source));
        fflush(o->x->out.to);
    }
    if (c->stop != NULL)
        code = stop_source(c);
    if (code == EXIT_OK)
        code = await_stop(c, runs);
    if (code != EXIT_OK)
        return code;

    bool proven = runs && follow_summary_is(c->first, FOLLOW_COMPLETE);
    /* Somebody may have resumed Patroni meanwhile. */
    if (runs && c->patroni != NULL)
        code = check_pause(c);
    if (code != EXIT_OK)
        return code;

    o->command = (struct command){.allow_data_loss = !proven};
    snprintf(o->command.why, sizeof o->command.why, "%016llx", (unsigned long long)c->first->lsn);
    code = order_execute(o, COMMAND_CUTOVER, "cut over", MEMBER_NONE);
    if (code == EXIT_OK && c->has_unlogged)
        output_notice(&o->x->out, "the proof does not cover unlogged tables, which are empty now",
                      "Their rows are still in the source's data directory.");
    return code;
}

static int report_dry_run(struct cutover *c)
{
    struct output *out = &c->order.x->out;
    output_json(out, json_pack("{s:s,s:s,s:b,s:b}", "cluster", c->order.cluster.name, "command", "cutover",
                               "done", 0, "dry_run", 1));
    output_tone(out, TONE_GOOD, 2, "ready for the cutover; %s", describe_first(c));
    return EXIT_OK;
}

int command_cutover(struct inspect *x)
{
    static struct cutover c;
    int code = EXIT_OK;
    if (!args_read(x, 0, NULL, &code))
        return code;
    code = order_look(&c.order, x);
    if (code != EXIT_OK)
        return code;

    c.stop = x->given[CUTOVER_STOP];
    c.patroni = x->given[CUTOVER_PATRONI];
    c.loss = x->given[CUTOVER_LOSS];
    c.first = view_find(&c.order.view, c.order.view.primary);
    if (c.stop != NULL && follow_summary_is(c.first, FOLLOW_ARCHIVE))
        return usage(x, "--stop cannot be used while the cluster replays WAL from an archive",
                     "Stop the source first.");

    code = check_cluster(&c);
    if (code != EXIT_OK)
        return code;

    report_unreplicated(&c);
    report_strict_mode(&c);
    return x->given[CUTOVER_DRY_RUN] ? report_dry_run(&c) : run_cutover(&c);
}
