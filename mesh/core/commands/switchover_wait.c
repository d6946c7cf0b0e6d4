#include "mesh/core/commands/switchover_wait.h"

#include <stdio.h>
#include <string.h>

#include "mesh/core/primary/near.h"
#include "mesh/core/primary/syncset.h"
#include "mesh/core/state/members.h"
#include "mesh/wire/stop_risk.h"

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

static uint64_t count_lacking(const struct core *c, const struct pg_report *g)
{
    return c->sample.lsn > g->lsn ? c->sample.lsn - g->lsn : 0;
}

/* Tells whether the target lacks more than half of what it has received since the switchover began.  Otherwise
 * the clean stop waits for it for less than half of the time since then, which is within switchover_timeout.
 *
 * A primary that is leaving stops anyway, and its target catches up sooner without further writes. */
static bool wal_is_behind(const struct core *c, const struct pg_report *g)
{
    uint64_t lacking = count_lacking(c, g);

    if (c->departure.phase != DEPARTURE_NONE || strcmp(c->operation.command.why, STOP_RISK_ACCEPTED_WHY) == 0)
        return false;
    return lacking > SMALL_BYTES && g->lsn < c->operation.target_began + 2 * lacking;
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
    if (target >= 0 && wal_is_behind(c, &c->peers[target].beat.pg))
        return SWITCHOVER_WAL;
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
    else if (wait == SWITCHOVER_WAL)
        snprintf(out, size, "%s has %llu MB of WAL to receive", c->members[i].name,
                 (unsigned long long)(count_lacking(c, &c->peers[i].beat.pg) >> 20));
    else
        snprintf(out, size, "%s has %llu MB of WAL to replay", c->members[i].name,
                 (unsigned long long)(count_backlog(&c->peers[i].beat.pg) >> 20));
}
