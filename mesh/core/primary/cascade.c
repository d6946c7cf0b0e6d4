#include "mesh/core/primary/cascade.h"

#include "mesh/core/state/members.h"
#include "policy/lineage.h"

enum {
    FRESH_LEASES = 4,
    TURN_MS = 300000,  /* how long a rewind waits for that of a neighbor */
    STARVED_MS = 3000, /* how long our upstream standby (the feeder) may send no WAL before we leave it */
    RETRY_MS = 60000,  /* how long to stream from the primary after a feeder has failed */
    BEHIND_BYTES = 64 << 20,
    BEHIND_MS = 60000 /* how long a feeder may lag the primary by more than BEHIND_BYTES */
};

/* Tells whether the member reports that it streams from the primary of cluster state `r`, in that state's term. */
static bool streams_from_primary(const struct core *c, const struct record *r, member_id id)
{
    int i = member_index(c, id);
    if (i < 0 || i == c->self_index || !peer_fresh(c, i, span_ms(FRESH_LEASES * (int64_t)c->set.lease_ms)))
        return false;
    const struct heartbeat *h = &c->peers[i].beat;
    if (MUTANT(ANY_FEEDER))
        return h->pg.phase == PG_RECOVERY;
    return h->decided_term == r->term && h->pg.streaming && h->pg.upstream == r->primary;
}

/* Tells whether the primary may need a synchronous standby outside its region.  Only a standby that streams
 * directly from the primary can be synchronous, so all cascading standbys must then reconnect to the primary. */
static bool may_be_needed(const struct core *c, const struct record *r)
{
    unsigned near = 0;
    if (r->durability == DURABILITY_ASYNC || (MUTANT(LEAF_NEVER_NEEDED) && c->goal.feeder != MEMBER_NONE) ||
        MUTANT(LEAF_NAMED) || MUTANT(FEEDER_VOUCHES))
        return false;
    if (c->peers[member_index(c, r->primary)].beat.pg.preflight & PREFLIGHT_COMMITS_WAIT)
        return true;
    for (int k = 0; k <= (r->joint ? 1 : 0); k++)
        for (int i = 0; i < r->sync[k].n; i++) {
            if (!dir_is_log(r->sync[k].m[i].dir) && member_is_remote(c, r->sync[k].m[i].id, r->primary))
                return true;
            near += k == 0 && streams_from_primary(c, r, r->sync[k].m[i].id);
        }
    return !c->roster.regions.near || r->commit_sites == 2 || near < c->set.sync_standbys;
}

static lsn_t reported_lsn(const struct core *c, member_id id)
{
    return c->peers[member_index(c, id)].beat.pg.lsn;
}

static bool is_behind(const struct core *c, const struct record *r, member_id id)
{
    return reported_lsn(c, id) + BEHIND_BYTES < reported_lsn(c, r->primary);
}

static bool can_feed(const struct core *c, const struct record *r, member_id id)
{
    if (id >= c->self || member_is_remote(c, id, c->self) || !streams_from_primary(c, r, id) ||
        record_rests(r, id))
        return false;
    const struct heartbeat *h = &c->peers[member_index(c, id)].beat;
    /* A standby that is far behind is still accepted as our feeder (upstream) if we have no more WAL than it has.
     * The link between the regions is then the bottleneck, and a second stream over it would only make that
     * worse. */
    return h->delay_ms == 0 && (h->pg.timeline == r->timeline || MUTANT(ANY_FEEDER)) &&
           (id == c->goal.feeder || !is_behind(c, r, id) || h->pg.lsn >= c->sample.lsn);
}

/* Tells whether we have streamed from the primary in this term.  Only that proves that our WAL belongs to the
 * primary's history, so we must not stream from another standby until then. */
static bool has_followed(const struct core *c, const struct record *r)
{
    const struct pg_sample *s = &c->sample;
    if (MUTANT(ANY_FEEDER))
        return true;
    return c->goal.kind == GOAL_FOLLOW && c->goal.term == r->term && s->phase == PG_RECOVERY &&
           (c->goal.feeder != MEMBER_NONE || (s->upstream == r->primary && s->timeline == r->timeline));
}

/* Tells whether our upstream standby (the feeder) failed within the last RETRY_MS, by sending nothing or by lagging far
 * behind the primary.  Lag is tolerated for longer, because a bulk load makes every standby lag for a while. */
static bool is_starved(struct core *c, const struct record *r)
{
    struct directory *d = &c->directory;
    bool streams = c->sample.upstream != MEMBER_NONE;
    if (c->goal.feeder == MEMBER_NONE || (streams && !is_behind(c, r, c->goal.feeder)))
        d->fed = c->now;
    else if (instant_elapsed_least(c->now, d->fed).ns > span_ms(streams ? BEHIND_MS : STARVED_MS).ns)
        d->starved = c->now;
    return !instant_is_never(d->starved) &&
           instant_elapsed_least(c->now, d->starved).ns < span_ms(RETRY_MS).ns;
}

/* Tells whether this standby must stream from the primary.  That applies to a delayed standby, and to one that
 * synchronizes failover slots, which PostgreSQL does only from a primary.  It also applies under a primary of pgmesh
 * 0.1, which ends the feeder's stream too early when it switches over to a cascading standby. */
static bool must_stream_directly(const struct core *c, const struct record *r)
{
    return c->set.delay_ms != 0 || c->sample.copies_slots ||
           c->peers[member_index(c, r->primary)].beat.roster_reads < ROSTER_READS_HOST_NAMES;
}

member_id cascade_choose_feeder(struct core *c, const struct record *r)
{
    member_id feeder = MEMBER_NONE;
    if (MUTANT(LEAF_STAYS) && c->goal.feeder != MEMBER_NONE)
        return c->goal.feeder;
    if (MUTANT(LEAF_TRUSTS_STREAM) && c->goal.feeder != MEMBER_NONE && c->sample.upstream == c->goal.feeder &&
        c->goal.term == r->term)
        return c->goal.feeder;

    bool may_cascade = member_is_remote(c, c->self, r->primary) && !is_starved(c, r) &&
                       !must_stream_directly(c, r) && has_followed(c, r) && !may_be_needed(c, r);
    if (!may_cascade)
        return MEMBER_NONE;

    for (int i = 0; i < r->n_databases; i++)
        if (can_feed(c, r, r->databases[i]) && (feeder == MEMBER_NONE || r->databases[i] < feeder))
            feeder = r->databases[i];
    return feeder;
}

bool cascade_doubts_divergence(const struct core *c, const struct record *r)
{
    if (MUTANT(LEAF_REWOUND))
        return false;
    if (c->goal.feeder != MEMBER_NONE)
        return true;
    /* If our timeline is later than that of the cluster state, our former upstream standby may have led us onto the
     * timeline of a new primary that we have not learned of yet.  We can rule that out once we have heard from the
     * known primary after leaving that standby. */
    return c->sample.timeline > r->timeline &&
           c->peers[member_index(c, r->primary)].at.boot_ns <= c->goal_set.boot_ns;
}

/* A rewound server is usable only once it has started.  Of two that have yet to begin, the lower id goes first. */
static bool rewinds_before_us(const struct core *c, const struct record *r, int i)
{
    const struct heartbeat *h = &c->peers[i].beat;

    if (h->rewinding)
        return true;
    if (c->members[i].id > c->self || h->delay_ms != 0)
        return false;
    if (h->pg.phase == PG_RECOVERY)
        return lineage_join(r, h->pg.timeline, h->pg.lsn) == JOIN_REWIND;
    return (h->pg.phase == PG_DOWN || h->pg.phase == PG_STARTING) && record_is_database(r, c->members[i].id);
}

bool cascade_awaits_rewind(const struct core *c, const struct record *r)
{
    const struct pg_report primary = member_report(c, member_index(c, r->primary));
    bool stops_writes = r->durability == DURABILITY_STRICT &&
                        (!primary.ready || (primary.preflight & PREFLIGHT_COMMITS_WAIT));
    bool is_overdue =
        c->goal.kind == GOAL_SEAL && c->goal.term == r->term && count_ms_since(c, c->goal_set) > TURN_MS;

    if (stops_writes || is_overdue || c->sample.phase != PG_RECOVERY ||
        !member_is_remote(c, c->self, r->primary))
        return false;

    for (int i = 0; i < c->n_members; i++)
        if (i != c->self_index && !member_is_remote(c, c->members[i].id, c->self) &&
            peer_fresh(c, i, span_ms(FRESH_LEASES * (int64_t)c->set.lease_ms)) && rewinds_before_us(c, r, i))
            return true;
    return false;
}
