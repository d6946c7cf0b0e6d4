/* restart.c: pgmesh restart: the members carry it out; this command orders it, and tells how it goes. */
#include "mesh/cli/operate/restart.h"

#include <poll.h>
#include <string.h>

#include "mesh/cli/common/show.h"
#include "mesh/cli/operate/stop_guard.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/util/local_time.h"
#include "mesh/io/client/follow_summary.h"
#include "mesh/io/client/status_summary.h"
#include "mesh/io/system/json_fields.h"

enum { RESTART_PENDING, RESTART_AT, RESTART_CANCEL, RESTART_YES, RESTART_FORCE };
const struct option_row options_restart[] = {
    [RESTART_PENDING] = {"pending", NULL, "restart only the servers on which a parameter change is pending"},
    [RESTART_AT] = {"at", "TIME", "schedule for this local time, such as 02:00 or '2026-12-24 02:00'"},
    [RESTART_CANCEL] = {"cancel", NULL, "cancel a scheduled or running restart"},
    [RESTART_YES] = {"yes", NULL, "do not ask for confirmation"},
    [RESTART_FORCE] = {"force", NULL, "with a member name: " STOP_GUARD_FORCE_HELP},
    {NULL, NULL, NULL},
};

enum {
    LOOK_MS = 100,
    SILENT_MS = 60000, /* The restart goes on without this command, so a shorter silence is no error. */
    SHORTEST = 3,      /* No restart takes fewer changes of the record. */
    READY_MS = 20000 /* for the last server to rejoin the synchronous standbys; then only a notice follows */
};
static struct order order;
static const char STRICT_HINT[] =
    "In strict mode, a standby that commits depend on is not restarted; \"pgmesh durability sync\" allows it. ";

/* ---- the order ---------------------------------------------------------------------------------------------------------- */

static int check_known(struct order *o)
{
    const char *older = view_older(&o->view);
    return older == NULL ? EXIT_OK
                         : output_fail(&o->x->out, EXIT_REFUSED,
                                       "a member runs a pgmesh version that does not support this command",
                                       text("%s runs an older version.", older),
                                       "Upgrade pgmesh on that member first.");
}

int restart_plan(struct order *o, enum command_kind kind, member_id target, const char *at)
{
    struct problem problem = {0};
    char when[LOCAL_TIME_SIZE];

    int code = check_known(o);
    o->command.kind = kind;
    o->command.target = target;
    if (code == EXIT_OK && at != NULL &&
        !local_time_parse(&o->command.when, at, (uint64_t)(clock_wall_us() / 1000000), &problem))
        code = output_problem(&o->x->out, EXIT_USAGE, &problem);
    if (code != EXIT_OK || at == NULL)
        return code == EXIT_OK ? order_give(o) : code;

    o->quiet = true;
    code = order_give(o);
    if (code != EXIT_OK)
        return code;

    char stamp[CLOCK_TEXT_SIZE];
    local_time_print(when, o->command.when);
    output_json(&o->x->out,
                json_pack("{s:s,s:s,s:b,s:s}", "cluster", o->cluster.name, "command", o->x->command->name,
                          "done", 1, "at", clock_print(stamp, (int64_t)o->command.when * 1000000)));
    output_tone(&o->x->out, TONE_GOOD, 2, "scheduled for %s, in %s", when,
                text_duration((long long)o->command.when * 1000 - clock_wall_us() / 1000));
    output_text(&o->x->out, 2,
                "The members have stored the command, so you can close this terminal. The command is "
                "skipped if the cluster is not healthy at that time. To cancel it, run \"pgmesh %s "
                "--cancel\".",
                o->x->command->name);
    return EXIT_OK;
}

int restart_cancel(struct order *o, struct inspect *x)
{
    int code = order_look(o, x);
    if (code == EXIT_OK)
        code = check_known(o);
    if (code == EXIT_OK)
        return order_execute(o, COMMAND_CANCEL, "cancel the scheduled operation", MEMBER_NONE);
    return code;
}

/* ---- how it goes -------------------------------------------------------------------------------------------------------- */

struct follow {
    long long id, version;
    long long ended_ms; /* when the members had finished; 0: they have not */
    bool seen;
    char turn[NAME_SIZE];
    json_t *done; /* names, in their order */
    json_t *left; /* as last seen; NULL where nobody has answered since */
};

static void tell_turn(struct order *o, struct follow *f, const char *turn)
{
    if (strcmp(turn, f->turn) == 0)
        return;
    if (f->turn[0] != '\0')
        output_tone(&o->x->out, TONE_PLAIN, 2, "%s is back", f->turn);
    if (*turn != '\0') {
        output_tone(&o->x->out, TONE_PLAIN, 2, "%s: restarting PostgreSQL", turn);
        if (!view_is_listed(f->done, turn))
            json_array_append_new(f->done, json_string(turn));
    }
    snprintf(f->turn, sizeof f->turn, "%s", turn);
    fflush(o->x->out.to);
}

static void keep_left(struct follow *f, json_t *left)
{
    json_decref(f->left);
    f->left = json_incref(left);
}

/* The members finish when the last server streams again.  It then still has to rejoin the synchronous standbys. */
static bool is_as_ready_as(const struct view *v, const struct view *before)
{
    struct view_estimate now, then;
    view_estimate(v, &now);
    view_estimate(before, &then);
    bool same_primary = strcmp(v->primary, before->primary) == 0;
    for (const struct view_member *m = v->members; m < v->members + v->n; m++) {
        const struct view_member *was = view_find(before, m->name);
        if (was == NULL || !m->is_database || m->is_primary || !m->heard)
            continue;
        if ((was->ready || view_follows(was)) && !view_follows(m))
            return false;
        if (same_primary && was->in_sync && !m->in_sync && m->confirms)
            return false;
    }
    return v->serving && !v->joint && v->sync_k >= before->sync_k && (now.who != NULL || then.who == NULL);
}

static bool has_applied_pending(const struct order *o, const struct view_member *m)
{
    const struct view_member *was = view_find(&o->view, m->name);

    return was != NULL && was->pending_restart && m->heard && !m->pending_restart;
}

/* The last server's turn ends with the work itself.  Over a slow connection, the turns before it can pass unseen too. */
static bool was_cancelled(const struct order *o, const struct follow *f, const struct view *v)
{
    if (json_array_size(f->left) <= 1)
        return false;

    for (const struct view_member *m = v->members; m < v->members + v->n; m++)
        if (view_is_listed(f->left, m->name) && !has_applied_pending(o, m))
            return true;
    return false;
}

static bool has_settled(struct order *o, struct follow *f, const struct view *v)
{
    if (f->ended_ms == 0)
        f->ended_ms = clock_ms();
    if (was_cancelled(o, f, v) || is_as_ready_as(v, &o->view))
        return true;
    if (clock_ms() - f->ended_ms < READY_MS)
        return false;
    output_notice(&o->x->out, "the cluster is not as ready for a failover as it was before the restart",
                  "Run \"pgmesh ready\" to see why.");
    return true;
}

/* Over a slow connection, a whole turn can pass between two looks. */
static void add_unseen(const struct order *o, struct follow *f, const struct view *v)
{
    for (const struct view_member *m = v->members; m < v->members + v->n; m++)
        if (!view_is_listed(f->done, m->name) && has_applied_pending(o, m))
            json_array_append_new(f->done, json_string(m->name));
}

static int tell_end(struct order *o, struct follow *f, const struct view *v)
{
    if (was_cancelled(o, f, v))
        return output_fail(&o->x->out, EXIT_REFUSED, "the restart was cancelled",
                           text("These servers had not been restarted yet: %s.", summary_names(f->left, "")),
                           NULL);
    tell_turn(o, f, "");
    add_unseen(o, f, v);
    output_json(&o->x->out, json_pack("{s:s,s:s,s:b,s:s,s:O}", "cluster", o->cluster.name, "command",
                                      "restart", "done", 1, "primary", v->primary, "restarted", f->done));
    output_tone(&o->x->out, TONE_GOOD, 2, "restarted: %s; %s is the primary",
                summary_names(f->done, "nothing"), v->primary);
    return EXIT_OK;
}

/* Until the record has done with it.  Who goes away meanwhile changes nothing. */
static int await_restart(struct order *o)
{
    static struct view v;
    struct follow f = {
        .id = (uint32_t)o->command.id, .version = FIELD_NUMBER(o->status, version, 0), .done = json_array()};
    long long heard = clock_ms();
    int code = -1;

    for (; code < 0; poll(NULL, 0, LOOK_MS)) {
        json_auto_t *answer = NULL;
        o->x->out.quiet = clock_ms() - heard < SILENT_MS;
        int asked = view_ask(o->x, &v, &answer);
        bool quiet = o->x->out.quiet;
        o->x->out.quiet = false;
        if (asked != EXIT_OK) {
            code = quiet ? -1 : asked;
            keep_left(&f, NULL);
            continue;
        }

        /* A quick restart can pass between two looks, and then shows only in the record's version. */
        heard = clock_ms();
        const json_t *planned = FIELD(answer, planned);
        bool ours = json_is_object(planned) &&
                    (FIELD_NUMBER(planned, id, 0) | WORK_SECOND_ROUND) == (f.id | WORK_SECOND_ROUND);
        f.seen = f.seen || ours || FIELD_NUMBER(answer, version, 0) > f.version + SHORTEST;

        if (ours && FIELD_IS(planned, state, WORD(planned, stopped)))
            code = output_fail(
                &o->x->out, EXIT_REFUSED, "the restart was stopped",
                text("%s. %s%s.", FIELD_TEXT(planned, why),
                     json_array_size(FIELD(planned, left))
                         ? "These servers were not restarted, or did not start again: "
                         : "Nothing was restarted",
                     summary_names(FIELD(planned, left), "")),
                text("If a server does not start, see state/postgresql.log on its host. %sThen run \"pgmesh "
                     "restart\" again.",
                     v.durability == DURABILITY_STRICT ? STRICT_HINT : ""));
        else if (ours) {
            tell_turn(o, &f, FIELD_TEXT(planned, turn));
            keep_left(&f, FIELD(planned, left));
        } else if (f.seen && has_settled(o, &f, &v))
            code = tell_end(o, &f, &v);
    }

    json_decref(f.left);
    json_decref(f.done);
    return code;
}

/* ---- the command -------------------------------------------------------------------------------------------------------- */

void restart_notice_losses(struct inspect *x, const struct view *v, const struct view_member *successor)
{
    for (const struct planned_loss_row *row = planned_loss_rows; row->text != NULL; row++) {
        bool is_successors = successor != NULL && row->loss == PLANNED_LOSS_UNCOPIED_SLOT;
        if (view_find_losses(v, successor) & row->loss)
            output_notice(&x->out, text("%s %s", is_successors ? successor->name : v->primary, row->text),
                          row->hint);
    }
}

bool restart_notice_defects(struct inspect *x, const struct view *v, const struct view_member *successor,
                            uint64_t noticed)
{
    const struct view_member *primary = view_find(v, v->primary);
    if (successor == NULL || primary == NULL)
        return false;
    uint64_t defects = successor->findings & ~primary->findings & PREFLIGHT_DEFECTS;
    for (const struct finding_row *f = finding_rows; f->name != NULL; f++)
        if (defects & f->bit & ~noticed)
            output_notice(&x->out, text("%s: %s", successor->name, f->text),
                          "Run \"pgmesh ready\" to see which standby is better, and what to repair.");
    return defects != 0;
}

static bool is_pending(const struct view *v)
{
    for (int i = 0; i < v->n; i++)
        if (v->members[i].is_database && v->members[i].pending_restart)
            return true;
    return false;
}

static int request_restart(struct inspect *x, const char *name, bool pending, const char *at, bool yes)
{
    member_id target = MEMBER_NONE;
    int code = EXIT_OK;
    if (name != NULL) {
        const struct cluster_member *m = order_target(&order, name, true, &code);
        if (m == NULL)
            return code;
        target = m->member.id;
    }

    if (pending && at == NULL && !is_pending(&order.view)) {
        output_tone(&x->out, TONE_GOOD, 2, "no changed parameter requires a restart");
        output_json(&x->out, json_pack("{s:s,s:s,s:b,s:[]}", "cluster", order.cluster.name, "command",
                                       "restart", "done", 1, "restarted"));
        return EXIT_OK;
    }

    if (follow_summary_applies(&order.view))
        return output_fail(&x->out, EXIT_NO_PRIMARY, "cannot restart servers that follow a source server",
                           "\"pgmesh status\" names the servers that need a restart.",
                           "Restart the service on each: systemctl restart pgmesh-node@MEMBER");

    bool force = x->given[RESTART_FORCE];
    struct stop_plan plan = {.deed = "restart",
                             .purpose = STOP_TO_RESUME,
                             .name = name,
                             .only_pending = pending,
                             .only_warns = force || at != NULL,
                             .override = name == NULL ? "pgmesh restart MEMBER --force" : NULL};
    if ((code = stop_guard_check(&order, &plan)) != EXIT_OK)
        return code;
    if (force)
        snprintf(order.command.why, sizeof order.command.why, STOP_RISK_ACCEPTED_WHY);

    /* A rolling restart includes a switchover, so its losses are shown before the question. */
    const struct view_member *primary = view_find(&order.view, order.view.primary);
    bool spares_primary = pending && at == NULL && primary != NULL && !primary->pending_restart;
    if (name == NULL && !spares_primary) {
        struct view_estimate e;
        view_choose_successor(&order.view, &e);
        if (view_find_losses(&order.view, e.who) & PLANNED_LOSS_SLOTS) {
            output_notice(&x->out, "the primary restarts in place if a switchover would lose a logical slot",
                          "Writes stop until its PostgreSQL has started again.");
        } else {
            restart_notice_losses(x, &order.view, e.who);
            restart_notice_defects(x, &order.view, e.who, 0);
        }
    }

    const char *what = "PostgreSQL on all database servers, one at a time";
    if (name != NULL)
        what = text("PostgreSQL on %s", name);
    else if (pending)
        what = "PostgreSQL wherever a changed parameter requires it";
    if (!yes && output_can_ask(&x->out) && !output_ask(&x->out, text("Restart %s?", what)))
        return output_fail(&x->out, EXIT_REFUSED, "the restart was not confirmed, so nothing was restarted",
                           NULL, NULL);

    snprintf(order.deed, sizeof order.deed, "restart%s%s", name == NULL ? "" : " ", name == NULL ? "" : name);
    order.quiet = true;
    code = restart_plan(&order, pending ? COMMAND_RESTART_PENDING : COMMAND_RESTART, target, at);
    return code == EXIT_OK && at == NULL ? await_restart(&order) : code;
}

int command_restart(struct inspect *x)
{
    int code = EXIT_OK;
    if (!args_read(x, 1, "Specify one member, or none to restart all database servers.", &code))
        return code;
    const char *name = x->words[0], *at = x->given[RESTART_AT];
    bool pending = x->given[RESTART_PENDING], cancel = x->given[RESTART_CANCEL], yes = x->given[RESTART_YES];
    if ((pending && name != NULL) || (cancel && (pending || name != NULL || at != NULL)))
        return usage(x,
                     cancel ? "--cancel cannot be used with other arguments"
                            : "--pending cannot be used with a member name",
                     "pgmesh restart [MEMBER | --pending] [--at TIME], or pgmesh restart --cancel");
    if (x->given[RESTART_FORCE] && (name == NULL || at != NULL))
        return usage(x, "--force requires a member name, and cannot be used with --at", NULL);
    if (cancel)
        return restart_cancel(&order, x);

    code = order_look(&order, x);
    if (code != EXIT_OK)
        return code;
    return request_restart(x, name, pending, at, yes);
}
