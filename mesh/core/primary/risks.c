#include "mesh/core/primary/risks.h"

#include "mesh/core/consensus/caveats.h"

/* How long we may delay writing to disk that commits are no longer at risk, or that the number of canceled waits for a
 * standby has changed.  Without this delay, a stream of canceled waits would cause a stream of disk writes. */
enum { STORE_EVERY_MS = 2000 };

static bool adds_kind(struct commit_risk before, struct commit_risk now)
{
    return (now.drift & ~before.drift) != 0 || (now.cancelled > 0 && before.cancelled == 0);
}

/* Returns the reasons why a failover might now lose commits, for storing on disk.  DRIFT_SYNC_NAMES means that
 * synchronous_standby_names was changed outside pgmesh, and that the recorded set of synchronous standbys is still
 * invalid or no commit has been seen to wait for a standby since. */
static struct commit_risk find_open_risk(const struct core *c)
{
    const struct drift_state *d = &c->drift;
    if (!is_primary(c))
        return (struct commit_risk){.drift = c->caveats.heard.drift | c->caveats.standby_drift,
                                    .cancelled = c->caveats.heard.cancelled};
    struct commit_risk risk = commits_at_risk(c);
    risk.drift &= DRIFT_BARS_PROOF;
    if (d->unproven_wait && decided(c)->durability != DURABILITY_ASYNC)
        risk.drift |= DRIFT_SYNC_NAMES;
    return risk;
}

void risks_store(struct core *c)
{
    struct caveat_state *s = &c->caveats;
    const struct record *r = decided(c);
    caveats_watch_term(c);

    struct commit_risk open = find_open_risk(c);
    bool had_risk = s->stored.drift != 0 || s->stored.cancelled != 0;
    bool is_urgent = s->changed || adds_kind(s->stored, open) || (had_risk && s->stored_term != r->term);
    bool is_due = (s->stored.drift != open.drift || s->stored.cancelled != open.cancelled) &&
                  instant_due_any(c->now, instant_add(s->stored_at, span_ms(STORE_EVERY_MS)));
    if (!is_urgent && !is_due)
        return;

    s->changed = false;
    s->stored = open;
    s->stored_term = r->term;
    s->stored_at = c->now;
    effect_add(c, EFFECT_STORE_RISKS)->risks = (struct stored_risks){.term = r->term,
                                                                     .primary = r->primary,
                                                                     .drift = open.drift,
                                                                     .cancelled = open.cancelled,
                                                                     .past = s->past};
}

void risks_restore(struct core *c, const struct stored_risks *stored)
{
    struct caveat_state *s = &c->caveats;
    struct commit_risk open = {.drift = stored->drift, .cancelled = stored->cancelled};
    s->stored_at = c->now;
    if (MUTANT(RISK_FORGOTTEN))
        return;

    s->past = stored->past;
    s->stored = open;
    s->stored_term = stored->term;

    /* If the stored risk is from an earlier term, the agent stopped after a failover but before it had noted that this
     * failover may have lost commits.  Note that now. */
    if (stored->term != 0 && stored->term < decided(c)->term) {
        caveats_add_ending(c, stored->term, open);
        if (stored->primary != decided(c)->primary)
            return;
    }

    if (!is_primary(c)) {
        s->heard = open;
        s->standby_drift = open.drift & DRIFT_FSYNC;
        return;
    }

    c->drift.withdraw = c->drift.unproven_wait = open.drift & DRIFT_SYNC_NAMES;
    open.drift &= ~(uint32_t)DRIFT_SYNC_NAMES;
    c->drift.fresh = open;
}
