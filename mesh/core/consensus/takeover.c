/* takeover.c: when a database starts a takeover (docs/protocol.md, "Takeover and seals", before the steps).
 *
 * Its own verdict, and in the fresh heartbeats of a quorum of voters theirs too, must be one on which a voter promises:
 * a pre-vote for free.  Rank r among the fit databases waits r times the stagger, so that the best asks first. */
#include "mesh/core/consensus/takeover.h"

#include "mesh/core/consensus/candidates.h"
#include "mesh/core/consensus/data_loss.h"
#include "mesh/core/trouble/deafness.h"
#include "mesh/core/state/members.h"
#include "mesh/core/state/notice.h"
#include "mesh/core/consensus/proposer.h"
#include "mesh/core/consensus/sealing.h"
#include "mesh/core/state/vote_file.h"
#include "policy/give_up.h"
#include "mesh/core/state/member_fitness.h"

static bool agrees(const struct core *c, int i)
{
    const struct heartbeat *h = &c->peers[i].beat;
    if (i == c->self_index)
        return may_vote(c) && !in_quarantine(c);
    return peer_fresh(c, i, span_ms(c->set.lease_ms / 2)) && h->votes && h->decided_term == decided(c)->term &&
           verdict_promises(h->verdict, decided(c)->durability);
}

static bool another_is_eligible(const struct core *c)
{
    for (int i = 0; i < c->n_members; i++)
        if (i != c->self_index && database_eligible(c, i))
            return true;
    return false;
}

/* Fit to be promoted: a standby on the record's history; or a stopped one, which the seal will start.  This is wider than
 * database_bar(), by which others decide whom to wait for: nobody can count on a stopped server, on a former primary, or on
 * one in maintenance that a person has ordered to take over, but each of them may try. */
static bool self_eligible(const struct core *c)
{
    const struct pg_sample *s = &c->sample;
    const struct record *r = decided(c);
    if (c->role != ROLE_DATABASE || !record_is_database(r, c->self) || !database_is_willing(c, c->self_index))
        return false;
    if (start_repeatable(c))
        return true;
    if (c->disk.dir == 0 || s->system_id != r->system_id || r->system_id == 0)
        return false;
    if (is_primary(c) && c->disk.released_term < r->term)
        return false;
    if (s->phase == PG_DOWN)
        return true;

    /* Without a primary, a standby that has left the history is never rewound, so an operator may have it promoted as it
     * is.  Its seal ranks too low, however: any other standby would win in its place, even with less WAL. */
    bool is_last_resort = is_forced_on_us(c) && !another_is_eligible(c);
    return s->phase == PG_RECOVERY && (lineage_join(r, s->timeline, s->lsn) == JOIN_FOLLOW || is_last_resort);
}

/* What made the first start fail may take a person to mend, so each try comes later than the one before: after 2 s, 4 s, up to
 * 64 s.  A new start of the agent, as after a reload, tries at once. */
static int64_t repeat_pause_ms(const struct core *c)
{
    enum { LONGEST_SHIFT = 6 };
    if (!start_repeatable(c) || !(c->hold.failing || c->judged.learnt))
        return 0;
    uint64_t term = decided(c)->term;
    return 1000 << (term < LONGEST_SHIFT ? term : LONGEST_SHIFT);
}

/* A takeover needs two round trips, and its decision has to reach us.  A second ballot within that time would void the first, or make
 * the new primary raise its record before it gets a lease.  The stagger covers that only between near members. */
static int64_t distance_pause_ms(const struct core *c)
{
    int64_t longest_ms = 0;
    for (int i = 0; i < c->n_members; i++) {
        int64_t ms = i == c->self_index || c->members[i].role == ROLE_OBSERVER ? 0 : notice_rtt_us(c, i) / 1000;
        longest_ms = ms > longest_ms ? ms : longest_ms;
    }
    longest_ms = longest_ms < c->set.lease_ms / 2 ? longest_ms : c->set.lease_ms / 2;
    return longest_ms > c->set.stagger_ms ? 3 * longest_ms : 0;
}

static instant start_at(const struct core *c)
{
    struct succession s;
    candidates_describe(c, OCCASION_ELECTION, decided(c), &s);

    int64_t rank = succession_rank(&s, c->self_index);
    int64_t turn_ms = rank > 0 ? rank * c->set.stagger_ms + distance_pause_ms(c) : 0;
    return instant_add(c->quorum_since, span_ms(turn_ms + repeat_pause_ms(c)));
}

static bool could_start(const struct core *c)
{
    return c->role == ROLE_DATABASE && c->proposer.phase == PROPOSER_IDLE &&
           !instant_is_never(c->quorum_since) && self_eligible(c);
}

instant takeover_deadline(const struct core *c)
{
    instant at = instant_never();
    if (c->proposer.phase == PROPOSER_PREPARE && !instant_is_never(c->proposer.enough))
        at = instant_add(c->proposer.enough, span_ms(c->set.seal_wait_ms));
    else if (could_start(c))
        at = instant_max(start_at(c), c->proposer.backoff);
    return !instant_is_never(at) && instant_due_all(c->now, at) ? instant_never() : at;
}

bool takeover_possible(const struct core *c)
{
    return member_fitness_find_successors(c, UINT32_MAX).proven != 0;
}

bool takeover_needs_order(const struct core *c)
{
    bool starts = !c->set.observe_only && database_is_willing(c, c->self_index);
    for (int i = 0; i < c->n_members && !starts; i++) {
        const struct heartbeat *h = &c->peers[i].beat;
        /* Version 0.2 sends neither max_loss nor observe_only, so assume that its setting is the same as ours. */
        bool observes = h->max_loss != 0 ? h->observe_only : c->set.observe_only;
        starts = i != c->self_index && database_eligible(c, i) && !observes;
    }
    return decided(c)->paused || !starts;
}

bool takeover_expected(const struct core *c)
{
    return !takeover_needs_order(c) && member_fitness_find_successors(c, UINT32_MAX).able != 0;
}

static bool may_promise(const struct core *c, int i)
{
    if (i == c->self_index)
        return may_vote(c) && !in_quarantine(c);
    return peer_fresh(c, i, span_ms(c->set.lease_ms)) && c->peers[i].beat.votes && !c->peers[i].beat.quarantine_ms;
}

enum answer_code takeover_waits(const struct core *c, member_id target)
{
    int i = member_index(c, target);
    if (i >= 0 && c->peers[i].beat.quarantine_ms)
        return ANSWER_TARGET_STARTED;
    if (!members_form_quorum(c, may_promise))
        return ANSWER_VOTERS_STARTED;

    uint32_t settled = 0;
    for (int k = 0; k < c->n_members; k++)
        if (c->peers[k].beat.quarantine_ms == 0)
            settled |= 1U << k;
    return member_fitness_find_successors(c, settled).proven != 0 ? ANSWER_NONE : ANSWER_STANDBYS_STARTED;
}

/* Too much would be lost here.  Another database may take over meanwhile; if none does, a person has to know why. */
static bool loss_bars(struct core *c)
{
    const struct sealed self = {.id = c->self, .dir = c->disk.dir, .lsn = c->sample.lsn};
    bool accepted = c->failover.armed && c->failover.command.allow_data_loss;
    if (accepted || !data_loss_is_too_large(c, &self))
        return false;
    bool long_enough =
        instant_elapsed_most(c->now, c->quorum_since).ns >= span_ms(2 * (int64_t)c->set.lease_ms).ns;
    if (long_enough && !c->written.told && members_find_recovering(c) == MEMBER_NONE) {
        data_loss_emit(c);
        c->written.told = true;
    }
    return true;
}

/* In maintenance, and nobody else could: only a person can change that. */
static void tell_rest(struct core *c)
{
    int64_t long_enough_ns = span_ms(2 * (int64_t)c->set.lease_ms).ns;
    if (c->written.told || c->failover.armed || !c->set.candidate || !record_rests(decided(c), c->self) ||
        instant_elapsed_most(c->now, c->quorum_since).ns < long_enough_ns || another_is_eligible(c))
        return;
    event_emit(c, EV_ONLY_IN_MAINTENANCE, .member = member_name(c, c->self));
    c->written.told = true;
}

/* A candidate that cannot store its own promise wins nothing, and grants no lease to a primary that comes back. */
static bool own_disk_is_stalled(const struct core *c)
{
    return c->judged.verdict != VERDICT_RELEASED && !MUTANT(STALLED_CANDIDATE) &&
           !give_up_disk_is_quick(vote_file_measure_disks(c), c->judged.silent_ms, c->set.answer_timeout_ms);
}

void takeover_consider(struct core *c)
{
    const struct record *r = decided(c);
    deafness_observe(c);
    bool accuses = c->role == ROLE_DATABASE && verdict_promises(c->judged.verdict, r->durability);
    bool agree = accuses && members_form_quorum(c, agrees);
    notice_considered(c, accuses && may_vote(c), agree);
    if (!agree) {
        c->quorum_since = instant_never();
        return;
    }
    bool first = instant_is_never(c->quorum_since);
    if (first)
        c->quorum_since = c->now;
    tell_rest(c);
    if (!could_start(c) || !instant_due_any(c->now, c->tilt) || !instant_due_any(c->now, c->proposer.backoff))
        return;
    /* "pgmesh recover" and "pgmesh start" are orders too. */
    bool observes = c->set.observe_only && !reform_in_force(c) && !start_repeatable(c);
    if ((r->paused || observes) && !c->failover.armed) {
        if (first)
            event_emit(c, EV_WOULD_TAKE_OVER, .term = r->term,
                       .reason = r->paused ? "automatic failover is paused" : "observe_only is set on this member");
        return;
    }
    if ((deafness_excuses_primary(c) || own_disk_is_stalled(c)) && !c->failover.armed)
        return;
    if (loss_bars(c) || !instant_due_any(c->now, start_at(c)))
        return;
    propose_takeover(c, c->failover.armed ? &c->failover.command : NULL);
}
