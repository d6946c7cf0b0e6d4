#include "mesh/core/primary/clone_turn.h"

#include "mesh/core/state/core_state.h"
#include "mesh/core/state/members.h"

/* clone_turn.h explains PAUSE_MS and STEP_MS.  SAME_MS allows for the delay of the heartbeats that report the
 * times. */
enum { PAUSE_MS = 600000, STEP_MS = 120000, SAME_MS = 1000, FRESH_LEASES = 4, START_LEASES = 2 };

/* Tells whether member i began its last clone before we began ours.  Each member knows the other's time only
 * roughly, so the member id decides close cases, and both members reach the same answer. */
static bool is_before(const struct core *c, int i, int64_t its_ms, int64_t our_ms)
{
    int64_t older = its_ms - our_ms;
    return older > SAME_MS || (older >= -SAME_MS && c->members[i].id < c->self);
}

instant copy_turn(const struct core *c)
{
    bool ours = !instant_is_never(c->sample.copy_paid), fails = ours;
    int64_t our_ms = span_to_ms(instant_elapsed_least(c->now, c->sample.copy_paid)),
            last_ms = ours ? our_ms : INT64_MAX, before = 0;

    for (int i = 0; i < c->n_members; i++) {
        const struct peer *p = &c->peers[i];
        if (i == c->self_index || !p->heard || p->beat.copy_ms == 0 ||
            p->beat.decided_term != decided(c)->term)
            continue;
        int64_t its_ms = p->beat.copy_ms + span_to_ms(instant_elapsed_least(c->now, p->at));
        bool waits = p->beat.pg.phase != PG_RECOVERY &&
                     peer_fresh(c, i, span_ms(FRESH_LEASES * (int64_t)c->set.lease_ms));
        fails = true;
        before += ours && waits && is_before(c, i, its_ms, our_ms);
        last_ms = its_ms < last_ms ? its_ms : last_ms;
    }

    return fails ? instant_add(c->now, span_ms(PAUSE_MS + before * STEP_MS - last_ms)) : instant_never();
}

bool clone_turn_known(const struct core *c)
{
    if (instant_elapsed_least(c->now, c->started).ns > span_ms(START_LEASES * (int64_t)c->set.lease_ms).ns)
        return true;
    for (int i = 0; i < c->n_members; i++)
        if (i != c->self_index && !c->peers[i].heard && record_is_database(decided(c), c->members[i].id))
            return false;
    return true;
}

bool clone_turn_same(instant a, instant b)
{
    int64_t ms = span_to_ms(instant_elapsed_least(a, b));
    return instant_is_never(a) == instant_is_never(b) && ms > -STEP_MS / 4 && ms < STEP_MS / 4;
}
