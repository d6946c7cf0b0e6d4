/* stop_guard.c: see stop_guard.h. */
#include "mesh/cli/operate/stop_guard.h"

#include <poll.h>
#include <string.h>

#include "mesh/io/util/clock.h"
#include "mesh/wire/answer.h"

/* The operator may have corrected a file just now.  Its server needs up to RECHECK_MS to notice and report that. */
enum { RECHECK_MS = 12000, LOOK_MS = 250 };

static bool is_stopped_by(const struct stop_plan *plan, const struct view_member *m)
{
    if (plan->name != NULL)
        return strcmp(plan->name, m->name) == 0;
    return m->is_database && !m->maintenance && (!plan->only_pending || m->pending_restart);
}

/* Returns the first risk, and sets *name to its server. */
static const struct stop_risk *find_risk(const struct view *v, const struct stop_plan *plan,
                                         const char **name)
{
    const struct view_member *primary = view_find(v, v->primary);

    for (const struct view_member *m = v->members; m < v->members + v->n; m++) {
        struct stop_subject server = {.findings = m->findings,
                                      .primary_findings = primary != NULL ? primary->findings : 0,
                                      .runs = m->heard &&
                                              (m->postgres == PG_PRIMARY || m->postgres == PG_RECOVERY),
                                      .works = m->ready || m->streaming};
        const struct stop_risk *risk = stop_risk_find(&server, plan->purpose);

        if (risk != NULL && is_stopped_by(plan, m)) {
            *name = m->name;
            return risk;
        }
    }
    return NULL;
}

int stop_guard_check(struct order *o, const struct stop_plan *plan)
{
    const char *name = NULL;
    const struct stop_risk *risk = find_risk(&o->view, plan, &name);
    if (risk == NULL)
        return EXIT_OK;

    if (plan->only_warns) {
        output_notice(&o->x->out, text("%s %s", name, risk->text), risk->hint);
        return EXIT_OK;
    }

    output_tone(&o->x->out, TONE_FAINT, 2, "waiting for the servers to check their files again");
    fflush(o->x->out.to);
    for (long long until = clock_ms() + RECHECK_MS; clock_ms() < until;) {
        poll(NULL, 0, LOOK_MS);
        int code = order_refresh(o);
        if (code != EXIT_OK || (risk = find_risk(&o->view, plan, &name)) == NULL)
            return code;
    }

    const char *override = plan->override ? text("run \"%s\"", plan->override) : "add --force";
    return output_refuse(&o->x->out, EXIT_REFUSED, answer_code_name(ANSWER_STOP_UNSAFE),
                         text("cannot %s: %s %s", plan->deed, name, risk->text), "Nothing was changed.",
                         text("%s To stop the server regardless, %s.", risk->hint, override));
}
