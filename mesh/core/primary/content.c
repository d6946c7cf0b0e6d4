#include "mesh/core/primary/content.h"

#include "mesh/core/state/members.h"
#include "policy/durability.h"
#include "mesh/core/state/log_view.h"

/* After the primary restarts, standbys check that their WAL matches its WAL, and those with more WAL go first.  This is
 * the longest that a standby waits for the others, in units of standby_timeout.  It is shorter than the time that the
 * primary waits for a standby. */
enum { DEFER_TIMEOUTS = 3 };

const char CONTENT_PRIMARY_IS_SHORT[] = "a standby has more WAL than this primary";

static bool has_sync_set(const struct record *r)
{
    return r->durability != DURABILITY_ASYNC && r->sync[0].n != 0;
}

/* Notes in c->hold.standbys the highest WAL position that a running standby reports for this term.  A stopped
 * standby does not count, because its agent checks the data directory only when it starts the server. */
static void note_positions(struct core *c)
{
    for (int i = 0; i < c->n_members; i++) {
        const struct pg_report *g = &c->peers[i].beat.pg;
        bool runs = g->phase == PG_STARTING || g->phase == PG_RECOVERY;
        bool is_trusted = c->peers[i].heard && runs && !(g->preflight & PREFLIGHT_WAL_DISTRUSTED);
        if (is_trusted && g->wal_term == decided(c)->term && g->lsn > c->hold.standbys)
            c->hold.standbys = g->lsn;
    }

    struct sealed log;
    if (log_view_predict_seal(c, &log) && log.wal_term == decided(c)->term && log.lsn > c->hold.standbys)
        c->hold.standbys = log.lsn;
}

/* Tells whether a standby reports that its WAL differs from ours.  A restarted primary may have lost WAL, so it
 * believes any standby.  A newly promoted primary has all the WAL that the synchronous standbys reported in the
 * election, and believes only them.  Otherwise one standby with foreign WAL could depose every good server in turn. */
static bool is_contradicted(const struct core *c)
{
    const struct sender_order *o = &c->standing_in.order;
    if (c->hold.restarted && c->sample.sender.state == SENDER_DIFFERS &&
        record_lists(decided(c), o->witness, o->dir))
        return true;

    for (int i = 0; i < c->n_members; i++) {
        const struct heartbeat *h = &c->peers[i].beat;
        if (!c->hold.restarted && !seal_needed(decided(c), c->members[i].id))
            continue;
        if (peer_fresh(c, i, span_ms(c->set.lease_ms)) && h->decided_term == decided(c)->term &&
            (h->pg.preflight & PREFLIGHT_WAL_DIVERGED))
            return true;
    }
    return false;
}

/* Tells whether this primary has lost WAL.  There are two signs: a standby reports that its WAL differs from ours, or
 * our crash recovery ended before a position that a standby reported while our PostgreSQL was not running.  The first
 * sign is not enough, because standbys of older pgmesh versions do not compare their WAL with ours, and under
 * durability async we admit applications without waiting for the comparison. */
bool content_primary_is_short(struct core *c)
{
    struct hold *h = &c->hold;
    const struct pg_sample *s = &c->sample;
    bool stopped = s->phase == PG_DOWN || s->phase == PG_STARTING;

    /* Each restart can lose WAL, so the comparison begins again. */
    if (stopped && h->recovered) {
        h->recovered = h->standbys = 0;
        h->restarted = true;
        h->ever_ready = false;
    }

    if (stopped)
        note_positions(c);
    if (s->phase != PG_PRIMARY)
        return false;

    if (h->recovered == 0)
        h->recovered = s->lsn;
    if (h->ever_ready || MUTANT(SHORT_PRIMARY_STAYS))
        return false;
    return (h->restarted && h->recovered && h->recovered < h->standbys) ||
           (s->closed && has_sync_set(decided(c)) && is_contradicted(c));
}

bool content_is_awaited(const struct core *c, const struct sync_member *listed)
{
    int i = member_index(c, listed->id);
    if (!c->sample.closed || !c->hold.restarted || i < 0 || !peer_fresh(c, i, span_ms(c->set.lease_ms)))
        return false;
    return c->peers[i].beat.pg.dir == listed->dir;
}

/* Compares digests of the last WAL that this standby and the new primary had at the election.  The new timeline forks
 * where that WAL ends, so if the digests match, our WAL is a prefix of the primary's for the whole term.  This does not
 * apply to WAL on the primary's own timeline, which the primary may lose in a crash. */
bool content_standby_matches(const struct core *c)
{
    const struct record *r = decided(c);
    const uint64_t ours = c->sample.sealed ? c->sample.sealed_digest : 0;
    int i = member_index(c, r->primary);
    if (ours == 0 || i < 0 || c->sample.timeline == r->timeline)
        return false;
    const struct peer *winner = &c->peers[i];
    bool is_recent = winner->sealed_digest != 0 &&
                     instant_elapsed_most(c->now, winner->sealed_at).ns <= span_ms(c->set.lease_ms).ns;
    return is_recent && (winner->sealed_digest == ours || MUTANT(DIGEST_IGNORED));
}

/* Returns how long this standby should let other synchronous standbys compare their WAL with the primary's first, in
 * units of standby_timeout.  The wait is longest for one that has more WAL, or that has not started yet and so may have
 * more.  An unreachable one gets one timeout, which is as long as the primary waits for it. */
static int count_timeouts(const struct core *c, const struct record *r)
{
    int timeouts = 0;
    for (int i = 0; i < c->n_members; i++) {
        const struct pg_report *g = &c->peers[i].beat.pg;
        if (i == c->self_index || c->members[i].id == r->primary || !seal_needed(r, c->members[i].id) ||
            c->members[i].role == ROLE_WITNESS)
            continue;
        bool may_be_ahead = g->phase != PG_RECOVERY || (g->timeline == r->timeline && g->lsn > c->sample.lsn);
        if (!peer_fresh(c, i, span_ms(c->set.lease_ms)) || g->phase == PG_NONE)
            timeouts = 1;
        else if (!g->streaming && report_can_seal(g) && may_be_ahead)
            return DEFER_TIMEOUTS;
    }
    return timeouts;
}

/* Lets the standby with the most WAL compare its WAL with a restarted primary's first.  A standby that is behind passes
 * the comparison even if the primary has lost WAL.  It could then receive new WAL, overtake the standby that has the
 * lost commits, and win the election. */
bool content_standby_defers(struct core *c)
{
    const struct record *r = decided(c);
    instant *since = &c->directory.deferred;
    int i = member_index(c, r->primary);
    const struct pg_report *primary = i < 0 ? NULL : &c->peers[i].beat.pg;
    bool is_about_to_follow = c->sample.timeline == r->timeline && c->sample.upstream == MEMBER_NONE;
    if (!primary || primary->ready || !has_sync_set(r) || !is_about_to_follow) {
        *since = instant_never();
        return false;
    }

    /* Do not delay streaming if the primary runs an older pgmesh.  It does not wait for standbys to compare their WAL
     * with its own, and would drop us as a synchronous standby. */
    if (c->peers[i].heard && c->peers[i].beat.roster_reads < ROSTER_READS_RESTORE)
        return false;

    bool is_starting = primary->phase != PG_PRIMARY && peer_fresh(c, i, span_ms(c->set.lease_ms));
    if (is_starting || instant_is_never(*since))
        *since = c->now;
    int64_t limit_ms = count_timeouts(c, r) * (int64_t)c->set.standby_timeout_ms;
    return limit_ms != 0 && span_to_ms(instant_elapsed_least(c->now, *since)) < limit_ms;
}

bool content_standby_gives_way(const struct core *c)
{
    const struct record *r = decided(c);
    int i = member_index(c, r->primary);
    if (c->sample.diverged_term != r->term || i < 0 || !peer_fresh(c, i, span_ms(c->set.lease_ms)))
        return false;
    const struct heartbeat *h = &c->peers[i].beat;
    /* Normally a standby whose WAL differs yields only to a primary that accepts writes.  Under durability strict, a
     * primary without synchronous standbys never does, and no standby could take over, so yield to that one too. */
    bool alone = r->durability == DURABILITY_STRICT && !has_sync_set(r) && h->pg.phase == PG_PRIMARY;
    return h->request_term == r->term && (h->pg.ready || alone);
}
