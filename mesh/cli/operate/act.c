/* act.c: the commands that change something: each fills one order. */
#include <stdlib.h>
#include <string.h>

#include "mesh/cli/common/order.h"
#include "mesh/cli/operate/region.h"
#include "mesh/cli/operate/restart.h"
#include "mesh/cli/operate/stop_guard.h"
#include "mesh/cli/operate/warm_wait.h"
#include "mesh/cli/status/versions.h"
#include "mesh/core/commands/switchover.h"
#include "mesh/core/state/log_view.h"
#include "mesh/io/client/status_warnings.h"
#include "mesh/io/system/json_fields.h"

enum { TO_TO, TO_REGION, TO_AT, TO_CANCEL, TO_YES, TO_WARM, TO_FORCE };
const struct option_row options_to[] = {
    [TO_TO] = {"to", "MEMBER", "standby to promote (default: the best one, after confirmation)"},
    [TO_REGION] = {"region", "NAME", "promote the best standby in this region"},
    [TO_AT] = {"at", "TIME", "schedule for this local time, such as 02:00 or '2026-12-24 02:00'"},
    [TO_CANCEL] = {"cancel", NULL, "cancel the scheduled switchover"},
    [TO_YES] = {"yes", NULL, "do not ask for confirmation"},
    [TO_WARM] = {"warm", "SECONDS", WARM_WAIT_HELP},
    [TO_FORCE] = {"force", NULL, "ignore failed tests of disks, connections and files; kill a slow primary"},
    {NULL, NULL, NULL},
};
enum { FAILOVER_TO, FAILOVER_REGION, FAILOVER_LOSS, FAILOVER_CLUSTER, FAILOVER_TERM };
const struct option_row options_failover[] = {
    [FAILOVER_TO] = {"to", "MEMBER", "database server to promote"},
    [FAILOVER_REGION] = {"region", "NAME", "promote the standby in this region that has the most WAL"},
    [FAILOVER_LOSS] = {"allow-data-loss", NULL, "promote the server even if it may lack acknowledged commits"},
    [FAILOVER_CLUSTER] = {"cluster", "NAME", "with --allow-data-loss: the cluster name, as confirmation"},
    [FAILOVER_TERM] = {"term", "N", "with --allow-data-loss: the current term, as confirmation"},
    {NULL, NULL, NULL},
};
enum { REASON_REASON, REASON_PERMANENT };
const struct option_row options_reason[] = {
    [REASON_REASON] = {"reason", "TEXT", "reason for the pause, shown by \"pgmesh status\""},
    [REASON_PERMANENT] = {"permanent", NULL,
                          "disable automatic failover permanently; used by \"pgmesh-member leave\""},
    {NULL, NULL, NULL},
};

static struct order order;

/* What can be seen from here already; the members judge again. */
static int check_takeover(struct order *o, const struct cluster_member *to, const char *what, bool loss)
{
    const struct view_member *m = view_find(&o->view, to->member.name);
    /* Distrusted WAL may be the last copy, even on the member that the record still names as the primary. */
    if (loss && m != NULL && (m->findings & PREFLIGHT_BARS) == PREFLIGHT_WAL_DISTRUSTED)
        return EXIT_OK;
    /* A primary that has given up its term can be elected again. */
    if (strcmp(o->view.primary, to->member.name) == 0 && o->view.verdict != VERDICT_RELEASED)
        return output_fail(&o->x->out, EXIT_REFUSED, text("cannot %s to %s", what, to->member.name),
                           text("That member is already the primary of term %llu.", o->view.term), NULL);
    if (m != NULL && *view_barred(m) != '\0')
        return output_fail(&o->x->out, EXIT_REFUSED, text("cannot %s to %s", what, to->member.name),
                           finding_first(m->findings & PREFLIGHT_BARS)->refusal,
                           "Fix the problem, or choose another member. \"pgmesh members\" shows which can "
                           "be promoted.");
    return EXIT_OK;
}

/* Such a primary could not even answer, and would carry out the command whenever its disk came back. */
static int check_state_disk(struct order *o)
{
    enum { STALLED_MS = 3000 };
    const struct view_member *m = view_find(&o->view, o->view.primary);
    if (m == NULL || !(m->findings & PREFLIGHT_STATE_DISK) || FIELD_NUMBER(m->json, disk_ms, 0) < STALLED_MS)
        return EXIT_OK;
    return output_fail(&o->x->out, EXIT_REFUSED, text("cannot switch over from %s", m->name),
                       "Its state disk is stalled, or too slow to store the change.",
                       "With --force, a switchover that takes too long becomes a failover. In async mode, stop the "
                       "primary's service instead.");
}

/* A script is told of the successor's defects, and a person is asked too. */
static bool accept_defects(struct order *o, const struct view_member *target, bool yes)
{
    uint64_t noticed = PREFLIGHT_SLOTS | PREFLIGHT_COLLATION;
    bool has_defects = restart_notice_defects(o->x, &o->view, target, noticed);
    bool blocks = target != NULL && view_would_wait(&o->view, view_up(&o->view), target);
    if (blocks)
        output_notice(&o->x->out, text("commits will be blocked once %s is the primary", target->name),
                      "Too few of the other servers can be synchronous standbys for strict mode. Start them, and "
                      "check their sites and their \"confirms\" option.");
    bool asks = (has_defects || blocks) && !yes && output_can_ask(&o->x->out);
    return !asks || output_ask(&o->x->out, text("Switch over to %s anyway?", target->name));
}

static void notice_long_transactions(struct order *o)
{
    const struct view_member *primary = view_find(&o->view, o->view.primary);
    const char *which = primary == NULL ? "" : FIELD_TEXT(primary->json, long_transactions);
    if (*which != '\0')
        output_notice(&o->x->out, text("long transactions are running on %s: %s", primary->name, which),
                      "The switchover waits at most two seconds for running transactions, and then aborts them.");
}

static void notice_relays(struct order *o)
{
    json_auto_t *list = json_array();
    status_relays_warn(list, &o->view, false);
    status_relays_warn(list, &o->view, true);
    for (size_t i = 0; i < json_array_size(list); i++)
        output_notice(
            &o->x->out, json_string_value(json_array_get(list, i)),
            "A host that reaches no relay follows a switchover later, and only if it reaches the members.");
}

/* Who would take over now, if the person agrees; NULL: return *code. */
static const char *propose_target(struct order *o, bool yes, int *code)
{
    static char to[NAME_SIZE];
    struct view_estimate e;
    view_choose_successor(&o->view, &e);
    if (e.who == NULL) {
        *code = output_fail(&o->x->out, *o->view.primary == '\0' ? EXIT_NO_PRIMARY : EXIT_REFUSED,
                            o->view.paused ? "cannot switch over now" : "there is no standby to switch over to",
                            e.blocked[0] ? text("%s.", e.blocked) : NULL,
                            o->view.paused ? "Run \"pgmesh resume\" first." : "Run \"pgmesh ready\" for details.");
        return NULL;
    }
    snprintf(to, sizeof to, "%s", e.who->name);
    restart_notice_losses(o->x, &o->view, e.who);
    if (yes || output_ask(&o->x->out, text("Switch over from %s to %s?", o->view.primary, to)))
        return to;
    *code = output_can_ask(&o->x->out)
                ? output_fail(&o->x->out, EXIT_REFUSED, "the switchover was not confirmed, so nothing was "
                                                        "changed", NULL,
                              "To switch over to a different standby, specify it with --to MEMBER.")
                : usage(o->x, "no target was specified",
                        text("Specify the standby with --to MEMBER, or use --yes to switch over to the "
                             "best candidate, %s.",
                             to));
    return NULL;
}

static int check_old_primary(struct order *o, bool only_warns)
{
    char primary[NAME_SIZE];
    snprintf(primary, sizeof primary, "%s", o->view.primary);
    return stop_guard_check(o, &(struct stop_plan){.deed = "switch over", .purpose = STOP_TO_REPLACE, .name = primary,
                                                   .only_warns = only_warns});
}

static int switchover_at(struct inspect *x, const char *to, const char *at)
{
    int code = order_look(&order, x);
    if (code != EXIT_OK || (code = check_old_primary(&order, true)) != EXIT_OK)
        return code;
    const struct cluster_member *m = to == NULL ? NULL : order_target(&order, to, true, &code);
    snprintf(order.deed, sizeof order.deed, "schedule a switchover");
    const struct view_member *target = to == NULL ? NULL : view_find(&order.view, to);
    restart_notice_losses(x, &order.view, target);
    restart_notice_defects(x, &order.view, target, ~(uint64_t)PREFLIGHT_NO_VIRTUAL_ADDRESS);
    if (code != EXIT_OK)
        return code;
    return restart_plan(&order, COMMAND_SWITCHOVER_AT, m == NULL ? MEMBER_NONE : m->member.id, at);
}

int command_switchover(struct inspect *x)
{
    int code = EXIT_OK;
    if (!args_read(x, 0, "Specify the standby with --to MEMBER.", &code))
        return code;
    const char *to = x->given[TO_TO], *region = x->given[TO_REGION], *at = x->given[TO_AT];
    bool cancel = x->given[TO_CANCEL], yes = x->given[TO_YES];
    if (region != NULL && (to != NULL || at != NULL || cancel))
        return usage(x, "--region cannot be used with --to, --at or --cancel", NULL);
    if (cancel && (to != NULL || at != NULL))
        return usage(x, "--cancel cannot be used with other arguments",
                "To cancel the scheduled switchover, run \"pgmesh switchover --cancel\" without --to or "
                "--at.");
    if (x->given[TO_WARM] != NULL && (at != NULL || cancel))
        return usage(x, "--warm cannot be used with --at or --cancel", NULL);
    bool force = x->given[TO_FORCE];
    if (force && (at != NULL || cancel))
        return usage(x, "--force cannot be used with --at or --cancel", NULL);
    long long warm_ms;
    if ((code = warm_wait_parse(x, x->given[TO_WARM], &warm_ms)) != EXIT_OK)
        return code;
    if (cancel)
        return restart_cancel(&order, x);
    if (at != NULL)
        return switchover_at(x, to, at);
    if ((code = order_look(&order, x)) != EXIT_OK || (code = check_old_primary(&order, force)) != EXIT_OK)
        return code;
    notice_long_transactions(&order);
    notice_relays(&order);
    bool is_proposed = to == NULL && region == NULL;
    bool accepts_damage = yes && to != NULL;
    if (to == NULL)
        to = region != NULL ? region_choose_target(&order, region, &code) : propose_target(&order, yes, &code);
    const struct cluster_member *m = to == NULL ? NULL : order_target(&order, to, true, &code);
    if (m == NULL)
        return code;
    if (*order.view.primary == '\0')
        return output_fail(&x->out, EXIT_NO_PRIMARY, text("cannot switch over to %s", to),
                           "There is no primary to switch from.",
                           text("Use \"pgmesh failover --to %s\" instead.", to));
    if ((code = check_takeover(&order, m, "switch over", false)) != EXIT_OK ||
        (!force && (code = check_state_disk(&order)) != EXIT_OK))
        return code;
    const struct view_member *target = view_find(&order.view, m->member.name);
    const char *sorts = target == NULL ? NULL : versions_sort_differently(&order.view, target);
    if (sorts != NULL)
        output_notice(&x->out, sorts, versions_reindex);
    if (!is_proposed)
        restart_notice_losses(x, &order.view, target);
    if (target != NULL && (target->findings & PREFLIGHT_CHECKSUM) && !accepts_damage &&
        !output_ask(&x->out, text("%s has damaged pages. Switch over to it anyway?", to)))
        return output_fail(
            &x->out, EXIT_REFUSED, text("cannot switch over to %s", to),
            finding_first(PREFLIGHT_CHECKSUM)->refusal,
            "\"pgmesh status\" names the remedy. To accept the damage, specify both --to and --yes.");
    if (!accept_defects(&order, target, yes))
        return output_fail(&x->out, EXIT_REFUSED, "the switchover was not confirmed, so nothing was changed",
                           NULL, NULL);
    member_id id = m->member.id;
    bool is_named_without_address =
        x->given[TO_TO] != NULL && target != NULL && (target->findings & PREFLIGHT_NO_VIRTUAL_ADDRESS);
    if ((code = warm_wait_for_target(&order, m->member.name, &warm_ms)) != EXIT_OK)
        return code;
    if (force)
        snprintf(order.command.why, sizeof order.command.why, SWITCHOVER_FORCED_WHY);
    else if (is_named_without_address)
        snprintf(order.command.why, sizeof order.command.why, SWITCHOVER_NAMED_WHY);
    return order_execute(&order, COMMAND_SWITCHOVER, "switch over to", id);
}

/* ---- failover ----------------------------------------------------------------------------------------------------- */

static int check_failover_options(struct inspect *x)
{
    const char *const *given = x->given;
    if (given[FAILOVER_TO] && given[FAILOVER_REGION])
        return usage(x, "--region cannot be used with --to", NULL);
    if (x->n_words > 0 || (!given[FAILOVER_TO] && !given[FAILOVER_REGION]))
        return usage(
            x, x->n_words > 0 ? text("unexpected argument \"%s\"", x->words[0]) : "no target was specified",
            "Specify the database server with --to MEMBER.");
    if (given[FAILOVER_LOSS] && (!given[FAILOVER_CLUSTER] || !given[FAILOVER_TERM]))
        return usage(
            x, "--allow-data-loss requires the cluster name and the term",
            "Data loss cannot be undone. Confirm the cluster and its current term with --cluster NAME and "
            "--term N. \"pgmesh status\" shows both.");
    return EXIT_OK;
}

static int check_typed(struct order *o, const char *cluster, const char *term)
{
    char *end;
    if (cluster != NULL && strcmp(cluster, o->cluster.name) != 0)
        return output_fail(&o->x->out, EXIT_OTHER_CLUSTER,
                           text("this is cluster %s, not %s", o->cluster.name, cluster), "Nothing was done.",
                           "Check \"pgmesh status\" and the --config option.");
    if (term != NULL && (strtoull(term, &end, 10) != o->view.term || *end != '\0'))
        return output_fail(&o->x->out, EXIT_STALE,
                           text("the current term is %llu, not %s", o->view.term, term),
                           "The primary has changed in the meantime, or the number is mistyped. Nothing "
                           "was done.",
                           "Check \"pgmesh status\" again before you decide.");
    return EXIT_OK;
}

int command_failover(struct inspect *x)
{
    int code = EXIT_OK;
    if (!args_collect(x, 0, &code) || (code = check_failover_options(x)) != EXIT_OK ||
        (code = order_look(&order, x)) != EXIT_OK)
        return code;
    const char *region = x->given[FAILOVER_REGION];
    const char *to = region != NULL ? region_choose_target(&order, region, &code) : x->given[FAILOVER_TO];
    const struct cluster_member *m = to == NULL ? NULL : order_target(&order, to, true, &code);
    order.command.allow_data_loss = x->given[FAILOVER_LOSS];
    if (m == NULL ||
        (code = check_typed(&order, x->given[FAILOVER_CLUSTER], x->given[FAILOVER_TERM])) != EXIT_OK ||
        (code = check_takeover(&order, m, "fail over", order.command.allow_data_loss)) != EXIT_OK)
        return code;
    return order_execute(&order, COMMAND_FAILOVER, "fail over to", m->member.id);
}

/* ---- the rest ----------------------------------------------------------------------------------------------------- */

int command_pause(struct inspect *x)
{
    int code = EXIT_OK;
    if (!args_read(x, 0, "Specify a reason with --reason 'TEXT'.", &code))
        return code;
    const char *reason = x->given[REASON_REASON] ? x->given[REASON_REASON] : "";
    bool permanent = x->given[REASON_PERMANENT];
    if (permanent && *reason != '\0')
        return usage(x, "--permanent and --reason cannot be used together", NULL);
    if (strcmp(reason, PAUSE_PERMANENT) == 0)
        return usage(x, "this --reason text is reserved for --permanent",
                     "Specify a different reason.");
    if (strlen(reason) >= TEXT_SIZE)
        return usage(x, "the reason is too long",
                     text("The text has %zu bytes, and the maximum is %d.", strlen(reason), TEXT_SIZE - 1));
    if ((code = order_look(&order, x)) != EXIT_OK)
        return code;
    snprintf(order.command.why, sizeof order.command.why, "%s", permanent ? PAUSE_PERMANENT : reason);
    return order_execute(&order, COMMAND_PAUSE, "pause", MEMBER_NONE);
}

int command_resume(struct inspect *x)
{
    int code = EXIT_OK;
    if (!args_none(x, &code) || (code = order_look(&order, x)) != EXIT_OK)
        return code;
    return order_execute(&order, COMMAND_RESUME, "resume", MEMBER_NONE);
}

enum { REINIT_YES, REINIT_FORCE };
const struct option_row options_reinit[] = {
    [REINIT_YES] = {"yes", NULL, "do not ask before stopping writes in strict mode"},
    [REINIT_FORCE] = {"force", NULL, STOP_GUARD_FORCE_HELP},
    {NULL, NULL, NULL},
};

static bool do_commits_need(const struct view *v, const struct view_member *standby)
{
    if (!v->serving || !standby->heard || view_commits_wait(v) != NULL)
        return false;

    uint32_t others = view_up(v) & ~(1U << (standby - v->members));
    return FIELD_IS(v->log.json, last_base, standby->name) || view_would_wait(v, others, view_find(v, v->primary));
}

/* A clone ends by itself and may be an urgent repair, so this is no refusal, and scripts are not asked. */
static bool confirm_reinit(struct inspect *x, const struct view_member *standby)
{
    if (standby == NULL || !do_commits_need(&order.view, standby))
        return true;

    output_notice(&x->out, text("re-cloning %s stops writes until the clone has finished", standby->name),
                  FIELD_IS(order.view.log.json, last_base, standby->name)
                      ? LOG_VIEW_BASE_HINT
                      : "To keep them going with fewer copies, run \"pgmesh durability sync\".");
    return x->given[REINIT_YES] || !output_can_ask(&x->out) || output_ask(&x->out, "Continue?");
}

static int check_standby(struct inspect *x, const char *name)
{
    bool force = x->given[REINIT_FORCE];
    if (force)
        snprintf(order.command.why, sizeof order.command.why, STOP_RISK_ACCEPTED_WHY);
    return stop_guard_check(&order, &(struct stop_plan){.deed = "re-clone", .purpose = STOP_TO_REPLACE, .name = name,
                                                        .only_warns = force});
}

/* readmit MEMBER, reinit MEMBER */
static int command_on_member(struct inspect *x, enum command_kind kind)
{
    static const char one_member[] = "Specify exactly one member.";
    int code = EXIT_OK;
    if (!args_read(x, 1, one_member, &code))
        return code;
    const char *name = x->words[0];
    if (name == NULL)
        return usage(x, "no member was specified", one_member);
    if ((code = order_look(&order, x)) != EXIT_OK)
        return code;
    const struct cluster_member *m = order_target(&order, name, kind == COMMAND_REINIT, &code);
    if (m == NULL)
        return code;
    if (kind == COMMAND_REINIT && strcmp(order.view.primary, name) == 0)
        return output_fail(&x->out, EXIT_REFUSED, text("cannot re-clone %s", name),
                           "That member is the primary, and holds the cluster's current data.",
                           "Switch over to another database server first.");
    member_id id = m->member.id;
    if (kind == COMMAND_REINIT && (code = check_standby(x, name)) != EXIT_OK)
        return code;
    const struct view_member *seen = view_find(&order.view, name);
    if (kind == COMMAND_REINIT && !confirm_reinit(x, seen))
        return output_fail(&x->out, EXIT_REFUSED, "nothing was changed", NULL, NULL);
    if (seen != NULL && kind == COMMAND_READMIT && seen->state == MEMBER_SILENT && seen->votes)
        return output_fail(&x->out, EXIT_REFUSED, text("cannot readmit %s: it is not reachable", name), NULL,
                           text("Start the member first. %s", status_warnings_advise_loss(seen)));

    /* The primary admits a new witness by itself, and may have been quicker than a script.  It then changes nothing. */
    bool is_admitted_witness = seen != NULL && m->member.role == ROLE_WITNESS && FIELD_FLAG(seen->json, was_admitted);
    if (seen != NULL && kind == COMMAND_READMIT && seen->votes && !is_admitted_witness)
        return output_fail(&x->out, EXIT_REFUSED, text("cannot readmit %s: it has not lost its vote", name),
                           "The member's vote file was intact when last reported. There is no need to "
                           "readmit it, and doing so would keep it from voting for several seconds.",
                           NULL);
    return order_execute(&order, kind, kind == COMMAND_REINIT ? "re-clone" : "readmit", id);
}

int command_readmit(struct inspect *x)
{
    return command_on_member(x, COMMAND_READMIT);
}

int command_reinit(struct inspect *x)
{
    return command_on_member(x, COMMAND_REINIT);
}
