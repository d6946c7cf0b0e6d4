/* switchover_target.c: see switchover_target.h. */
#include "mesh/core/commands/switchover_target.h"

#include "mesh/core/consensus/takeover.h"
#include "mesh/core/state/member_fitness.h"
#include "mesh/core/state/members.h"
#include "mesh/core/state/reachability.h"
#include "mesh/core/primary/near.h"
#include "mesh/core/primary/syncset.h"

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

/* ---- waiting for the target -------------------------------------------------------------------------- */

enum {
    /* A backlog up to this size is accepted without timing its replay. */
    SMALL_BYTES = 1 << 20,
    /* How much unreplayed WAL the switchover's target may have if its replay is paused or blocked by a recovery
     * conflict.  Waiting would not help, because such replay resumes only when the election stops its WAL receiver. */
    HELD_BYTES = 16 << 20,
    /* A switchover waits until the target replays newly received WAL within this time.  We see its progress only in
     * heartbeats, so about half of the time that we measure is reporting delay. */
    REPLAY_MS = 1000
};

static uint64_t count_backlog(const struct pg_report *g)
{
    return g->lsn > g->replay_lsn ? g->lsn - g->replay_lsn : 0;
}

/* Tells whether the target needs too long to replay its backlog.  A busy standby always has a backlog, whose
 * size says little, so this measures how long replay takes to pass a position that the standby has
 * received. */
static bool replay_is_behind(struct core *c, const struct pg_report *g)
{
    struct operation *o = &c->operation;
    bool held = (g->preflight & (PREFLIGHT_REPLAY_PAUSED | PREFLIGHT_CONFLICT)) != 0;
    if (o->replay_is_near || count_backlog(g) <= (held ? HELD_BYTES : SMALL_BYTES))
        return false;
    if (g->replay_lsn < o->replay_mark)
        return true;

    /* Replay has passed the mark.  If that took too long, the next measurement begins here. */
    o->replay_is_near =
        o->replay_mark != 0 && instant_elapsed_most(c->now, o->replay_marked).ns <= span_ms(REPLAY_MS).ns;
    o->replay_mark = g->lsn;
    o->replay_marked = c->now;
    return !o->replay_is_near;
}

static int find_rewinding(const struct core *c)
{
    for (int i = 0; i < c->n_members; i++)
        if (i != c->self_index && c->peers[i].beat.rewinding && !record_rests(decided(c), c->members[i].id) &&
            peer_fresh(c, i, span_ms(c->set.lease_ms)))
            return i;
    return -1;
}

enum switchover_wait switchover_wait_check(struct core *c)
{
    int target = member_index(c, c->operation.command.target);
    if (target >= 0 && replay_is_behind(c, &c->peers[target].beat.pg))
        return SWITCHOVER_REPLAY;
    if (near_moves(c) && (!syncset_is_settled(c) || near_awaits_standby(c)))
        return SWITCHOVER_REGION;
    return find_rewinding(c) >= 0 ? SWITCHOVER_REWIND : SWITCHOVER_GOES;
}

void switchover_wait_describe(const struct core *c, enum switchover_wait wait, char *out, size_t size)
{
    int i = wait == SWITCHOVER_REWIND ? find_rewinding(c) : member_index(c, c->operation.command.target);
    if (i < 0 || wait == SWITCHOVER_GOES)
        snprintf(out, size, "%s", "");
    else if (wait == SWITCHOVER_REGION)
        snprintf(out, size, "waiting for the standbys in the region of %s to become synchronous",
                 c->members[i].name);
    else if (wait == SWITCHOVER_REWIND)
        snprintf(out, size, "%s is being rewound from the primary", c->members[i].name);
    else
        snprintf(out, size, "%s has %llu MB of WAL to replay", c->members[i].name,
                 (unsigned long long)(count_backlog(&c->peers[i].beat.pg) >> 20));
}
