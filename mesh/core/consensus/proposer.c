/* proposer.c: ballots of our own: a change by the primary, or a takeover (docs/protocol.md, "Ballots" and
 * "Takeover and seals"; Lamport, "Paxos Made Simple", section 2.2).
 *
 *   IDLE --propose_change / propose_takeover--> PREPARE --quorum of promises (and seals)--> ACCEPT --decided--> IDLE
 *   any state --higher ballot, verdict turns, time over--> IDLE with a pause of random length
 *
 * A proposer builds on the highest accepted record in its promises: unchanged, or as a takeover on top of it.  Its own
 * vote goes through the acceptor like any other. */
#include "mesh/core/consensus/proposer.h"

#include "mesh/core/consensus/acceptor.h"
#include "mesh/core/consensus/lease_grants.h"
#include "mesh/core/state/members.h"
#include "mesh/core/state/notice.h"
#include "mesh/core/consensus/seal_choice.h"
#include "mesh/core/consensus/sealing.h"
#include "mesh/core/state/send.h"
#include "mesh/core/state/statement.h"
#include "mesh/core/state/vote_file.h"

#include <string.h>

/* ---- starting and stopping --------------------------------------------------------------------------------------- */

void proposer_stop(struct core *c, bool backoff)
{
    c->proposer.phase = PROPOSER_IDLE;
    if (!backoff)
        return;
    uint32_t jitter = (uint32_t)(c->entropy >> 17) % (2 * c->set.stagger_ms + 1);
    c->proposer.backoff = instant_add(c->now, span_ms(c->set.stagger_ms + jitter));
}

void proposer_decided(struct core *c, const struct record *before)
{
    struct proposer *p = &c->proposer;
    const struct record *r = decided(c);
    struct ballot ballot = decided_ballot(c);
    bool outdated = p->phase == PROPOSER_PREPARE && !p->takeover; /* a change of another record */
    if (r->term == before->term && !is_primary(c) &&
        ballot.member == r->primary) /* alive: it is heard in a moment, or not */
        p->backoff = instant_max(p->backoff, instant_add(c->now, span_us(3 * span_to_us(beat_interval(c)))));
    if (outdated || (p->phase != PROPOSER_IDLE && ballot_cmp(p->ballot, ballot) <= 0))
        proposer_stop(c, false);
}

static void epochs_learn(struct core *c, const struct record *r)
{
    for (int i = 0; i < r->voters.n; i++) {
        int m = member_index(c, r->voters.v[i].id);
        if (m >= 0 && c->proposer.epochs[m] < r->voters.v[i].epoch)
            c->proposer.epochs[m] = r->voters.v[i].epoch;
    }
}

static void begin(struct core *c, bool takeover)
{
    struct proposer *p = &c->proposer;
    instant backoff = p->backoff;
    uint32_t epochs[MEMBERS_MAX];
    epochs_learn(c, &p->highest.record);
    epochs_learn(c, &c->disk.accepted.record);
    epochs_learn(c, decided(c));
    memcpy(epochs, p->epochs, sizeof epochs);
    memset(p, 0, sizeof *p);
    memcpy(p->epochs, epochs, sizeof epochs);
    p->backoff = backoff;
    p->phase = PROPOSER_PREPARE;
    p->takeover = takeover;
    p->started = c->now;
    c->disk.round++;
    p->ballot = (struct ballot){.round = c->disk.round, .nonce = c->nonce, .member = c->self};
    state_store(c); /* the round is durable before use */
}

/* An accepted record was found that is above what is decided by now: a decision learnt since its promise came counts too,
 * or a record long passed over would be built on. */
static bool found_above(const struct core *c)
{
    return c->proposer.found && ballot_cmp(c->proposer.highest.ballot, decided_ballot(c)) > 0;
}

/* The record that the proposal will rest on, as far as is known by now. */
static const struct record *base_record(const struct core *c)
{
    return found_above(c) ? &c->proposer.highest.record : decided(c);
}

static bool promised_by(const struct proposer *p, member_id id)
{
    for (int i = 0; i < p->n_promises; i++)
        if (p->promises[i].who == id)
            return true;
    return false;
}

static uint64_t known_counter(const struct core *c, member_id id)
{
    int i = member_index(c, id);
    return i < 0 || i == c->self_index ? 0 : c->peers[i].counter;
}

/* Those whose word counts on `r`, the record proposed or the one that the proposal will rest on: its voters, and those of
 * what is decided here. */
static int voters_asked(const struct core *c, const struct record *r, member_id ids[static 2 * VOTERS_MAX])
{
    int n = 0;
    const struct voters *now = &decided(c)->voters;
    for (int i = 0; i < r->voters.n; i++)
        ids[n++] = r->voters.v[i].id;
    for (int i = 0; i < now->n; i++)
        if (!record_voter(r, now->v[i].id))
            ids[n++] = now->v[i].id;
    return n;
}

static void take_own_nack(struct core *c, struct ballot ballot, enum nack_reason reason)
{
    struct nack n = nack_make(c, ballot, reason);
    on_nack(c, &n, c->self);
}

/* Our own vote: asked as any other is, and answered without a frame. */
static void promise_myself(struct core *c, const struct prepare *m)
{
    struct promised answer;
    enum nack_reason refused = promise_give(c, m, c->self, &answer);
    if (refused)
        take_own_nack(c, m->ballot, refused);
    else
        on_promise(c, &answer);
}

static void send_prepare(struct core *c)
{
    member_id asked[2 * VOTERS_MAX];
    int n = voters_asked(c, base_record(c), asked);
    struct ballot ballot = c->proposer.ballot;
    for (int i = 0; i < n; i++) {
        member_id to = asked[i];
        if (promised_by(&c->proposer, to))
            continue;
        struct prepare m = {.ballot = ballot,
                            .takeover = c->proposer.takeover,
                            .known_counter = known_counter(c, to),
                            .has_command = c->proposer.has_command,
                            .command = c->proposer.command};
        if (to == c->self)
            promise_myself(c, &m);
        else
            send_to(c, FRAME_PREPARE, to, wire_put_prepare(body_find_room(c), &m));
        if (ballot_cmp(c->proposer.ballot, ballot) != 0 || c->proposer.phase != PROPOSER_PREPARE)
            return;
    }
}

static void seal_myself(struct core *c, const struct seal *m)
{
    enum nack_reason refused;
    if (sealing_begin(c, m, c->self, &refused) == REJECT_NONE && refused)
        take_own_nack(c, m->ballot, refused);
}

/* Until every replay is done, a seal may still be replaced by a better one, and that message can be lost. */
static bool seals_may_change(const struct core *c)
{
    for (int i = 0; i < c->proposer.n_seals; i++)
        if (seal_is_unfinished(c, &c->proposer.seals[i]))
            return true;
    return false;
}

static void send_seal(struct core *c)
{
    bool again = seals_may_change(c);
    struct seal m = {.ballot = c->proposer.ballot, .term = decided(c)->term};
    for (int i = 0; i < decided(c)->n_databases; i++) {
        member_id to = decided(c)->databases[i];
        if ((seal_find(&c->proposer, to) && !again) || seal_is_spared(c, base_record(c), to))
            continue;
        if (to == c->self)
            seal_myself(c, &m);
        else
            send_to(c, FRAME_SEAL, to, wire_put_seal(body_find_room(c), &m));
    }

    member_id witness = record_find_witness(base_record(c));
    if (witness != MEMBER_NONE && !seal_find(&c->proposer, witness))
        send_to(c, FRAME_SEAL, witness, wire_put_seal(body_find_room(c), &m));
}

static void send_accept(struct core *c)
{
    const struct proposal p = c->proposer.proposal;
    member_id asked[2 * VOTERS_MAX];
    int n = voters_asked(c, &p.record, asked);
    for (int i = 0; i < n; i++) {
        member_id to = asked[i];
        struct accept m = {.proposal = p, .known_counter = known_counter(c, to)};
        enum nack_reason refused = to == c->self ? proposal_accept(c, &m, c->self) : 0;
        if (refused)
            take_own_nack(c, p.ballot, refused);
        if (to != c->self)
            send_to(c, FRAME_ACCEPT, to, wire_put_accept(body_find_room(c), &m));
        if (c->proposer.phase != PROPOSER_ACCEPT || ballot_cmp(c->proposer.ballot, p.ballot) != 0)
            return;
        if (ballot_cmp(decided_ballot(c), p.ballot) >= 0)
            return; /* our own vote was the last that it needed */
    }
}

static void send_phase(struct core *c)
{
    c->proposer.sent = c->now;
    if (c->proposer.phase == PROPOSER_ACCEPT) {
        send_accept(c);
        return;
    }
    if (c->proposer.takeover)
        send_seal(c);
    if (c->proposer.phase == PROPOSER_PREPARE)
        send_prepare(c);
}

bool propose_change(struct core *c, const struct record *want)
{
    if (c->proposer.phase != PROPOSER_IDLE || !instant_due_any(c->now, c->proposer.backoff))
        return false;
    begin(c, false);
    c->proposer.want = *want;
    send_phase(c);
    return true;
}

void propose_takeover(struct core *c, const struct command *command)
{
    begin(c, true);
    if (command) {
        c->proposer.has_command = true;
        c->proposer.command = *command;
    }
    event_emit(c, EV_TAKEOVER, .term = decided(c)->term, .primary = member_name(c, decided(c)->primary),
               .verdict = verdict_name(c->judged.verdict));
    send_phase(c);
}

/* ---- answers ----------------------------------------------------------------------------------------------------- */

enum reject on_promise(struct core *c, const struct promised *m)
{
    struct proposer *p = &c->proposer;
    if (p->phase != PROPOSER_PREPARE || ballot_cmp(m->promise.ballot, p->ballot) != 0)
        return REJECT_STALE;
    if (promised_by(p, m->promise.who) || p->n_promises == 2 * VOTERS_MAX)
        return REJECT_STALE;
    if (m->promise.who != c->self && !promise_holds(c, &m->promise, true))
        return REJECT_STATEMENT;
    if (ballot_cmp(m->promise.accepted, m->accepted.ballot) != 0)
        return REJECT_STATEMENT;
    p->promises[p->n_promises++] = m->promise;
    bool above = ballot_cmp(m->accepted.ballot, decided_ballot(c)) > 0 &&
                 (!p->found || ballot_cmp(m->accepted.ballot, p->highest.ballot) > 0);
    if (above && !MUTANT(IGNORE_ACCEPTED)) {
        p->found = true;
        p->highest = m->accepted;
    }
    return REJECT_NONE;
}

enum reject on_nack(struct core *c, const struct nack *n, member_id origin)
{
    struct proposer *p = &c->proposer;
    round_see(c, n->promised);
    if (p->phase == PROPOSER_IDLE || ballot_cmp(n->ballot, p->ballot) != 0)
        return REJECT_STALE;
    if (n->reason == NACK_BALLOT) {
        proposer_stop(c, true);
        return REJECT_NONE;
    }
    if (p->takeover && instant_elapsed_most(c->now, p->started).ns < beat_interval(c).ns)
        event_emit(c, EV_TAKEOVER_REFUSED, .member = member_name(c, origin), .reason = nack_clause(n->reason),
                   .verdict = verdict_name(n->verdict));
    return REJECT_NONE;
}

/* Each seal of a ballot is a true bound.  A later one has more WAL, or less of it to replay. */
static bool seal_replaces(const struct sealed_statement *s, const struct sealed_statement *held)
{
    int order = sealed_cmp(&s->sealed, &held->sealed);
    return s->sealed.dir == held->sealed.dir && (order > 0 || (order == 0 && s->backlog_bytes < held->backlog_bytes));
}

enum reject on_sealed(struct core *c, const struct sealed_statement *s)
{
    struct proposer *p = &c->proposer;
    if (p->phase != PROPOSER_PREPARE || !p->takeover || ballot_cmp(s->ballot, p->ballot) != 0)
        return REJECT_STALE;
    int at = 0;
    while (at < p->n_seals && p->seals[at].sealed.id != s->sealed.id)
        at++;
    if (at == DATABASES_MAX || (at < p->n_seals && !seal_replaces(s, &p->seals[at])))
        return REJECT_STALE;
    if (s->sealed.id != c->self && !sealed_holds(c, s, true))
        return REJECT_STATEMENT;
    p->seals[at] = *s;
    p->n_seals += at == p->n_seals;
    return REJECT_NONE;
}

/* ---- from PREPARE to ACCEPT --------------------------------------------------------------------------------------- */

static bool quorum_of(const struct core *c, const struct voters *voters)
{
    uint32_t have = 0;
    for (int i = 0; i < voters->n; i++)
        if (promised_by(&c->proposer, voters->v[i].id))
            have |= 1u << i;
    return quorum_reached(voters, have);
}

/* Of the record that was found, and of the one that is decided: each change of voters that may have been decided between the
 * two is one step from either, and so shows. */
static bool quorum_promised(const struct core *c)
{
    return quorum_of(c, &base_record(c)->voters) && quorum_of(c, &decided(c)->voters);
}

/* Was a voter admitted, by a record that was not known when this was begun?  Then it may have lost its store since, and forgotten
 * that it promised.  A readmission is decided by a quorum without it, so any quorum of promises tells of it; and proposed only
 * after the loss, so one that was known before does not matter. */
static bool admitted_since(const struct core *c, const struct record *r)
{
    for (int i = 0; i < r->voters.n; i++) {
        int m = member_index(c, r->voters.v[i].id);
        if (m >= 0 && r->voters.v[i].epoch > c->proposer.epochs[m])
            return !MUTANT(FORMER_LIFE_COUNTS);
    }
    return false;
}

static void accept_begin(struct core *c)
{
    c->proposer.phase = PROPOSER_ACCEPT;
    c->proposer.proposal.ballot = c->proposer.ballot;
    c->proposer.started = c->now;
    send_phase(c);
}

/* A change by the primary: first finish what a quorum may already have accepted of ours.  Written down before sent. */
static void change_accept(struct core *c)
{
    struct proposer *p = &c->proposer;
    bool found = found_above(c);
    bool upgrade = found && upgrades(decided(c), &p->highest.record);
    if (found && ((p->highest.record.term != decided(c)->term && !upgrade) || p->highest.record.primary != c->self)) {
        proposer_stop(c, true); /* a takeover is under way: let it be decided */
        return;
    }
    memset(&p->proposal, 0, sizeof p->proposal);
    p->proposal.record = found ? p->highest.record : p->want;
    if (!MUTANT(FORGET_PROPOSAL)) {
        c->disk.has_own = true;
        c->disk.own = p->proposal;
        c->disk.own.ballot = p->ballot;
        hold_own(c);
        state_store(c);
    }
    accept_begin(c);
}

/* One more than the highest id in use anywhere, as far as anybody sees: two promotions from one point would otherwise
 * both make the same timeline. */
uint32_t timeline_next(const struct core *c, uint32_t from)
{
    uint32_t max = base_record(c)->timeline;
    if (MUTANT(TIMELINE_COLLIDES))
        return from + 1;
    if (decided(c)->timeline > max)
        max = decided(c)->timeline;
    if (c->sample.timeline_max > max)
        max = c->sample.timeline_max;
    for (int i = 0; i < c->n_members; i++)
        if (c->peers[i].heard && c->peers[i].beat.pg.timeline_max > max)
            max = c->peers[i].beat.pg.timeline_max;
    for (int i = 0; i < c->proposer.n_seals; i++) {
        if (c->proposer.seals[i].timeline_max > max)
            max = c->proposer.seals[i].timeline_max;
        if (c->proposer.seals[i].sealed.timeline > max)
            max = c->proposer.seals[i].sealed.timeline;
    }
    return max + 1;
}

static void shrink_sync(struct record *r, const struct sealed_statement *use, int n)
{
    uint8_t k = r->sync[0].k;
    memset(r->sync, 0, sizeof r->sync);
    r->joint = false;
    for (int i = 0; i < n; i++)
        sync_set_add(&r->sync[0], use[i].sealed.id, use[i].sealed.dir);
    r->sync[0].k = k < r->sync[0].n ? k : r->sync[0].n;
}

/* The takeover on top of the base record: only term, primary, timeline, switchover, history (and, by an operator,
 * paused) change; never the sync set. */
static void takeover_build(struct core *c, const struct sealed_statement *use, int n, int best)
{
    struct proposer *p = &c->proposer;
    struct record r = *base_record(c);
    struct justification *why = &p->proposal.why;
    memset(&p->proposal, 0, sizeof p->proposal);
    why->takeover = true;
    why->built = p->ballot;
    why->former = r.primary;
    why->former_dir = r.primary_dir;
    for (int i = 0; i < p->n_promises && why->n_promises < VOTERS_MAX; i++)
        if (record_voter(&r, p->promises[i].who) || record_voter(decided(c), p->promises[i].who))
            why->promises[why->n_promises++] = p->promises[i];
    why->n_seals = (uint8_t)n;
    memcpy(why->seals, use, (size_t)n * sizeof *use);
    why->has_command = p->has_command;
    why->command = p->command;
    bool repeats =
        record_unserved(&r) && use[best].sealed.id == r.primary && use[best].sealed.dir == r.primary_dir;
    if (!repeats) { /* a first start that is repeated finds its timeline in the directory */
        struct sealed fork = seal_find_fork(c, &use[best]);
        uint32_t timeline = timeline_next(c, fork.timeline);
        lineage_append(&r, fork.timeline,
                       (struct history_row){.timeline = timeline, .switch_lsn = fork.lsn, .term = r.term + 1});
    }
    r.version++;
    r.term++;
    r.primary = use[best].sealed.id;
    r.primary_dir = use[best].sealed.dir;
    r.switchover_from = r.switchover_to = MEMBER_NONE;
    r.switchover_deadline_ms = 0;
    if (p->has_command) {
        r.paused = false;
        memset(r.paused_why, 0, sizeof r.paused_why);
    }
    if (MUTANT(TAKEOVER_SHRINKS_SYNC))
        shrink_sync(&r, use, n);
    p->proposal.record = r;
}

/* An undecided takeover was found: its primary, if alive, gets it proposed unchanged, with the seals it came with. */
static bool takeover_repropose(struct core *c)
{
    struct proposer *p = &c->proposer;
    if (!found_above(c) || p->highest.record.term <= decided(c)->term || !p->highest.why.takeover)
        return false;
    int i = member_index(c, p->highest.record.primary);
    if (i < 0 || (i != c->self_index && !peer_fresh(c, i, span_ms(c->set.lease_ms))))
        return false;
    p->proposal = p->highest;
    return true;
}

/* We thought that no primary was ever ready, and find that a voter has accepted the first report of one. */
static bool first_report_found(const struct core *c)
{
    return found_above(c) && record_unserved(decided(c)) && !record_unserved(&c->proposer.highest.record) &&
           c->proposer.highest.record.term == decided(c)->term;
}

/* A voter has accepted that the primary goes on with other data: whatever is sealed here would be of before. */
static bool upgrade_found(const struct core *c)
{
    return found_above(c) && upgrades(decided(c), &c->proposer.highest.record);
}

/* Nobody takes over a paused cluster.  A pause that is still undecided is proposed again, unchanged, so that everybody
 * comes to know it: or databases would ask and stop for ever, and the operator would see no pause to resume from.  So is a
 * first report: the takeover that follows has to rest on it. */
static void change_found(struct core *c)
{
    if (!found_above(c)) {
        proposer_stop(c, true);
        return;
    }
    c->proposer.proposal = c->proposer.highest;
    accept_begin(c);
}

static void takeover_accept(struct core *c)
{
    struct proposer *p = &c->proposer;
    if ((base_record(c)->paused && !p->has_command) || first_report_found(c) || upgrade_found(c)) {
        change_found(c);
        return;
    }
    if (MUTANT(UNDECIDED_WEDGES) && found_above(c))
        return;
    if (takeover_repropose(c)) {
        accept_begin(c);
        return;
    }
    struct sealed_statement use[DATABASES_MAX];
    int best = 0, n = seals_choose(c, base_record(c), use, &best);
    if (n == 0) {
        p->enough = instant_never();
        seal_shortage_tell(c, base_record(c));
        return;
    }
    if (instant_is_never(p->enough))
        p->enough = c->now;
    if (!seals_are_complete(c))
        return;
    takeover_build(c, use, n, best);
    accept_begin(c);
}

/* A new attempt would only queue more writes behind the slow ones, so slow disks get more time. */
static int64_t allow_for_disks(struct core *c)
{
    enum { WRITES = 6, MOST_MS = 10000 };
    struct proposer *p = &c->proposer;
    for (int i = 0; i < c->n_members; i++) {
        uint32_t ms = i == c->self_index ? vote_file_measure_write(c) : c->peers[i].beat.disk_ms;
        if (ms > p->slowest_ms && member_is_present(c, i))
            p->slowest_ms = ms;
    }
    return WRITES * (int64_t)p->slowest_ms < MOST_MS ? WRITES * (int64_t)p->slowest_ms : MOST_MS;
}

void proposer_drive(struct core *c)
{
    struct proposer *p = &c->proposer;
    if (p->phase == PROPOSER_IDLE)
        return;
    int64_t limit = p->phase == PROPOSER_ACCEPT || !p->takeover ? 4 * (int64_t)c->set.lease_ms : 10000;
    limit += allow_for_disks(c);
    bool turned =
        p->takeover && p->phase == PROPOSER_PREPARE && !verdict_promises(c->judged.verdict, decided(c)->durability);
    if (turned)
        event_emit(c, EV_TAKEOVER_ABANDONED, .primary = member_name(c, decided(c)->primary),
                   .verdict = verdict_name(c->judged.verdict));
    if (turned || instant_elapsed_most(c->now, p->started).ns > span_ms(limit).ns) {
        proposer_stop(c, true);
        return;
    }
    if (p->phase == PROPOSER_PREPARE && quorum_promised(c)) {
        if (admitted_since(c, base_record(c)) || admitted_since(c, decided(c)))
            proposer_stop(c, true); /* asked again, and now it is known */
        else if (p->takeover)
            takeover_accept(c);
        else
            change_accept(c);
    }
    bool has_left = !vote_file_is_pending(c); /* Otherwise the last frames may still wait for our own disk. */
    if (p->phase != PROPOSER_IDLE && has_left && instant_elapsed_most(c->now, p->sent).ns >= beat_interval(c).ns)
        send_phase(c);
}
