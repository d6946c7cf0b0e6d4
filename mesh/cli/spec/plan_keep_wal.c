/* plan_keep_wal.c: refuses keep_wal in a new cluster whose witness could never stand in. */
#include <stdlib.h>

#include "mesh/cli/spec/plan.h"

/* An invalid value counts, so that it is not dropped in silence. */
static bool is_on(const char *value)
{
    char *unit = NULL;

    return value != NULL && (strtod(value, &unit) != 0 || unit == value);
}

bool plan_keeps_wal(const struct plan *p, const struct plan_member *m)
{
    return m->role == ROLE_WITNESS && is_on(plan_value(p, m, "keep_wal"));
}

static bool refuse(struct problem *err, const char *reason, const char *hint)
{
    problem_fact(err, "\"keep_wal\" cannot take effect: %s", reason);
    return problem_hint(err, "%s, or omit \"keep_wal\".", hint);
}

bool plan_check_keep_wal(const struct plan *p, struct problem *err)
{
    bool has_witness = false, is_asked = false, has_log = false, has_voting_log = false;

    for (const struct plan_member *m = p->members; m < p->members + p->n_members; m++) {
        has_witness |= m->role == ROLE_WITNESS;
        is_asked |= is_on(plan_value(p, m, "keep_wal"));
        has_log |= plan_keeps_wal(p, m);
        has_voting_log |= plan_keeps_wal(p, m) && m->votes;
    }

    if (is_asked && !has_witness)
        return refuse(err, "the cluster has no witness", "Add a witness");
    if (!has_log)
        return true;
    if (!has_voting_log)
        return refuse(err, "a witness without a vote cannot stand in for a standby", "Let that witness vote");
    if (p->durability == DURABILITY_ASYNC)
        return refuse(err, "with async durability, commits wait for no standby",
                      "Use --durability sync or --durability strict");

    const char *standbys = plan_value(p, plan_find(p, p->primary), "sync_standbys");
    if (standbys != NULL && strtol(standbys, NULL, 10) > 1)
        return refuse(err, "a witness stands in only if \"sync_standbys\" is 1", "Lower \"sync_standbys\"");
    return true;
}
