/* guard_judge.c: the guard's one decision.  It does no I/O, so the simulator runs it too. */
#include "node/guard/guard.h"

#include "policy/mutant.h"

/* Returns when the guard stops waiting for the lease, or for the end of a shutdown. */
static instant find_end_of_wait(const struct guard_watch *w, uint32_t lease_ms)
{
    if (w->state == GUARD_SHUTTING_DOWN)
        return instant_add(w->thawed_at, span_ms(GUARD_SHUTDOWN_MAX_MS));
    instant soonest = instant_add(w->frozen_at, span_ms(lease_ms));
    instant asked = instant_min(w->stay.until, instant_add(w->frozen_at, span_ms(GUARD_FROZEN_MAX_MS)));
    return !w->wants_shutdown && w->stay.term == w->term && !instant_due_any(soonest, asked) ? asked
                                                                                             : soonest;
}

enum guard_order guard_judge(struct guard_watch *w, uint64_t armed_term, const struct fence_lease *lease,
                             uint32_t lease_ms, instant now, instant *next)
{
    if (lease)
        w->last = *lease;
    *next = instant_never();
    if (armed_term != w->term) { /* What was frozen belongs to no term any more. */
        bool was_frozen = w->state != GUARD_IDLE && w->state != GUARD_WATCH;
        w->term = armed_term;
        w->state = armed_term ? GUARD_WATCH : GUARD_IDLE;
        if (was_frozen) {
            *next = now;
            return GUARD_ORDER_THAW;
        }
    }
    if (w->state == GUARD_IDLE || w->state == GUARD_KILLED || MUTANT(GUARD_SLEEPS))
        return GUARD_ORDER_NONE;

    bool held = w->last.term == w->term && !instant_due_any(now, w->last.until);
    if (held && w->state != GUARD_SHUTTING_DOWN) {
        *next = w->last.until;
        if (w->state == GUARD_WATCH)
            return GUARD_ORDER_NONE;
        w->state = GUARD_WATCH;
        return GUARD_ORDER_THAW;
    }

    /* An expired lease first only freezes the server, which can go on if the lease returns. */
    if (w->state == GUARD_WATCH) {
        w->state = GUARD_FROZEN;
        w->frozen_at = now;
        *next = find_end_of_wait(w, lease_ms);
        return GUARD_ORDER_FREEZE;
    }

    *next = find_end_of_wait(w, lease_ms);
    if (!instant_due_any(now, *next))
        return GUARD_ORDER_NONE;
    if (w->state == GUARD_FROZEN && w->wants_shutdown) {
        w->state = GUARD_SHUTTING_DOWN;
        w->thawed_at = now;
        *next = find_end_of_wait(w, lease_ms);
        return GUARD_ORDER_SHUT_DOWN;
    }
    w->state = GUARD_KILLED;
    *next = instant_never();
    return GUARD_ORDER_KILL;
}
