/* stop_check.c: see stop_check.h. */
#include "mesh/core/commands/stop_check.h"

#include "mesh/core/state/members.h"
#include "mesh/core/state/operation.h"

#include <stdio.h>
#include <string.h>

bool stop_check_server(const struct core *c, member_id id, enum stop_purpose purpose,
                       struct stop_problem *problem)
{
    int i = member_index(c, id), primary = member_index(c, decided(c)->primary);
    if (i < 0)
        return true;

    struct pg_report report = member_report(c, i);
    struct stop_subject server = {.findings = report.preflight,
                                  .primary_findings = primary < 0 ? 0 : member_report(c, primary).preflight,
                                  .runs = report.phase == PG_PRIMARY || report.phase == PG_RECOVERY,
                                  .works = report.ready || report.streaming};
    const struct stop_risk *risk = stop_risk_find(&server, purpose);
    if (risk == NULL)
        return true;

    snprintf(problem->why, sizeof problem->why, "%s %s", member_name(c, id), risk->text);
    problem->hint = risk->hint;
    return false;
}

bool stop_check_is_waived(const struct command *m)
{
    return strncmp(m->why, STOP_RISK_ACCEPTED_WHY, sizeof m->why) == 0;
}

bool stop_check_refuse(struct core *c, const struct command *m, member_id from)
{
    struct stop_problem problem;
    char detail[TEXT_SIZE * 2];

    if (stop_check_is_waived(m) || stop_check_server(c, c->self, STOP_TO_REPLACE, &problem))
        return false;

    snprintf(detail, sizeof detail, "%s.", problem.why);
    operation_refuse(c, from, m, ANSWER_STOP_UNSAFE, detail, problem.hint);
    return true;
}
