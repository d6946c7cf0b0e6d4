/* acceptor.c: the voter: promises, accepts, grants, and what is decided (Paxos: Lamport, "Paxos Made Simple";
 * one register without a log: Rystsov, "CASPaxos").  docs/protocol.md, "Ballots", "Heartbeat, grant, lease".
 *
 * What holds in every state (core_check asserts it where it can):
 *   - promised >= promised_takeover; accepted >= decided; none of them ever falls, nor across a restart
 *   - a grant runs only for the term and primary of the accepted record, and only while that record stands at or above
 *     every takeover ballot promised
 *   - no record naming another term or primary is accepted while the grant runs: this sentence is the proof of I1 */
#include "mesh/core/consensus/acceptor.h"

#include "mesh/core/consensus/certify.h"
#include "mesh/core/consensus/voter_history.h"
#include "mesh/core/state/members.h"
#include "mesh/core/state/pace.h"
#include "mesh/core/state/send.h"
#include "mesh/core/state/statement.h"
#include "mesh/core/state/vote_file.h"

#include <assert.h>
#include <string.h>

void round_see(struct core *c, struct ballot b)
{
    if (b.round > c->disk.round && ballot_epoch(b) <= ballot_epoch(decided_ballot(c)))
        c->disk.round = b.round; /* stored before the next use, with the ballot made of it */
}

/* ---- the verdict ----------------------------------------------------------------------------------------------- */

/* From when on may silence count against the primary: the end of our last grant, or a while after its term was learnt. */
static instant silence_begins(const struct core *c)
{
    instant learnt =
        c->judged.learnt ? instant_add(c->judged.watch, span_ms(2 * (int64_t)c->set.lease_ms)) : c->started;
    if (c->grant.given && c->grant.term == decided(c)->term)
        return instant_max(c->grant.until, learnt);
    return learnt;
}

static uint8_t observers_since(const struct core *c, instant since)
{
    uint8_t n = 0;
    for (int i = 0; i < c->n_members; i++) {
        const struct peer *p = &c->peers[i];
        if (c->members[i].role != ROLE_OBSERVER || !p->heard || p->beat.sql_seen_ms == EVIDENCE_NEVER)
            continue;
        if (p->beat.decided_term != decided(c)->term)
            continue;
        instant seen = instant_sub(p->at, span_ms(p->beat.sql_seen_ms));
        if (seen.boot_ns > since.boot_ns)
            n++;
    }
    return n;
}

static bool wal_since(const struct core *c, instant since)
{
    if (c->sample.upstream == MEMBER_NONE ||
        (c->sample.upstream != decided(c)->primary && !MUTANT(FEEDER_KEEPALIVES)))
        return false;
    if (c->sample.upstream_age_ms == EVIDENCE_NEVER)
        return false;
    return instant_sub(c->sampled, span_ms(c->sample.upstream_age_ms)).boot_ns > since.boot_ns;
}

/* The primary's agent was started again and asks for the lease that our grant was part of: it lacks an answer only. */
static bool asks_anew(const struct core *c)
{
    int i = member_index(c, decided(c)->primary);
    if (i < 0 || i == c->self_index || !c->grant.given || c->grant.term != decided(c)->term)
        return false;
    const struct peer *p = &c->peers[i];
    return peer_fresh(c, i, span_ms(c->set.lease_ms / 2)) && p->nonce != c->grant.nonce &&
           p->beat.request_term == decided(c)->term;
}

void verdict_update(struct core *c)
{
    const struct record *r = decided(c);
    instant since = silence_begins(c);
    bool silent = instant_due_all(c->now, since);
    struct verdict_settings set = {.boot_grace_ms = c->set.boot_grace_ms,
                                   .unfenced_max_ms = c->set.unfenced_max_ms,
                                   .return_ms = c->set.lease_ms - c->set.fence_ms,
                                   .sealing = r->durability != DURABILITY_ASYNC};
    struct evidence e = {.has_primary = r->primary != MEMBER_NONE};
    e.released = (c->disk.has_release && c->disk.release.term == r->term) || reform_in_force(c);
    e.grant_runs = c->grant.term >= r->term &&
                   grant_runs(&c->grant, c->now); /* also to one not yet known to be decided */
    e.granted_since_start = (c->grant.given && c->grant.term == r->term) || c->judged.learnt;
    e.asks_anew = asks_anew(c);
    e.silent_ms = silent ? (uint32_t)span_to_ms(instant_elapsed_least(c->now, since)) + 1 : 0;
    if (c->grant.given && c->grant.term == r->term && !e.grant_runs)
        e.over_ms = (uint32_t)span_to_ms(instant_elapsed_least(c->now, c->grant.until)) + 1;
    e.uptime_ms = (uint32_t)span_to_ms(instant_elapsed_least(c->now, c->started));
    e.wal_since = silent && wal_since(c, since);
    e.observers_since = silent ? observers_since(c, since) : 0;
    bool proof = e.wal_since || e.observers_since >= 2;
    if (!proof || !silent)
        c->judged.unfenced = instant_never();
    else if (instant_is_never(c->judged.unfenced))
        c->judged.unfenced = c->now;
    e.proof_for_ms = instant_is_never(c->judged.unfenced)
                         ? 0
                         : (uint32_t)span_to_ms(instant_elapsed_least(c->now, c->judged.unfenced)) + 1;
    const struct verdict_rule *rule = verdict_judge(&e, &set);
    if (rule->verdict != c->judged.verdict) {
        c->speech.beat_now = true;
        event_emit(c, rule->verdict == VERDICT_ALIVE ? EV_VERDICT_ALIVE : EV_VERDICT,
                   .primary = member_name(c, r->primary), .term = r->term,
                   .verdict = verdict_name(rule->verdict), .reason = rule->sentence);
    }
    c->judged.verdict = rule->verdict;
    c->judged.rule = rule->id;
    c->judged.silent_ms = e.silent_ms;
}

/* ---- grants ---------------------------------------------------------------------------------------------------- */

/* The echo in a heartbeat proves that it was made after we sent that seq, so it did not wait longer than a lease. */
static bool recent(const struct core *c, const struct frame *f, const struct heartbeat *h)
{
    if (f->origin == c->self)
        return true;
    const struct heard *e = heard_find(h, c->self);
    if (!e || e->nonce != (uint32_t)c->nonce || e->seq == 0 || e->seq > c->speech.seq ||
        c->speech.seq - e->seq >= SENT_RING)
        return false;
    return instant_elapsed_most(c->now, c->speech.sent_at[e->seq % SENT_RING]).ns <= span_ms(h->request_ms).ns;
}

static bool grantable(const struct core *c, member_id holder, uint64_t term)
{
    const struct proposal *a = &c->disk.accepted;
    bool of_accepted = a->record.term == term && a->record.primary == holder;
    if (MUTANT(GRANT_OLD_TERM))
        of_accepted |= decided(c)->term == term && decided(c)->primary == holder;
    if (!of_accepted)
        return false;
    if (ballot_reforms(a->ballot))
        return false; /* nobody serves in its term */
    bool below_promise = ballot_cmp(a->ballot, c->disk.promised_takeover) < 0;
    if (MUTANT(GRANT_AFTER_PROMISE) && c->disk.promised.member == holder)
        below_promise = false;
    if (MUTANT(GRANT_OLD_TERM))
        below_promise = false;
    if (below_promise)
        return false;
    if (c->disk.has_release && c->disk.release.term >= term && !MUTANT(RELEASE_NOT_FINAL))
        return false;
    return ballot_cmp(decided_ballot(c), c->disk.sealed_for) >= 0;
}

/* A heartbeat newer than any before asks for the lease (docs/protocol.md, "Grant"). */
void grant_consider(struct core *c, const struct frame *f, const struct heartbeat *h)
{
    if (!grantable(c, f->origin, h->request_term) || !recent(c, f, h))
        return;
    uint32_t limit = c->disk.accepted.record.lease_ms_max;
    uint32_t length = h->request_ms < limit ? h->request_ms : limit;
    grant_renew(&c->grant, h->request_term, f->origin, f->nonce, f->seq,
                MUTANT(LONGER_LEASE_READ) ? length / 3 : length, c->now);
    if (MUTANT(LONGER_LEASE_READ))
        c->grant.length_ms = length;
}

void grant_fill(const struct core *c, struct heartbeat *h)
{
    if (!(may_vote(c) || may_join(c)) || !grant_runs(&c->grant, c->now))
        return;
    h->grant_term = c->grant.term;
    h->grant_holder = c->grant.holder;
    h->grant_nonce = c->grant.nonce;
    h->grant_seq = c->grant.seq;
    h->grant_ms = c->grant.length_ms;
}

/* ---- promises -------------------------------------------------------------------------------------------------- */

struct nack nack_make(struct core *c, struct ballot ballot, enum nack_reason reason)
{
    c->nacks[reason]++;
    return (struct nack){
        .ballot = ballot, .promised = c->disk.promised, .reason = reason, .verdict = c->judged.verdict};
}

void nack_send(struct core *c, member_id to, struct ballot ballot, enum nack_reason reason)
{
    struct nack n = nack_make(c, ballot, reason);
    send_to(c, FRAME_NACK, to, wire_put_nack(body_find_room(c), &n));
}

/* Peers know a newer generation of our store than we have: it was rolled back. */
static bool rolled_back(struct core *c, uint64_t known)
{
    if (known <= c->disk.counter || MUTANT(NO_INCARNATION_CHECK))
        return false;
    lost_store(c, known, "this member's vote file is older than the version that another member has seen");
    return true;
}

/* A proposal that keeps term and primary comes from the primary that our accepted record names. */
static bool exempt(const struct core *c, const struct prepare *p, member_id origin)
{
    return !p->takeover && c->disk.accepted.record.primary == origin;
}

static enum nack_reason promise_barred(struct core *c, const struct prepare *p, member_id origin)
{
    if (ballot_cmp(p->ballot, c->disk.promised) < 0)
        return NACK_BALLOT;
    if (ballot_epoch(p->ballot) != ballot_epoch(decided_ballot(c)))
        return NACK_NO_RECORD;
    if (MUTANT(NO_SELF_EXEMPTION) && in_quarantine(c))
        return NACK_QUARANTINE;
    if (exempt(c, p, origin))
        return 0;
    if (!p->takeover)
        return NACK_VERDICT;
    if (in_quarantine(c) && !MUTANT(NO_QUARANTINE_PROMISE))
        return NACK_QUARANTINE;
    verdict_update(c);
    return verdict_promises(c->judged.verdict, decided(c)->durability) ? 0 : NACK_VERDICT;
}

enum nack_reason promise_give(struct core *c, const struct prepare *p, member_id origin,
                              struct promised *answer)
{
    round_see(c, p->ballot);
    if (rolled_back(c, p->known_counter) || !(may_vote(c) || may_join(c)))
        return NACK_NOT_VOTING;
    enum nack_reason barred = promise_barred(c, p, origin);
    if (barred)
        return barred;
    if (ballot_cmp(p->ballot, c->disk.promised) > 0) {
        c->disk.promised = p->ballot;
        if (p->takeover)
            c->disk.promised_takeover = p->ballot;
        if (!MUTANT(PROMISE_NOT_DURABLE))
            state_store(c);
    }
    *answer = (struct promised){.accepted = c->disk.accepted};
    answer->promise = (struct promise){.who = c->self,
                                       .ballot = p->ballot,
                                       .takeover = p->takeover,
                                       .accepted = c->disk.accepted.ballot,
                                       .term = decided(c)->term,
                                       .verdict = c->judged.verdict,
                                       .silent_ms = c->judged.silent_ms};
    uint8_t bytes[STATEMENT_MAX];
    sign_make(answer->promise.signature, &c->secret, bytes,
              promise_bytes(bytes, &c->cluster, &answer->promise));
    return 0;
}

enum reject on_prepare(struct core *c, const struct prepare *p, member_id origin)
{
    struct promised answer;
    if (p->ballot.member != origin)
        return REJECT_STATEMENT;
    enum nack_reason refused = promise_give(c, p, origin, &answer);
    if (refused)
        nack_send(c, origin, p->ballot, refused);
    else
        send_to(c, FRAME_PROMISE, origin, wire_put_promised(body_find_room(c), &answer));
    return REJECT_NONE;
}

/* ---- accepts --------------------------------------------------------------------------------------------------- */

/* The same value as the decided record, proposed again, needs no further reason; a change needs to be the primary's and
 * legal on the decided record (a pause found undecided is proposed again by whoever found it); a takeover needs its
 * promises and seals. */
static enum nack_reason accept_illegal(const struct core *c, const struct proposal *p, member_id origin)
{
    const char *why;
    const struct record *now = decided(c);
    if (!record_valid(&p->record, &why) || memcmp(p->record.nonce, now->nonce, sizeof now->nonce) != 0)
        return NACK_ILLEGAL;
    if (p->record.term < now->term)
        return NACK_BALLOT;
    /* A takeover may build on a proposal of older voters that is unknown here, so its base cannot be relied on for this. */
    if (record_is_last_term(now) && p->record.term > now->term)
        return NACK_ILLEGAL;
    if (upgrades(now, &p->record))
        return record_classify(now, &p->record, &why) == CHANGE_UPGRADE &&
                       renewals_allow(&c->renewals, now->system_id, p->record.system_id)
                   ? 0
                   : NACK_ILLEGAL;
    if (p->record.term > now->term) {
        if (takeover_justified(c, p, &why))
            return 0;
        return p->record.term > now->term + 1 ? NACK_NO_RECORD : NACK_SEALS;
    }
    enum record_change change = record_classify(now, &p->record, &why);
    if (change == CHANGE_NONE)
        return 0;
    return change == CHANGE_KEEP && (origin == now->primary || p->record.paused) ? 0 : NACK_ILLEGAL;
}

static enum nack_reason accept_barred(struct core *c, const struct accept *a, member_id origin)
{
    const struct proposal *p = &a->proposal;
    if (ballot_cmp(p->ballot, c->disk.promised) < 0)
        return NACK_BALLOT;
    if (ballot_epoch(p->ballot) != ballot_epoch(decided_ballot(c)))
        return NACK_NO_RECORD;
    bool same = c->grant.holder == p->record.primary &&
                (c->grant.term == p->record.term ||
                 upgrades(decided(c), &p->record)); /* nobody else can hold a lease by it */
    if (!same && grant_runs(&c->grant, c->now) && !MUTANT(ACCEPT_UNDER_GRANT))
        return NACK_GRANT;
    const struct record *last = &c->disk.accepted.record;
    bool keeps =
        p->record.primary == last->primary && (p->record.term == last->term || upgrades(last, &p->record));
    if (!keeps && in_quarantine(c) && !MUTANT(NO_QUARANTINE_ACCEPT))
        return NACK_QUARANTINE;
    return accept_illegal(c, p, origin);
}

static struct accepted sign_acceptance(const struct core *c)
{
    struct accepted a = {.who = c->self, .ballot = c->disk.accepted.ballot};
    uint8_t bytes[STATEMENT_MAX];
    record_hash(a.record_hash, &c->disk.accepted.record);
    sign_make(a.signature, &c->secret, bytes, accepted_bytes(bytes, &c->cluster, &a));
    return a;
}

/* Our own vote counts only when it is on disk.  A crash could otherwise take back a decision that we have shown. */
static bool acceptance_is_stored(const struct core *c)
{
    return !vote_file_is_pending(c) || ballot_cmp(c->vote_file.stored.accepted, c->disk.accepted.ballot) == 0 ||
           MUTANT(UNSTORED_VOTE_COUNTS);
}

static void accepted_say(struct core *c)
{
    struct accepted a = sign_acceptance(c);
    send_all(c, FRAME_ACCEPTED, mask_core(c), wire_put_accepted(body_find_room(c), &a));
    /* A proposer that reaches the voters only through other members would otherwise never count a quorum. */
    int proposer = member_index(c, a.ballot.member);
    if (proposer >= 0 && proposer != c->self_index && link_is_bad(c, proposer))
        send_to(c, FRAME_ACCEPTED, a.ballot.member, wire_put_accepted(body_find_room(c), &a));
    if (acceptance_is_stored(c))
        on_accepted(c, &a);
}

static void lease_max_see(struct core *c, const struct record *r)
{
    if (r->lease_ms_max > c->disk.lease_ms_max)
        c->disk.lease_ms_max = r->lease_ms_max;
}

/* A voter; or one that the record itself admits: with one voter so far, or one of three down, nobody else could decide that.
 * Its word as a voter binds it like any other's: its store is whole, and a grant that it gave is remembered. */
static bool accepts(const struct core *c, const struct record *r)
{
    return may_vote(c) || (may_join(c) && record_voter(r, c->self));
}

void on_stored(struct core *c, const struct vote_summary *stored)
{
    bool counted = acceptance_is_stored(c);
    vote_file_note_stored(c, stored);
    bool is_open = ballot_cmp(c->disk.accepted.ballot, decided_ballot(c)) > 0;
    if (counted || !is_open || !acceptance_is_stored(c) || !accepts(c, &c->disk.accepted.record))
        return;
    struct accepted a = sign_acceptance(c);
    on_accepted(c, &a);
}

enum nack_reason proposal_accept(struct core *c, const struct accept *a, member_id origin)
{
    const struct proposal *p = &a->proposal;
    round_see(c, p->ballot);
    if (rolled_back(c, a->known_counter) || !accepts(c, &p->record))
        return NACK_NOT_VOTING;
    if (ballot_cmp(p->ballot, c->disk.accepted.ballot) == 0)
        return accepted_say(c), 0;
    enum nack_reason barred = accept_barred(c, a, origin);
    if (barred)
        return barred;
    c->disk.promised = p->ballot;
    c->disk.accepted = *p;
    lease_max_see(c, &p->record);
    if (!MUTANT(ACCEPT_NOT_DURABLE))
        state_store(c);
    accepted_say(c);
    return 0;
}

enum reject on_accept(struct core *c, const struct accept *a, member_id origin)
{
    if (a->proposal.ballot.member != origin)
        return REJECT_STATEMENT;
    enum nack_reason refused = proposal_accept(c, a, origin);
    if (refused)
        nack_send(c, origin, a->proposal.ballot, refused);
    return REJECT_NONE;
}

/* ---- decisions ------------------------------------------------------------------------------------------------- */

/* Our place among the voters changed: a newcomer, or one admitted again, has stored the record and now waits before it
 * counts.  A lost member is admitted only by an epoch above the one that it found in force after its loss. */
static void voter_admitted(struct core *c, const struct record *before)
{
    const struct voter *is = record_voter(decided(c), c->self);
    bool newcomer = !record_voter(before, c->self) && !c->disk.lost;
    if (!is)
        return;
    if (is->epoch <= c->disk.epoch && !newcomer)
        return;
    c->disk.lost = false;
    c->disk.epoch = is->epoch;
    c->votes_from = instant_add(c->now, span_ms(c->disk.lease_ms_max));
    event_emit(c, EV_VOTER_ADMITTED, .epoch = is->epoch);
}

/* The cluster goes on with other data: what we have of before counts no more, under any id. */
static void directory_renewed(struct core *c, const struct record *before)
{
    const struct record *r = decided(c);
    if (before->system_id == 0 || r->system_id == before->system_id)
        return;
    bool ours = r->primary == c->self && r->primary_dir == c->disk.dir_next;
    if (!ours && MUTANT(FORMER_DATA_SERVED))
        return;
    c->disk.dir = ours ? c->disk.dir_next : 0;
    /* The root's word returns to the data of before an upgrade, and names the directories that hold them. */
    const struct sync_member *holder = sync_set_find(&r->sync[0], c->self);
    if (ballot_reforms(decided_ballot(c)) && c->sample.system_id == r->system_id)
        c->disk.dir = r->primary == c->self ? r->primary_dir : holder ? holder->dir : 0;
    c->disk.dir_next = 0;
}

/* The voter's part of a decision.  What it means for the others is left in c->decision: the door tells them. */
static void decide(struct core *c, const struct certificate *cert)
{
    const struct proposal *p = &cert->proposal;
    struct decision *d = &c->decision;
    bool reforms = ballot_reforms(p->ballot);
    assert(!d->fresh);
    *d = (struct decision){.fresh = true, .before = *decided(c)};
    if (c->disk.has_own)
        d->own = c->disk.own.record.voters;
    c->disk.decided = *cert;
    if (ballot_cmp(c->disk.accepted.ballot, p->ballot) < 0)
        c->disk.accepted = *p;
    if (ballot_cmp(c->disk.promised, p->ballot) < 0)
        c->disk.promised = p->ballot; /* or a late ACCEPT would bring it down */
    if (c->disk.has_own && ballot_cmp(c->disk.own.ballot, p->ballot) <= 0)
        c->disk.has_own = false;
    directory_renewed(c, &d->before);
    lease_max_see(c, &p->record);
    voter_admitted(c, &d->before);
    if (reforms || !voters_equal(&d->before.voters, &p->record.voters))
        c->judged.voters_changed = c->now;
    if (reforms || !voters_same(&d->before.voters, &p->record.voters))
        voter_history_add(c, cert);
    if (p->record.term != d->before.term) {
        c->judged.watch = c->now;
        c->judged.learnt = true;
    }
}

static struct tally *tally_for(struct core *c, const struct accepted *a)
{
    struct tally *oldest = &c->tallies[0];
    for (int i = 0; i < TALLIES; i++) {
        struct tally *t = &c->tallies[i];
        if (ballot_cmp(t->ballot, a->ballot) == 0 && memcmp(t->hash, a->record_hash, HASH_SIZE) == 0)
            return t;
        if (ballot_cmp(t->ballot, oldest->ballot) < 0)
            oldest = t;
    }
    if (ballot_cmp(a->ballot, oldest->ballot) < 0)
        return NULL;
    memset(oldest, 0, sizeof *oldest);
    oldest->ballot = a->ballot;
    memcpy(oldest->hash, a->record_hash, HASH_SIZE);
    return oldest;
}

static const struct proposal *proposal_known(const struct core *c, struct ballot b)
{
    if (ballot_cmp(c->disk.accepted.ballot, b) == 0)
        return &c->disk.accepted;
    if (c->proposer.phase == PROPOSER_ACCEPT && ballot_cmp(c->proposer.proposal.ballot, b) == 0)
        return &c->proposer.proposal;
    return NULL;
}

enum reject on_accepted(struct core *c, const struct accepted *a)
{
    if (ballot_cmp(a->ballot, decided_ballot(c)) <= 0 ||
        ballot_epoch(a->ballot) != ballot_epoch(decided_ballot(c)))
        return REJECT_STALE;
    if (a->who != c->self && !accepted_holds(c, a))
        return REJECT_STATEMENT;
    struct tally *t = tally_for(c, a);
    if (!t)
        return REJECT_STALE;
    for (int i = 0; i < t->n; i++)
        if (t->accepted[i].who == a->who)
            return REJECT_NONE;
    if (t->n == VOTERS_MAX)
        return REJECT_STALE;
    t->accepted[t->n++] = *a;
    const struct proposal *p = proposal_known(c, a->ballot);
    if (!p)
        return REJECT_NONE;
    struct certificate cert = {.proposal = *p, .n_accepted = t->n};
    memcpy(cert.accepted, t->accepted, sizeof cert.accepted);
    uint8_t n = 0;
    for (int i = 0; i < cert.n_accepted; i++)
        if (record_voter(&p->record, cert.accepted[i].who) || record_voter(decided(c), cert.accepted[i].who))
            cert.accepted[n++] = cert.accepted[i];
    cert.n_accepted = n;
    if (certificate_holds(c, &cert))
        decide(c, &cert);
    return REJECT_NONE;
}

enum reject on_decided(struct core *c, const struct certificate *cert)
{
    round_see(c, cert->proposal.ballot);
    if (ballot_cmp(cert->proposal.ballot, decided_ballot(c)) <= 0)
        return REJECT_STALE;
    if (cert->proposal.record.term < decided(c)->term)
        return REJECT_RECORD;
    if (!certificate_holds(c, cert))
        return REJECT_CERTIFICATE;
    decide(c, cert);
    return REJECT_NONE;
}

/* ---- releases -------------------------------------------------------------------------------------------------- */

enum reject on_release(struct core *c, const struct release *r)
{
    if (r->who != c->self && !release_holds(c, r))
        return REJECT_STATEMENT;
    if (c->disk.has_release && c->disk.release.term >= r->term)
        return REJECT_STALE;
    const struct record *known = r->term == decided(c)->term ? decided(c) : &c->disk.accepted.record;
    if (r->term < decided(c)->term)
        return REJECT_STALE;
    if (r->term != known->term)
        return REJECT_RECORD; /* of a term not known here: it is sent again until it is */
    if (r->who != known->primary)
        return REJECT_ROLE;
    c->disk.has_release = true;
    c->disk.release = *r;
    state_store(c);
    grant_drop(&c->grant, r->term);
    const char *ordered_by = release_ordered_by(r->reason);
    event_emit(c, ordered_by ? EV_RELEASED_PLANNED : EV_RELEASED, .primary = member_name(c, r->who),
               .term = r->term, .reason = r->reason, .ordered_by = ordered_by);
    return REJECT_NONE;
}
