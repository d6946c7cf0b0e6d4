#include "mesh/core/primary/drift.h"

#include "mesh/core/consensus/caveats.h"
#include "mesh/core/consensus/proposer.h"

/* Commits that may not have reached a standby count as safe once the standbys have flushed our WAL position.  We wait
 * this long before noting that position, because the log line or setting that reveals such commits can reach us before
 * a position that covers them. */
enum { POSITION_LAG_MS = 1000 };

static bool set_has_flushed(const struct core *c, const struct sync_set *set, lsn_t lsn)
{
    int flushed = sync_set_find(set, c->self) ? 1 : 0;
    for (int i = 0; i < c->sample.n_standbys; i++) {
        const struct pg_standby *s = &c->sample.standbys[i];
        const struct sync_member *m = sync_set_find(set, s->id);
        flushed += m && m->dir == s->dir && s->flush_lsn >= lsn;
    }
    return set->n == 0 || flushed >= set->k;
}

/* Stops reporting commits as at risk (from unsafe settings or canceled waits) once the synchronous standbys have
 * flushed them.  This works in batches, because a steady trickle of new ones would otherwise keep the old ones
 * counted. */
static void clear_confirmed(struct core *c)
{
    struct drift_state *d = &c->drift;
    const struct record *r = decided(c);
    if (c->sample.phase != PG_PRIMARY || !c->sample.answering)
        return;
    if (d->mark != 0 && set_has_flushed(c, &r->sync[0], d->mark) &&
        set_has_flushed(c, &r->sync[1], d->mark)) {
        d->batch = (struct commit_risk){0};
        d->mark = 0;
    }
    if (d->batch.drift == 0 && d->batch.cancelled == 0) {
        d->batch = d->fresh;
        d->fresh = (struct commit_risk){0};
        d->batched = c->now;
    } else if (d->mark == 0 && instant_elapsed_least(c->now, d->batched).ns >= span_ms(POSITION_LAG_MS).ns) {
        d->mark = c->sample.lsn;
    }
}

void drift_take_sample(struct core *c)
{
    struct drift_state *d = &c->drift;
    const struct pg_sample *s = &c->sample;
    bool names =
        s->sync_drifts != d->sync_drifts || (s->phase == PG_PRIMARY && (s->drift & DRIFT_SYNC_NAMES));
    struct commit_risk found = {.drift = names ? DRIFT_SYNC_NAMES : 0,
                                .cancelled = s->cancelled_waits - d->cancelled_waits};
    d->sync_drifts = s->sync_drifts;
    d->cancelled_waits = s->cancelled_waits;

    if (!is_primary(c)) {
        caveats_add_own(c, found);
        caveats_measure(c);
        return;
    }

    /* Commits may have bypassed the sync set while the setting named others, so the set must be formed
     * again. */
    struct commit_risk before = commits_at_risk(c);
    if (names && !MUTANT(DRIFT_IGNORED)) {
        d->withdraw = d->unproven_wait = true;
        c->upkeep.known = c->upkeep.running = false;
    }

    d->fresh.drift |= s->drift & (DRIFT_FSYNC | DRIFT_SYNC_COMMIT);
    if (s->cancels_unknown && s->phase == PG_PRIMARY && decided(c)->durability != DURABILITY_ASYNC)
        d->fresh.drift |= DRIFT_UNCOUNTED;
    d->fresh.cancelled += found.cancelled;
    clear_confirmed(c);

    /* The others must hear of a new kind of risk before this host can be lost. */
    struct commit_risk after = commits_at_risk(c);
    if ((after.drift & ~before.drift) || (after.cancelled && !before.cancelled))
        c->speech.beat_now = true;
}

bool drift_withdraw_set(struct core *c)
{
    struct record want = *decided(c);
    if (!c->drift.withdraw)
        return false;

    /* The set stays empty until the setting has been restored. */
    if (!want.joint && want.sync[0].n == 0) {
        c->drift.withdraw = c->sample.drift & DRIFT_SYNC_NAMES;
        return c->drift.withdraw;
    }

    want.version++;
    /* Under durability strict, voters accept an empty set of synchronous standbys only after a joint state, which lists
     * both an old and a new set.  Propose such a state first. */
    if (want.durability == DURABILITY_STRICT && !want.joint) {
        want.joint = true;
        want.sync[1] = want.sync[0];
        propose_change(c, &want);
        return true;
    }

    want.joint = false;
    want.sync[0] = want.sync[1] = (struct sync_set){0};
    if (propose_change(c, &want)) {
        c->upkeep.backwards = false;
        event_emit(c, EV_SYNC_WITHDRAWN, .primary = member_name(c, c->self));
    }
    return true;
}
