/* deafness.c: see deafness.h. */
#include "mesh/core/trouble/deafness.h"

/* Returns when a quorum of voters without the primary was last heard. */
static instant find_quorum_heard(const struct core *c)
{
    const struct record *r = decided(c);
    instant heard[VOTERS_MAX] = {{0, 0}};
    for (int i = 0; i < r->voters.n; i++) {
        int m = member_index(c, r->voters.v[i].id);
        if (m == c->self_index)
            heard[i] = c->now;
        else if (m >= 0 && c->peers[m].heard && r->voters.v[i].id != r->primary)
            heard[i] = c->peers[m].at;
    }
    return quorum_until(&r->voters, heard);
}

static instant find_last_grant(const struct core *c)
{
    const struct grant *g = &c->grant;
    bool is_known = g->given && g->term >= decided(c)->term && !instant_is_never(g->until);
    return is_known ? instant_sub(g->until, span_ms(g->length_ms)) : instant_never();
}

void deafness_observe(struct core *c)
{
    struct deafness *d = &c->deafness;
    instant granted = find_last_grant(c);
    instant before = d->quorum_heard;
    d->quorum_heard = instant_max(before, find_quorum_heard(c));

    /* The primary has been heard since the gap, so any further silence is its own. */
    if (instant_due_all(granted, d->regrouped) || d->term != decided(c)->term) {
        d->term = decided(c)->term;
        d->ends = d->limit = instant_never();
    }

    if (instant_is_never(before))
        return; /* The boot grace covers a member that has just started. */
    int64_t gap_ms = span_to_ms(instant_elapsed_least(d->quorum_heard, instant_max(before, granted)));
    if (gap_ms <= (int64_t)c->set.lease_ms * 2 / 3)
        return;
    d->regrouped = c->now;

    /* TCP backs off, so links return later after a longer gap.  A link that keeps failing must not prevent the
     * failover for ever. */
    int64_t most_ms = decided(c)->lease_ms_max;
    int64_t wait_ms = gap_ms + c->set.lease_ms < most_ms ? gap_ms + c->set.lease_ms : most_ms;
    if (instant_is_never(d->limit))
        d->limit = instant_add(c->now, span_ms(3 * most_ms));
    d->ends = instant_min(instant_max(d->ends, instant_add(c->now, span_ms(wait_ms))), d->limit);
}

bool deafness_excuses_primary(const struct core *c)
{
    if (is_primary(c) || c->judged.verdict == VERDICT_RELEASED || MUTANT(DEAF_ACCUSES))
        return false;
    return !instant_is_never(c->deafness.ends) && !instant_due_any(c->now, c->deafness.ends);
}
