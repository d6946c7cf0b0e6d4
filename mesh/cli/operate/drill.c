/* drill.c: pgmesh drill: a planned switchover and back, measured; for a timer.
 *
 * It begins only when the mesh is ready, and waits after each leg until it is so again.  It does not leave the primary on the other
 * host: when the mesh takes too long, the way back is ordered all the same, which the members refuse if it could lose anything; and who
 * interrupts it waits for the way back.  What applications saw is what observers and local ports measured (status,
 * members[].outage_ms); without them only the order's own time is known. */
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "mesh/cli/common/order.h"
#include "mesh/cli/operate/restart.h"
#include "mesh/cli/operate/stop_guard.h"
#include "mesh/cli/operate/warm_wait.h"
#include "mesh/cli/status/ready.h"
#include "mesh/io/client/answer_code.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/crypto/tty_secret.h"
#include "mesh/io/system/json_fields.h"

enum { DRILL_TO, DRILL_ONE_WAY, DRILL_DEGRADED, DRILL_SETTLE, DRILL_WARM };
const struct option_row options_drill[] = {
    [DRILL_TO] = {"to", "MEMBER", "standby to switch to (default: the best one)"},
    [DRILL_ONE_WAY] = {"one-way", NULL, "do not switch back to the original primary"},
    [DRILL_DEGRADED] = {"even-degraded", NULL, "run the drill even if \"pgmesh ready\" reports that the "
                                               "cluster is degraded"},
    [DRILL_SETTLE] = {"settle", "SECONDS",
                      "how long to wait for the cluster to be ready again (default: 60)"},
    [DRILL_WARM] = {"warm", "SECONDS", WARM_WAIT_HELP},
    {NULL, NULL, NULL},
};

enum { LOOK_MS = 100, OBSERVERS_MS = 3000, SETTLE_S = 60, CALM_MS = 1000 };

struct drill {
    struct inspect *x;
    bool one_way, even_degraded;
    long long settle_ms;
    long long warm_ms; /* what is left of --warm */
    char home[NAME_SIZE], away[NAME_SIZE], cluster[64];
    json_t *legs, *findings;
};

static struct order order;

/* ---- may it begin ----------------------------------------------------------------------------------------------------- */

/* How ready the member asked says that the mesh is; READY_NOT without an answer. */
static enum readiness look(struct drill *d, struct view *v, struct view_estimate *e, json_t **answer)
{
    d->x->out.quiet = true; /* an answer that fails to come is no end yet */
    int code = view_ask(d->x, v, answer);
    d->x->out.quiet = false;
    json_decref(d->findings);
    d->findings = NULL;
    if (code != EXIT_OK)
        return READY_NOT;
    view_estimate(v, e);
    return readiness_judge(v, e, &d->findings);
}

static const char *first_finding(const struct drill *d)
{
    const char *s = json_string_value(json_array_get(d->findings, 0));
    return s == NULL ? "no member answers" : s;
}

/* The way back stops the other server.  A refusal must come before the primary has moved. */
static int check_servers(struct drill *d)
{
    struct stop_plan plan = {.deed = "start the drill", .purpose = STOP_TO_REPLACE, .name = d->home,
                             .override = "pgmesh switchover --force"};
    int code = order_look(&order, d->x);
    if (code == EXIT_OK)
        code = stop_guard_check(&order, &plan);
    plan.name = d->away;
    if (code == EXIT_OK && !d->one_way)
        code = stop_guard_check(&order, &plan);
    order_close(&order);
    return code;
}

static int begin(struct drill *d)
{
    static struct view v;
    struct view_estimate e = {0};
    json_auto_t *answer = NULL;
    int code = view_ask(d->x, &v, &answer);
    if (code != EXIT_OK)
        return code;
    const json_t *planned = FIELD(answer, planned);
    if (json_is_object(planned) && FIELD_IS(planned, state, WORD(planned, goes))) {
        return output_fail(&d->x->out, EXIT_REFUSED,
                           "cannot start the drill: a scheduled operation is in progress",
                           "The drill and the scheduled operation would both change the primary.",
                           "\"pgmesh status\" shows its progress.");
    }
    view_estimate(&v, &e);
    json_decref(d->findings);
    enum readiness r = readiness_judge(&v, &e, &d->findings);
    const char *away = d->x->given[DRILL_TO] ? d->x->given[DRILL_TO] : e.who != NULL ? e.who->name : "";
    snprintf(d->home, sizeof d->home, "%s", v.primary);
    snprintf(d->away, sizeof d->away, "%s", away);
    snprintf(d->cluster, sizeof d->cluster, "%s", v.cluster);
    if (r == READY_NOT || (r == READY_DEGRADED && !d->even_degraded))
        return output_fail(&d->x->out, EXIT_REFUSED,
                           text("cannot start the drill: the cluster is %s",
                                r == READY_NOT ? "not ready for a failover" : "degraded"),
                           text("%s.", first_finding(d)),
                           r == READY_NOT
                               ? "Run \"pgmesh ready\" for details."
                               : "Run \"pgmesh ready\" for details, or use --even-degraded to start anyway.");
    restart_notice_losses(d->x, &v, view_find(&v, away));
    return r == READY ? EXIT_OK : check_servers(d);
}

/* ---- one leg ---------------------------------------------------------------------------------------------------------- */

/* Observers are awaited for a moment.  A witness is not, because its application hosts measure only while they are used. */
static json_t *outages(struct drill *d, const char *primary)
{
    static struct view v;
    struct view_estimate e;
    long long until = clock_ms() + OBSERVERS_MS;
    json_t *list = NULL, *answer;
    for (bool all = false; !all; poll(NULL, 0, LOOK_MS)) {
        json_decref(list);
        list = json_array();
        look(d, &v, &e, &answer);
        all = answer != NULL && strcmp(v.primary, primary) == 0;
        for (int i = 0; answer != NULL && i < v.n; i++) {
            const struct view_member *m = &v.members[i];
            long long ms = FIELD_NUMBER(m->json, outage_ms, -1);
            bool observes = m->role == ROLE_OBSERVER;
            all = all && (ms >= 0 || !observes || m->state != MEMBER_UP);
            if (ms >= 0 && m->state == MEMBER_UP)
                json_array_append_new(list, json_pack("{s:s,s:I}", "observer", observes ? m->name : "application hosts",
                                                      "outage_ms", (json_int_t)ms));
        }
        json_decref(answer);
        all = all || clock_ms() > until;
    }
    return list;
}

/* Waits until `primary` serves and the mesh is as ready as the drill wants it, for a second without a break. */
static bool settle(struct drill *d, const char *primary, long long *took_ms)
{
    static struct view v;
    struct view_estimate e;
    long long since = clock_ms(), calm = -1;
    for (;; poll(NULL, 0, LOOK_MS)) {
        json_auto_t *answer = NULL;
        enum readiness r = look(d, &v, &e, &answer);
        bool good = answer != NULL && strcmp(v.primary, primary) == 0 &&
                    (r == READY || (r == READY_DEGRADED && d->even_degraded));
        calm = !good ? -1 : calm < 0 ? clock_ms() : calm;
        *took_ms = (good ? calm : clock_ms()) - since;
        if (good && clock_ms() - calm >= CALM_MS)
            return true;
        if (!good && *took_ms > d->settle_ms)
            return false;
    }
}

/* The first interruption, or the terminal's end, does not leave the primary where it was only tried. */
static void back_first(int signal_number)
{
    static const char words[] =
        "\npgmesh: switching back before ending the drill (interrupt again to stop now)\n";
    static volatile sig_atomic_t asked;
    if (!asked && write(STDERR_FILENO, words, sizeof words - 1) >= 0) {
        asked = 1;
        return;
    }
    tty_show();
    signal(signal_number, SIG_DFL);
    raise(signal_number);
}

static void hold_signals(void)
{
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP};
    struct sigaction back = {.sa_handler = back_first, .sa_flags = SA_RESTART};
    for (size_t i = 0; i < sizeof signals / sizeof *signals; i++)
        sigaction(signals[i], &back, NULL);
}

/* One order; its complaint is for the caller. */
static int order_once(struct drill *d, const char *to, bool *given)
{
    int code = order_look(&order, d->x);
    *given = false;
    if (code == EXIT_OK)
        code = warm_wait_for_target(&order, to, &d->warm_ms);
    if (code != EXIT_OK)
        return code;
    const struct cluster_member *m = order_target(&order, to, true, &code);
    if (m == NULL || (code = order_unlock(&order)) != EXIT_OK)
        return code;
    if (!d->one_way)
        hold_signals();
    order.quiet = true;
    *given = true;
    d->x->out.quiet = true;
    code = order_execute(&order, COMMAND_SWITCHOVER, "switch over to", m->member.id);
    d->x->out.quiet = false;
    return code;
}

/* The primary may be changing the sync set at that very moment: that is no reason to end a drill (switchover.c).  On the way back
 * any reason is waited for: the old primary may still have to catch up, or the member asked be silent for a moment. */
static int switch_over(struct drill *d, const char *to, unsigned long long *term)
{
    bool back = strcmp(to, d->home) == 0;
    long long until = clock_ms() + (back && d->settle_ms < SETTLE_S * 1000 ? SETTLE_S * 1000 : d->settle_ms);
    long long warm_ms = d->warm_ms;
    for (;;) {
        bool given, last = clock_ms() > until + (warm_ms - d->warm_ms);
        d->x->out.quiet = back && !last;
        int code = order_once(d, to, &given);
        d->x->out.quiet = false;
        bool busy = answer_code_read(order.final) == ANSWER_PRIMARY_BUSY;
        const char *reason = answer_code_name(answer_code_read(order.final));
        char fact[300], detail[200], hint[200];
        *term = order.view.term;
        snprintf(fact, sizeof fact, "cannot switch over to %s: %s", to, json_message(order.final));
        snprintf(detail, sizeof detail, "%s", FIELD_TEXT(order.final, detail));
        snprintf(hint, sizeof hint, "%s", FIELD_TEXT(order.final, hint));
        if (given && order.final == NULL)
            snprintf(fact, sizeof fact, "cannot switch over to %s: no answer to the switchover command was "
                                        "received", to);
        order_close(&order);
        if (code == EXIT_OK)
            return code;
        if (last || !(busy || back))
            return !given ? code
                          : output_refuse(&d->x->out, code, reason, fact, *detail == '\0' ? NULL : detail,
                                          *hint == '\0' ? NULL : hint);
        poll(NULL, 0, LOOK_MS);
    }
}

/* *settled: the mesh is ready again; else the first finding tells what is missing. */
static int leg(struct drill *d, const char *from, const char *to, bool *settled)
{
    long long since = clock_ms(), warm_ms = d->warm_ms, settled_ms;
    unsigned long long term;
    int code = switch_over(d, to, &term);
    if (code != EXIT_OK)
        return code;
    long long ordered_ms = clock_ms() - since - (warm_ms - d->warm_ms);
    *settled = settle(d, to, &settled_ms);
    json_t *seen = outages(d, to);
    json_array_append_new(d->legs, json_pack("{s:s,s:s,s:I,s:I,s:o,s:o}", "from", from, "to", to, "term",
                                             (json_int_t)term + 1, "ordered_ms", (json_int_t)ordered_ms,
                                             "outages", seen, "ready_again_ms",
                                             *settled ? json_integer(ordered_ms + settled_ms) : json_null()));
    return EXIT_OK;
}

static void print_leg(struct inspect *x, const json_t *one)
{
    const json_t *seen = FIELD(one, outages);
    size_t i;
    json_t *o;
    long long ready_ms = FIELD_NUMBER(one, ready_again_ms, -1);
    output_tone(&x->out, ready_ms < 0 ? TONE_BAD : TONE_GOOD, 4, "  %s → %s · term %lld · done in %s · %s%s",
                FIELD_TEXT(one, from), FIELD_TEXT(one, to), FIELD_NUMBER(one, term, 0),
                text_duration(FIELD_NUMBER(one, ordered_ms, 0)),
                ready_ms < 0 ? "not ready again" : "ready again after ",
                ready_ms < 0 ? "" : text_duration(ready_ms));
    json_array_foreach((json_t *)seen, i, o)
        output_text(&x->out, 6, "      no primary for %s, measured by %s",
                    text_duration(FIELD_NUMBER(o, outage_ms, 0)), FIELD_TEXT(o, observer));
    if (json_array_size(seen) == 0)
        output_text(&x->out, 6, "      the outage was not measured: that takes an observer, or a local port in use");
}

static int not_ready(struct drill *d, const char *primary)
{
    return output_fail(
        &d->x->out, EXIT_REFUSED,
        text("the drill has ended and %s is the primary, but the cluster is not ready for another "
             "failover", primary),
        text("%s.", first_finding(d)), "Run \"pgmesh ready\" for details.");
}

static int go_back(struct drill *d, bool *settled)
{
    if (!*settled)
        output_notice(&d->x->out,
                      text("the cluster is not ready for another failover after the switchover to %s: %s",
                           d->away, first_finding(d)),
                      text("Switching back to %s.", d->home));
    int code = leg(d, d->away, d->home, settled);
    if (code != EXIT_OK)
        output_notice(&d->x->out, text("%s is still the primary", d->away),
                      text("To switch back: pgmesh switchover --to %s", d->home));
    else
        print_leg(d->x, json_array_get(d->legs, 1));
    return code;
}

static int carry_out(struct drill *d)
{
    const char *last = d->one_way ? d->away : d->home;
    bool settled = false;
    int code = leg(d, d->home, d->away, &settled);
    if (code != EXIT_OK)
        return code;
    print_leg(d->x, json_array_get(d->legs, 0));
    if (!d->one_way && (code = go_back(d, &settled)) != EXIT_OK)
        return code;
    if (!settled)
        return not_ready(d, last);
    output_json(&d->x->out, json_pack("{s:s,s:s,s:s,s:b,s:O}", "cluster", d->cluster, "command", "drill",
                                      "primary", last, "done", 1, "legs", d->legs));
    output_tone(&d->x->out, TONE_GOOD, 2, "the drill is done: %s is the primary", last);
    return EXIT_OK;
}

int command_drill(struct inspect *x)
{
    static struct drill d;
    const char *value;
    int code = EXIT_OK, option;
    d = (struct drill){.x = x, .settle_ms = SETTLE_S * 1000LL, .legs = json_array()};
    while ((option = args_next(x, &value, &code)) >= 0)
        if (option == DRILL_SETTLE && ((d.settle_ms = units_ms(value, QUANTITY_S)) < QUANTITY_S || d.settle_ms > QUANTITY_D))
            return usage(x, text("invalid timeout \"%s\"", value),
                         "Specify seconds, or a time with a unit, such as 2min. The maximum is one day.");
    if (option == ARGS_STOP || !args_read(x, 0, "Specify the standby with --to MEMBER.", &code))
        return code;
    if ((code = warm_wait_parse(x, x->given[DRILL_WARM], &d.warm_ms)) != EXIT_OK)
        return code;
    d.one_way = x->given[DRILL_ONE_WAY];
    d.even_degraded = x->given[DRILL_DEGRADED];
    code = begin(&d);
    if (code == EXIT_OK)
        code = carry_out(&d);
    json_decref(d.legs);
    json_decref(d.findings);
    return code;
}
