/* switchover_target.c: see switchover_target.h. */
#include "mesh/core/commands/switchover_target.h"

#include "mesh/core/consensus/takeover.h"
#include "mesh/core/state/member_fitness.h"
#include "mesh/core/state/members.h"
#include "mesh/core/state/reachability.h"

#include <stdio.h>

enum answer_code switchover_target_check(const struct core *c, member_id target, char *detail, size_t size)
{
    int i = member_index(c, target);
    snprintf(detail, size, "%s", "");
    if (i < 0 || !record_is_database(decided(c), target))
        return ANSWER_TARGET_NOT_DATABASE;
    if (target == c->self)
        return ANSWER_TARGET_IS_PRIMARY;
    if (!peer_fresh(c, i, span_ms(c->set.lease_ms)))
        return ANSWER_TARGET_NOT_HEARD;

    const struct pg_report *g = &c->peers[i].beat.pg;
    const char *barred = database_barred(c, i);
    if (!barred && !g->streaming)
        barred = "The target is not streaming from the primary yet.";
    if (barred) {
        snprintf(detail, size, "%s", barred);
        return ANSWER_TARGET_UNFIT;
    }

    if (takeover_needs_order(c)) {
        snprintf(detail, size, "A switchover ends with an election, which no server starts while %s.",
                 decided(c)->paused ? "failover is paused" : "observe_only is on");
        return ANSWER_FAILOVER_OFF;
    }

    if (g->lsn + FITNESS_FAR_BYTES < c->sample.lsn) {
        snprintf(detail, size, "The target is %llu MB of WAL behind, and the limit is %d MB.",
                 (unsigned long long)((c->sample.lsn - g->lsn) >> 20), FITNESS_FAR_BYTES >> 20);
        return ANSWER_TARGET_BEHIND;
    }

    if (!takeover_possible(c)) {
        snprintf(detail, size,
                 "A switchover needs the synchronous standbys to prove that no acknowledged "
                 "commit is missing.");
        return ANSWER_TOO_FEW_SYNC;
    }

    return ANSWER_NONE;
}

bool switchover_target_is_closed(const struct core *c, member_id target, char *detail, size_t size)
{
    int i = member_index(c, target);
    int objector = reachability_find_objector(c, i);

    if (objector < 0)
        return false;

    snprintf(detail, size, "%s cannot connect to PostgreSQL on %s: %s.", c->members[objector].name,
             c->members[i].name, connect_test_describe(reachability_find_failure(c, objector, i)));
    return true;
}

bool switchover_target_is_sick(const struct core *c, member_id target, bool is_named, char *detail,
                               size_t size)
{
    int i = member_index(c, target);
    struct fitness fit = member_fitness_assess(c, i, 0);
    struct fitness own = member_fitness_assess(c, c->self_index, 0);
    uint64_t reasons = 0;

    /* An operator who names a server without the option may reach it otherwise.  An address that fails is a defect. */
    bool needs_address = !is_named || member_has_virtual_address(c, i);
    if (!fit.is_reachable && own.is_reachable && needs_address)
        reasons |= PREFLIGHT_NO_VIRTUAL_ADDRESS;

    /* If the primary is leaving anyway, a failover to the same sick disk would follow. */
    if (fit.disks != FITNESS_SOUND && own.disks == FITNESS_SOUND && c->departure.phase == DEPARTURE_NONE)
        reasons |= PREFLIGHT_HINDERS;

    reasons &= member_report(c, i).preflight;
    if (reasons == 0)
        return false;

    snprintf(detail, size, "%s", finding_first(reasons)->refusal);
    return true;
}
