#include "mesh/core/primary/cascade.h"

#include "mesh/core/state/members.h"

enum {
    FRESH_LEASES = 4,
    STARVED_MS = 3000, /* for a feeder to deliver */
    RETRY_MS = 60000,  /* after one did not */
    BEHIND_BYTES = 64 << 20
};

/* Does that member say that it streams from the record's primary, in this term? */
static bool streams_from_primary(const struct core *c, const struct record *r, member_id id)
{
    int i = member_index(c, id);
    if (i < 0 || i == c->self_index || !peer_fresh(c, i, span_ms(FRESH_LEASES * (int64_t)c->set.lease_ms)))
        return false;
    const struct heartbeat *h = &c->peers[i].beat;
    return h->decided_term == r->term && h->pg.streaming && h->pg.upstream == r->primary;
}

/* The primary can make only those standbys synchronous that stream from it.  So all come back to it as soon as it may need one
 * outside its region. */
static bool may_be_needed(const struct core *c, const struct record *r)
{
    unsigned near = 0;
    if (r->durability == DURABILITY_ASYNC || (MUTANT(LEAF_NEVER_NEEDED) && c->goal.feeder != MEMBER_NONE))
        return false;
    if (c->peers[member_index(c, r->primary)].beat.pg.preflight & PREFLIGHT_COMMITS_WAIT)
        return true;
    for (int k = 0; k <= (r->joint ? 1 : 0); k++)
        for (int i = 0; i < r->sync[k].n; i++) {
            if (member_is_remote(c, r->sync[k].m[i].id, r->primary))
                return true;
            near += k == 0 && streams_from_primary(c, r, r->sync[k].m[i].id);
        }
    return !c->roster.regions.near || r->commit_sites == 2 || near < c->set.sync_standbys;
}

static bool can_feed(const struct core *c, const struct record *r, member_id id)
{
    if (id >= c->self || member_is_remote(c, id, c->self) || !streams_from_primary(c, r, id) ||
        record_rests(r, id))
        return false;
    const struct heartbeat *h = &c->peers[member_index(c, id)].beat;
    lsn_t end = c->peers[member_index(c, r->primary)].beat.pg.lsn;
    /* Under a bulk load all standbys are behind, and a second stream would only make that worse. */
    return h->delay_ms == 0 && h->pg.timeline == r->timeline &&
           (id == c->goal.feeder || h->pg.lsn + BEHIND_BYTES >= end);
}

/* Only a connection to the primary shows that our WAL belongs to its history, so each term begins with one. */
static bool has_followed(const struct core *c, const struct record *r)
{
    const struct pg_sample *s = &c->sample;
    return c->goal.kind == GOAL_FOLLOW && c->goal.term == r->term && s->phase == PG_RECOVERY &&
           (c->goal.feeder != MEMBER_NONE || (s->upstream == r->primary && s->timeline == r->timeline));
}

static bool is_starved(struct core *c)
{
    struct directory *d = &c->directory;
    if (c->goal.feeder == MEMBER_NONE || c->sample.upstream != MEMBER_NONE)
        d->fed = c->now;
    else if (instant_elapsed_least(c->now, d->fed).ns > span_ms(STARVED_MS).ns)
        d->starved = c->now;
    return !instant_is_never(d->starved) &&
           instant_elapsed_least(c->now, d->starved).ns < span_ms(RETRY_MS).ns;
}

member_id cascade_choose_feeder(struct core *c, const struct record *r)
{
    member_id feeder = MEMBER_NONE;
    if (MUTANT(LEAF_STAYS) && c->goal.feeder != MEMBER_NONE)
        return c->goal.feeder;
    if (is_starved(c) || c->set.delay_ms != 0 || !member_is_remote(c, c->self, r->primary) ||
        !has_followed(c, r) || may_be_needed(c, r))
        return MEMBER_NONE;
    for (int i = 0; i < r->n_databases; i++)
        if (can_feed(c, r, r->databases[i]) && (feeder == MEMBER_NONE || r->databases[i] < feeder))
            feeder = r->databases[i];
    return feeder;
}
