/* primary.c: the primary's own side: its lease, the health of its PostgreSQL, readiness, and giving the term up
 * (docs/protocol.md, "Heartbeat, grant, lease", "RELEASE", "The sync set", last part, "Restart").
 *
 * The lease counts only while hold.confirmed: the record was decided in this start, or read again through a quorum; and
 * while a proposal of ours is undecided it must hold under both records; and never under a record below the ballot that
 * we sealed for.  A released term is never asked for again. */
#include "mesh/core/primary/primary.h"

#include "mesh/core/consensus/acceptor.h"
#include "mesh/core/consensus/data_loss.h"
#include "mesh/core/primary/content.h"
#include "mesh/core/primary/trouble.h"
#include "mesh/core/state/members.h"
#include "mesh/core/state/notice.h"
#include "mesh/core/state/operation.h"
#include "mesh/core/state/pace.h"
#include "mesh/core/consensus/proposer.h"
#include "mesh/core/state/send.h"
#include "mesh/core/trouble/trouble_news.h"
#include "mesh/core/state/vote_file.h"
#include "mesh/core/consensus/takeover.h"

#include <stdio.h>
#include <string.h>

enum { READ_BEATS = 3, CRASH_QUIET_MS = 60000, CRASH_SERIES_MS = 600000 };

/* The successor knows such a release by these words. */
static const char CHILD_CRASHED[] = "PostgreSQL crashed with one of its processes";
/* The successor compares the reason, and this is how a primary of version 0.2 words it. */
static const char CHILD_CRASHED_RELEASED[] = "PostgreSQL crashed with one of its sessions";

static bool own_directory(const struct core *c)
{
    return c->disk.dir == decided(c)->primary_dir || MUTANT(SERVE_OTHER_DIR);
}

/* ---- the lease --------------------------------------------------------------------------------------------------- */

static void lease_count(struct core *c)
{
    struct hold *h = &c->hold;
    if (!is_primary(c) || !h->confirmed || term_is_released(c) || record_is_below_seal(c) ||
        reform_awaited(c)) {
        h->until = instant_never();
        return;
    }
    instant until = quorum_until(&decided(c)->voters, h->granted);
    if (c->disk.has_own)
        until = instant_min(until, quorum_until(&c->disk.own.record.voters, h->granted_own));
    if (!vote_file_is_settled(c))
        until = instant_min(until, h->until);
    h->until = until;
    bool rises = until.boot_ns > h->told.boot_ns && until.raw_ns > h->told.raw_ns;
    if (!rises || instant_due_any(c->now, until))
        return;
    h->told = until;
    struct effect *e = effect_add(c, EFFECT_LEASE);
    e->until = until;
    e->term = h->term;
}

/* Asks for what the links to the best quorum need: raised at once when renewals come late, lowered slowly. */
static void lease_length(struct core *c)
{
    struct hold *h = &c->hold;
    if (c->sample.leaving && h->ask_ms < decided(c)->lease_ms_max) {
        h->ask_ms = decided(c)->lease_ms_max;
        c->speech.beat_now = true;
    }
    if (c->sample.leaving)
        return;
    if (!lease_held(c) || !instant_due_any(c->now, pace_due(c)))
        return; /* once for each request, not for each answer */
    int64_t left = instant_elapsed_least(h->until, c->now).ns / 1000000;
    uint32_t max = decided(c)->lease_ms_max;
    if (left < h->ask_ms / 3 && h->ask_ms < max) {
        bool was_near_limit = h->ask_ms > max - max / 20; /* There it falls and rises all the time. */
        h->ask_ms = h->ask_ms * 5 / 4 < max ? h->ask_ms * 5 / 4 : max;
        if (!was_near_limit)
            event_emit(c, EV_LEASE_LONGER, .lease_ms = h->ask_ms);
    } else if (h->ask_ms > c->set.lease_ms) {
        h->ask_ms--;
    }
}

/* ---- health ------------------------------------------------------------------------------------------------------- */

/* What is started again in its term, by an agent that was started again itself, may have to recover for minutes.  A crash
 * that the agent sees is failed over at once under the same conditions (crash_decide); here there is a chance that it is
 * quick. */
static bool rather_another(const struct core *c)
{
    if (c->set.on_crash == ON_CRASH_RESTART || c->hold.ever_ready || !c->hold.restarted)
        return false;
    return c->set.on_crash == ON_CRASH_FAILOVER ? takeover_expected(c) : trouble_has_fit_successor(c);
}

/* Tells whether somebody else is shutting the primary down, and a standby will take over afterward anyway.  Applications
 * then need not wait for the last checkpoint. */
static bool is_stop_awaited_in_vain(const struct core *c)
{
    bool should_serve = c->goal.kind == GOAL_PRIMARY || c->goal.kind == GOAL_PROMOTE;
    return c->sample.phase == PG_STOPPING && should_serve && c->hold.seen_up &&
           c->set.on_crash != ON_CRASH_RESTART && trouble_has_fit_successor(c);
}

static uint32_t patience_ms(const struct core *c)
{
    if ((c->sample.phase == PG_STARTING && rather_another(c)) || is_stop_awaited_in_vain(c))
        return c->set.answer_timeout_ms;
    switch (c->sample.phase) {
    case PG_NONE:
    case PG_PRIMARY: return c->set.answer_timeout_ms;
    case PG_RECOVERY:
    case PG_PROMOTING: return c->set.promote_timeout_ms;
    case PG_ABSENT:
    case PG_DOWN:
    case PG_STARTING:
    case PG_STOPPING:
    case PG_BUSY:
    case PG_BROKEN: break;
    }
    return c->set.start_timeout_ms;
}

/* A crashed PostgreSQL: every process of it is known to be dead. */
static bool crashed(const struct core *c)
{
    return c->hold.seen_up && c->sample.phase == PG_DOWN && c->sample.confirmed_dead &&
           !operation_wants_stop(c) && c->operation.phase != OPERATION_UNDO;
}

static const char *why_down(const struct core *c)
{
    if (!c->sample.clean && c->sample.child_crashed && lease_held(c))
        return CHILD_CRASHED;
    /* After a long pause of the agent alone, the lease can be back before the guard's kill is seen. */
    bool was_leased = lease_held(c) && instant_due_any(c->now, c->tilt);
    return c->sample.clean ? RELEASE_STOPPED
           : was_leased    ? "PostgreSQL crashed"
                           : "the lease expired and PostgreSQL was fenced";
}

/* A process took the former primary down, and now this one: most likely a client sends its statement again, and would take down the
 * next one too.  Each failover would cost a rewind.  After a long series another host is tried all the same, in case this one is at fault. */
static bool crash_follows_client(const struct core *c)
{
    const struct release *r = &c->disk.release;
    instant last = instant_is_never(c->hold.crashed) ? c->hold.began : c->hold.crashed;
    bool same_reason = strncmp(r->reason, CHILD_CRASHED, sizeof r->reason) == 0 ||
                       strncmp(r->reason, CHILD_CRASHED_RELEASED, sizeof r->reason) == 0;
    return why_down(c) == CHILD_CRASHED && c->disk.has_release && r->term + 1 == decided(c)->term && same_reason &&
           instant_elapsed_least(c->now, last).ns < span_ms(CRASH_QUIET_MS).ns &&
           instant_elapsed_least(c->now, c->hold.began).ns < span_ms(CRASH_SERIES_MS).ns;
}

static void crash_decide(struct core *c)
{
    bool over = c->set.on_crash == ON_CRASH_FAILOVER ||
                (c->set.on_crash == ON_CRASH_AUTO && trouble_has_fit_successor(c));
    if (takeover_needs_order(c))
        over = false;
    if (over && c->set.on_crash == ON_CRASH_AUTO && crash_follows_client(c)) {
        over = false;
        c->hold.crashed = c->now;
        event_emit(c, EV_CRASH_REPEATS, .term = decided(c)->term);
    }
    if (over) {
        release_term(c, MEMBER_NONE, why_down(c));
        return;
    }
    c->hold.seen_up = false;
    c->goal.kind = GOAL_KEEP; /* so that GOAL_PRIMARY is given anew: in the same term, without a promotion */
    c->hold.restarted = true;
    c->hold.ready = false;
    c->hold.fine = c->now;
    c->upkeep.known = false;
    event_emit(c, EV_RESTART, .reason = why_down(c), .term = decided(c)->term);
}

/* A question is given time before its answer counts as missing; what counts is the last one that came. */
static int64_t silent_ms(const struct core *c)
{
    const struct pg_sample *s = &c->sample;
    int64_t ms = span_to_ms(instant_elapsed_least(c->now, c->hold.fine));
    bool longer = s->phase == PG_PRIMARY && !s->frozen && !s->answering && s->unanswered_ms > ms;
    return longer ? s->unanswered_ms : ms;
}

static void give_up_term(struct core *c, const char *why)
{
    c->hold.failing = why;
    c->speech.beat_now = true;
    event_emit(c, EV_PRIMARY_FAILING, .reason = why, .term = decided(c)->term);
}

void primary_yield_to(struct core *c, member_id heir)
{
    snprintf(c->hold.reason, sizeof c->hold.reason, TROUBLE_FORCED "%s", member_name(c, heir));
    give_up_term(c, c->hold.reason);
}

/* Gives up the term for that reason, if killing PostgreSQL helps against the trouble. */
static void consider_giving_up_after(struct core *c, enum trouble trouble, int64_t lasted_ms, const char *why)
{
    if (!c->hold.failing && trouble_needs_kill(c, trouble, lasted_ms, patience_ms(c)))
        give_up_term(c, why);
}

static void consider_giving_up(struct core *c, enum trouble trouble, const char *why)
{
    consider_giving_up_after(c, trouble, silent_ms(c), why);
}

/* These troubles leave PostgreSQL answering, at least now and then. */
static void consider_sickness(struct core *c)
{
    const char *why;
    int64_t stalled_ms = trouble_measure_stall(c, &why);
    if (stalled_ms > 0)
        consider_giving_up_after(c, TROUBLE_STALLED, stalled_ms, why);
    consider_giving_up(c, TROUBLE_LIMPING, TROUBLE_OFTEN_LATE);
}

/* No answer can come.  What is busy, starved or waits for its disk is not halted. */
static bool halted(const struct core *c)
{
    const struct pg_sample *s = &c->sample;
    if (s->phase != PG_PRIMARY || (s->frozen && !MUTANT(FROZEN_IS_HALTED)))
        return false;
    return s->halted || (!s->answering && MUTANT(BUSY_IS_HALTED));
}

static void health(struct core *c)
{
    struct hold *h = &c->hold;
    const struct pg_sample *s = &c->sample;
    bool goal_failed =
        s->progress == PG_GOAL_FAILED && s->goal_seq == c->goal.seq &&
        (c->goal.kind == GOAL_PRIMARY || c->goal.kind == GOAL_PROMOTE || c->goal.kind == GOAL_INIT);
    bool restores =
        c->goal.kind == GOAL_INIT && s->phase == PG_BUSY; /* for hours, and nobody else has data */
    if (c->goal.kind == GOAL_UPGRADE || upgrade_undecided(c)) { /* it is down because we want it, for as long as that takes */
        h->fine = c->now;
        h->seen_up = false;
        return;
    }
    if (s->frozen || restores || s->following.state != FOLLOW_NONE || (s->phase == PG_PRIMARY && s->answering))
        h->fine = c->now;
    if (s->phase == PG_PRIMARY && s->answering)
        h->seen_up = true;
    trouble_observe(c, silent_ms(c));
    if (content_primary_is_short(c))
        consider_giving_up(c, TROUBLE_UNFIT, CONTENT_PRIMARY_IS_SHORT);
    bool forbidden = goal_failed && c->goal.kind == GOAL_PROMOTE && (s->preflight & PREFLIGHT_FORBIDDEN);
    if (forbidden && !h->failing) /* what the operator's program said goes to everybody, with the release */
        snprintf(h->reason, sizeof h->reason, "%s", s->detail);
    if (goal_failed)
        consider_giving_up(c, TROUBLE_UNFIT,
                           forbidden ? h->reason : "PostgreSQL did not reach the state that the cluster requires");
    if (s->phase == PG_BROKEN)
        consider_giving_up(c, TROUBLE_UNFIT, "PostgreSQL could not be started");
    if (s->system_id != 0 && decided(c)->system_id != 0 && s->system_id != decided(c)->system_id &&
        s->renewed != decided(c)->system_id) /* else they are about to change places */
        consider_giving_up(c, TROUBLE_UNFIT, "the data directory belongs to another cluster");
    if (halted(c))
        consider_giving_up(c, TROUBLE_HALTED, "all PostgreSQL processes were suspended by a signal");
    if (silent_ms(c) > patience_ms(c))
        consider_giving_up(c, s->phase == PG_PRIMARY || s->phase == PG_NONE ? TROUBLE_SILENT : TROUBLE_STARTING,
                           TROUBLE_NO_ANSWER);
    if (h->watch.is_ailing)
        consider_sickness(c);
    if (h->failing && (s->phase == PG_DOWN || s->phase == PG_ABSENT || s->phase == PG_BROKEN) &&
        s->confirmed_dead) {
        if (h->failing != CONTENT_PRIMARY_IS_SHORT) /* That directory must first lose its id. */
            release_term(c, MEMBER_NONE, h->failing);
    } else if (!h->failing && crashed(c)) {
        crash_decide(c);
    }
}

/* ---- giving up, asking, being ready --------------------------------------------------------------------------------- */

static void release_send(struct core *c)
{
    c->hold.release_sent = c->now;
    send_all(c, FRAME_RELEASE, mask_core(c), wire_put_release(body_find_room(c), &c->disk.release));
}

/* Final: written down first; the term is never asked for again (docs/protocol.md, "RELEASE"). */
void release_term(struct core *c, member_id successor, const char *reason)
{
    struct release r = {.who = c->self,
                        .ballot = decided_ballot(c),
                        .term = decided(c)->term,
                        .lsn = c->sample.lsn,
                        .successor = successor};
    uint8_t bytes[STATEMENT_MAX];
    snprintf(r.reason, sizeof r.reason, "%s", reason);
    sign_make(r.signature, &c->secret, bytes, release_bytes(bytes, &c->cluster, &r));
    if (!MUTANT(RELEASE_NOT_FINAL))
        c->disk.released_term = r.term;
    c->hold.asking = false;
    c->hold.ready = false;
    c->hold.until = instant_never();
    struct effect *e = effect_add(c, EFFECT_LEASE);
    e->until = instant_never();
    e->term = r.term;
    if (c->proposer.phase != PROPOSER_IDLE)
        proposer_stop(c, false);
    on_release(c, &r);
    release_send(c);
    verdict_update(c);
}

/* Is there a ballot above our record, promised or sealed for, that keeps others from granting or following us? */
static bool overtaken(const struct core *c)
{
    struct ballot top = c->disk.promised_takeover;
    if (ballot_cmp(c->disk.sealed_for, top) > 0)
        top = c->disk.sealed_for;
    for (int i = 0; i < c->n_members; i++) {
        const struct peer *p = &c->peers[i];
        if (!peer_fresh(c, i, span_ms(c->set.lease_ms)) ||
            ballot_epoch(p->beat.decided) != ballot_epoch(decided_ballot(c)))
            continue; /* above a re-formation that we have yet to hear of, nothing of ours can rise */
        if (ballot_cmp(p->beat.promised, top) > 0)
            top = p->beat.promised;
        if (ballot_cmp(p->beat.sealed_for, top) > 0)
            top = p->beat.sealed_for;
    }
    return ballot_cmp(top, decided_ballot(c)) > 0 && !MUTANT(SEALED_FOREVER);
}

static bool is_level(const struct core *c, int i)
{
    const struct heartbeat *h = &c->peers[i].beat;
    if (i == c->self_index)
        return may_vote(c) && ballot_cmp(c->disk.accepted.ballot, decided_ballot(c)) == 0;
    return c->peers[i].heard && h->votes && h->grant_term == decided(c)->term && h->grant_holder == c->self &&
           h->grant_nonce == c->nonce && (ballot_cmp(h->accepted, decided_ballot(c)) == 0 || MUTANT(READ_STALE));
}

/* Read through a quorum: in answer to this start a quorum states a grant for this term, our own vote included, and that it
 * has accepted nothing above the record that we know as decided.  A record decided before would show in one of them. */
static void record_read(struct core *c)
{
    if (c->hold.confirmed || !c->vouching.done || (c->disk.has_own && !MUTANT(READ_STALE)))
        return;
    c->hold.confirmed = members_form_quorum(c, is_level);
}

/* Reads the record through a quorum after a restart where its own word (record_read) does not do; finishes a change of ours that is still undecided; raises the
 * record above a ballot that keeps others away.  One that is giving up stands in nobody's way: its PostgreSQL may hang in
 * a state in which it cannot be killed, and the takeover that it prevents is all that helps. */
static void repropose(struct core *c)
{
    bool unfinished = c->hold.confirmed && c->disk.has_own;
    if (!c->vouching.done || c->hold.failing)
        return;
    if (instant_is_never(c->hold.heard))
        c->hold.heard = c->now;
    if (!c->hold.confirmed && !c->disk.has_own &&
        instant_elapsed_most(c->now, c->hold.heard).ns < READ_BEATS * beat_interval(c).ns)
        return; /* answers that are on their way say it without four more journeys and as many flushes */
    if (c->proposer.phase != PROPOSER_IDLE || (c->hold.confirmed && !unfinished && !overtaken(c)))
        return;
    if (!instant_is_never(c->hold.reproposed) &&
        instant_elapsed_most(c->now, c->hold.reproposed).ns < span_ms(50).ns)
        return;
    const struct record own = c->disk.own.record;
    if (propose_change(c, unfinished ? &own : decided(c)))
        c->hold.reproposed = c->now;
}

static void readiness(struct core *c)
{
    const struct record *r = decided(c);
    const struct pg_sample *s = &c->sample;
    bool ready = lease_held(c) && !c->hold.failing && s->phase == PG_PRIMARY && s->answering && !s->frozen &&
                 r->system_id != 0 && s->system_id == r->system_id && s->timeline == r->timeline &&
                 !s->closed && (r->durability != DURABILITY_STRICT || r->joint || r->sync[0].n);
    if (ready == c->hold.ready)
        return;
    c->hold.ready = ready;
    c->speech.beat_now = true;
    if (ready && !c->hold.ever_ready)
        event_emit(c, EV_READY, .term = r->term, .timeline = r->timeline);
    if (ready)
        c->hold.ever_ready = true;
}

/* What the record does not know yet of a new or adopted cluster; and that a promotion has finished. */
static void report(struct core *c)
{
    const struct record *r = decided(c);
    const struct pg_sample *s = &c->sample;
    bool making = c->goal.kind == GOAL_INIT && (s->goal_seq != c->goal.seq || s->progress != PG_GOAL_REACHED);
    if (s->phase != PG_PRIMARY || !s->answering || making || !lease_held(c))
        return;
    if (r->system_id == 0 && s->system_id != 0 && s->timeline != 0) {
        struct record want = *r;
        want.version++;
        want.system_id = s->system_id;
        want.timeline = s->timeline;
        want.n_history = 1;
        want.history[0] = (struct history_row){.timeline = s->timeline, .switch_lsn = 0, .term = r->term};
        propose_change(c, &want);
    } else if (s->timeline == r->timeline && c->disk.served_term != r->term) {
        c->disk.served_term = r->term;
        state_store(c);
    }
}

/* Without a lease, and a voter has accepted a takeover: it can grant us nothing any more, nor promise us anything, so only
 * the takeover may get it further.  Then our own vote must not stay bound by the grant that we give ourselves. */
static bool outvoted(const struct core *c)
{
    const struct record *r = decided(c);
    if (lease_held(c))
        return false;
    for (int i = 0; i < r->voters.n; i++) {
        int m = member_index(c, r->voters.v[i].id);
        if (m < 0 || m == c->self_index || !peer_fresh(c, m, span_ms(c->set.lease_ms)))
            continue;
        if (c->peers[m].beat.votes && c->peers[m].beat.accepted_term > r->term)
            return true;
    }
    return false;
}

void primary_drive(struct core *c)
{
    if (!is_primary(c) || c->role != ROLE_DATABASE) {
        c->hold.asking = false;
        c->hold.ready = false;
        c->hold.until = instant_never();
        return;
    }
    if (term_is_released(c)) {
        c->hold.asking = false;
        if (instant_elapsed_most(c->now, c->hold.release_sent).ns > 2 * beat_interval(c).ns &&
            !reform_in_force(c)) /* released by the root's word */
            release_send(c);
        if (!MUTANT(RELEASE_NOT_FINAL))
            return;
    }
    if (!own_directory(c) && c->hold.term == decided(c)->term) {
        /* Under the first record nobody else could take over, and "pgmesh start" may still come. */
        bool may_be_new = c->disk.lost && decided_ballot(c).round == 0;
        c->hold.asking = c->hold.ready = false;
        if (!may_be_new && (c->sample.confirmed_dead || c->sample.phase == PG_RECOVERY))
            release_term(c, MEMBER_NONE,
                         c->sample.distrusted ? "this primary has lost some of its WAL"
                                              : "the data directory is not the one that this primary was elected with");
        return;
    }
    health(c);
    if (c->disk.released_term >= decided(c)->term)
        return;
    bool asked = c->hold.asking;
    c->hold.asking = !c->hold.failing && !outvoted(c) && !reform_awaited(c);
    if (c->hold.asking && !asked)
        c->speech.beat_now = true;
    record_read(c);
    lease_count(c);
    lease_length(c);
    trouble_await_lease(c);
    repropose(c);
    report(c);
    readiness(c);
    notice_commits(c);
}
