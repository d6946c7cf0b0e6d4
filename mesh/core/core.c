/* core.c: the door of the machine: start, step, deadline, check; dispatch of packets; the list of effects. */
#include "mesh/core/core.h"
#include "mesh/core/consensus/caveats.h"
#include "mesh/core/state/commit_hold.h"
#include "mesh/core/state/core_state.h"
#include "mesh/core/consensus/acceptor.h"
#include "mesh/core/consensus/voter_history.h"
#include "mesh/core/primary/goals.h"
#include "mesh/core/consensus/heartbeat.h"
#include "mesh/core/consensus/lease_grants.h"
#include "mesh/core/consensus/data_loss.h"
#include "mesh/core/state/members.h"
#include "mesh/core/state/notice.h"
#include "mesh/core/commands/departure.h"
#include "mesh/core/commands/operate.h"
#include "mesh/core/state/pace.h"
#include "mesh/core/state/reachability.h"
#include "mesh/core/commands/pending.h"
#include "mesh/core/primary/primary.h"
#include "mesh/core/primary/risks.h"
#include "mesh/core/consensus/proposer.h"
#include "mesh/core/consensus/reform.h"
#include "mesh/core/consensus/roster.h"
#include "mesh/core/state/route.h"
#include "mesh/core/consensus/sealing.h"
#include "mesh/core/state/send.h"
#include "mesh/core/state/statement.h"
#include "mesh/core/primary/syncset.h"
#include "mesh/core/consensus/takeover.h"
#include "mesh/core/trouble/trouble_news.h"
#include "mesh/core/state/version.h"
#include "mesh/core/state/vote_file.h"
#include "mesh/core/commands/first_start.h"
#include "mesh/core/commands/schedule_run.h"
#include "mesh/core/consensus/log_keeping.h"
#include "mesh/core/primary/standing_in.h"

#include <assert.h>
#include <string.h>

size_t core_size(void)
{
    return sizeof(struct core);
}

/* ---- a decision ------------------------------------------------------------------------------------------------ */

/* The certificate goes into the journal; the one whose ballot it was tells everybody. */
static void announce_decision(struct core *c, const struct record *before)
{
    const struct certificate *cert = &c->disk.decided;
    const struct record *r = decided(c);
    struct effect *e = effect_add(c, EFFECT_DECIDED);
    uint8_t *body = body_find_room(c);
    e->bytes = body;
    e->len = wire_put_decided(body, cert);
    e->term = r->term;
    c->out->used += FRAME_MAX;
    if (r->term != before->term && !ballot_reforms(decided_ballot(c)))
        event_emit(c, EV_DECIDED, .term = r->term, .primary = member_name(c, r->primary),
                   .timeline = r->timeline);
    if (r->term == before->term + 1) {
        notice_decided(c, before);
        commit_hold_note_failover(c, before);
    }
    if (r->term != before->term)
        caveats_note_failover(c, before);
}

/* What a decision means for everybody but the voter, in the order in which one rests on the other; on disk before it is told. */
static void tell_decision(struct core *c)
{
    struct decision *d = &c->decision;
    const struct record *before = &d->before;
    struct ballot ballot = decided_ballot(c);
    if (!d->fresh)
        return;
    d->fresh = false;
    if (decided(c)->term != before->term) {
        hold_reset(c, is_primary(c));
        memset(&c->upkeep, 0, sizeof c->upkeep);
        standing_in_begin_term(c, before);
    } else if (is_primary(c)) {
        hold_voters(c, &before->voters, &d->own);
        if (!record_databases_equal(before, decided(c)))
            syncset_databases(c);
        if (ballot.member == c->self && ballot.nonce == c->nonce)
            c->hold.confirmed = true; /* read through a quorum in this start */
    }
    proposer_decided(c, before);
    if (ballot_reforms(ballot))
        reform_adopted(c, before);
    state_store(c);
    announce_decision(c, before);
    operate_decided(c);
    c->speech.beat_now = true;
    if (ballot.member == c->self)
        send_all(c, FRAME_DECIDED, mask_core(c), wire_put_decided(body_find_room(c), &c->disk.decided));
}

/* ---- start ----------------------------------------------------------------------------------------------------- */

static bool setup_right(const struct core_setup *s, int *self, const char **why)
{
    *self = -1;
    *why = "too many members";
    if (s->n_members > MEMBERS_MAX)
        return false;
    for (int i = 0; i < s->n_members; i++) {
        *why = "a member has no ID";
        if (s->members[i].id == MEMBER_NONE)
            return false;
        *why = "two members have the same ID";
        for (int k = 0; k < i; k++)
            if (s->members[k].id == s->members[i].id)
                return false;
        if (s->members[i].id == s->self)
            *self = i;
    }
    *why = "this member is not in the cluster's member list";
    if (*self < 0 || role_is_person(s->members[*self].role))
        return false;
    *why = "\"lease\" is too short to leave time for fencing and clock error";
    if (s->settings.lease_ms < 2 * s->settings.fence_ms || s->settings.lease_ms < 24)
        return false;
    return record_valid(&s->first, why);
}

/* A member whose store is lost knows the first record and nothing else; it says so, and does not vote. */
static void start_without_store(struct core *c, const struct record *first, bool may_be_new)
{
    memset(&c->disk, 0, sizeof c->disk);
    c->disk.lost = true;
    c->disk.decided.proposal.record = *first;
    c->disk.lease_ms_max = first->lease_ms_max;
    c->disk.epoch = EPOCH_UNKNOWN;
    if (may_be_new)
        event_emit(c, EV_STORE_AWAITED);
    else
        event_emit(c, EV_STORE_LOST, .reason = "the vote file is missing or damaged");
}

bool core_start(struct core *c, const struct core_setup *s, struct effects *out, const char **why)
{
    int self;
    if (!setup_right(s, &self, why))
        return false;
    memset(c, 0, sizeof *c);
    out->n = 0;
    out->used = 0;
    c->out = out;
    c->cluster = s->cluster;
    c->self = s->self;
    c->self_index = self;
    c->role = s->members[self].role;
    c->secret = s->secret;
    c->n_members = s->n_members;
    memcpy(c->members, s->members, sizeof c->members);
    c->roster.n_operators = s->roster.n_operators; /* so that they are not announced as new */
    memcpy(c->roster.operators, s->roster.operators, sizeof c->roster.operators);
    c->set = s->settings;
    if (c->set.delay_ms) {
        c->set.candidate &= MUTANT(DELAYED_PROMOTED);
        c->set.confirms = false;
    }
    c->nonce = s->nonce;
    c->now = c->started = c->stepped = c->judged.watch = c->judged.voters_changed = s->now;
    c->speech.beat_at = c->speech.beat_all_at = instant_sub(s->now, beat_interval(c));
    if (!s->stored)
        start_without_store(c, &s->first, s->may_be_new);
    else if (!wire_get_durable(&c->disk, s->stored, s->stored_len)) {
        *why = "the vote file was written by an incompatible version of pgmesh and is left unchanged";
        return false;
    }
    if (memcmp(c->disk.decided.proposal.record.nonce, s->first.nonce, sizeof s->first.nonce) != 0) {
        *why = "the vote file belongs to another cluster";
        return false;
    }
    if (!c->disk.has_accepted || ballot_cmp(c->disk.accepted.ballot, decided_ballot(c)) < 0) {
        c->disk.accepted = c->disk.decided.proposal;
        c->disk.has_accepted = true;
    }
    c->vouching.may_be_new = s->stored ? c->disk.lost && !generation_has_voted(c->disk.counter) : s->may_be_new;
    c->votes_from = instant_add(s->now, span_ms(c->disk.lease_ms_max));
    members_recall(c);
    risks_restore(c, &s->risks);
    roster_set(c, &s->roster);
    tell_decision(c); /* the root may have re-formed the voters */
    c->sample.phase = PG_NONE;
    c->sample.upstream_age_ms = c->sample.sql_age_ms = EVIDENCE_NEVER;
    steps_keep(c);
    state_store(c);
    c->vouching.start_counter = c->disk.counter;
    c->vote_file.stores_later = s->stores_later;
    hold_reset(c, false);
    event_emit(c, EV_START, .term = decided(c)->term, .primary = member_name(c, decided(c)->primary));
    core_check(c);
    return true;
}

/* ---- one step -------------------------------------------------------------------------------------------------- */

/* Passes a frame on to its addressee: once, and only what came from its origin. */
static enum reject pass_on_to_addressee(struct core *c, const struct frame *f, const struct event *e)
{
    int i = member_index(c, f->addressee);
    const struct member *origin = member_of(c, f->origin);
    if (i < 0 || !origin || e->from != f->origin || e->len > FRAME_MAX)
        return REJECT_ADDRESSEE;
    if (!frame_holds(origin, e->bytes, e->len))
        return REJECT_SIGNATURE;
    frame_pass_on(c, e->bytes, e->len, 1u << i);
    return REJECT_NONE;
}

#define READ(name, type) \
    type x; \
    if (!wire_get_##name(&x, f->body, f->body_len)) \
        return REJECT_BODY;

static enum reject dispatch(struct core *c, const struct frame *f, const struct event *e)
{
    bool database = member_of(c, f->origin)->role == ROLE_DATABASE;
    switch (f->kind) {
    case FRAME_HEARTBEAT: return heartbeat_hear(c, f, e->bytes, e->len, e->from);
    case FRAME_PREPARE: {
        READ(prepare, struct prepare) return database ? on_prepare(c, &x, f->origin) : REJECT_ROLE;
    }
    case FRAME_PROMISE: {
        READ(promised, struct promised)
        return x.promise.who == f->origin ? on_promise(c, &x) : REJECT_STATEMENT;
    }
    case FRAME_NACK: {
        READ(nack, struct nack) return on_nack(c, &x, f->origin);
    }
    case FRAME_SEAL: {
        READ(seal, struct seal) return database ? on_seal(c, &x, f->origin) : REJECT_ROLE;
    }
    case FRAME_SEALED: {
        READ(sealed, struct sealed_statement)
        bool is_log = member_of(c, f->origin)->role == ROLE_WITNESS && dir_is_log(x.sealed.dir);
        return database || is_log ? on_sealed(c, &x) : REJECT_ROLE;
    }
    case FRAME_ACCEPT: {
        READ(accept, struct accept) return database ? on_accept(c, &x, f->origin) : REJECT_ROLE;
    }
    case FRAME_ACCEPTED: {
        READ(accepted, struct accepted) return on_accepted(c, &x);
    }
    case FRAME_DECIDED: {
        READ(decided, struct certificate) return on_decided(c, &x);
    }
    case FRAME_RELEASE: {
        READ(release, struct release) return on_release(c, &x);
    }
    case FRAME_COMMAND: {
        READ(command, struct command) return on_command(c, &x, e->bytes, e->len, e->from);
    }
    case FRAME_ANSWER: {
        READ(answer, struct answer) return on_answer(c, &x);
    }
    case FRAME_ROSTER: return on_roster(c, f);
    case FRAME_PENDING: {
        READ(command, struct command) return on_pending(c, &x);
    }
    case FRAME_KIND_END: break;
    }
    return REJECT_KIND;
}

/* Envelope, addressee, signature, incarnation, in this order; only then the body. */
static enum reject packet(struct core *c, const struct event *e)
{
    struct frame f;
    enum reject r = frame_open(&f, e->bytes, e->len, &c->cluster);
    if (r != REJECT_NONE)
        return r;
    const struct member *origin = member_of(c, f.origin);
    if (!origin)
        return REJECT_ORIGIN;
    if (origin->revoked)
        return REJECT_REVOKED;
    if (f.addressee != MEMBER_NONE && f.addressee != c->self)
        return pass_on_to_addressee(c, &f, e);
    if (role_is_person(origin->role) != (f.kind == FRAME_COMMAND))
        return REJECT_ROLE;
    bool vouched = e->from == f.origin && f.kind == FRAME_HEARTBEAT; /* by the link's own authentication */
    if (!vouched && heartbeat_is_known(c, &f))
        return REJECT_REPLAY;
    if (!vouched && !frame_holds(origin, e->bytes, e->len))
        return REJECT_SIGNATURE;
    if (!role_is_person(origin->role)) {
        r = members_incarnation(c, &f);
        if (r != REJECT_NONE)
            return r;
    }
    return dispatch(c, &f, e);
}

/* What follows from the new state, in the order in which one rests on the other. */
static void react(struct core *c)
{
    version_drive(c);
    commit_hold_observe(c);
    verdict_update(c);
    data_loss_hear(c);
    reachability_observe(c);
    primary_drive(c);
    trouble_news_drive(c);
    log_keeping_drive(c);
    struct sealed_statement own;
    if (sealing_drive(c, &own))
        on_sealed(c, &own); /* we had asked ourselves */
    takeover_consider(c);
    proposer_drive(c);
    tell_decision(c); /* our own vote may have been the last */
    standing_in_drive(c);
    syncset_drive(c);
    operate_drive(c);
    first_start_admit_witness(c);
    schedule_run(c);
    departure_drive(c);
    goals_drive(c);
    route_drive(c);
    roster_drive(c);
    members_keep(c);
    risks_store(c);
    uint32_t to;
    if (pace_take(c, &to))
        heartbeat_send(c, to);
}

static void take_packet(struct core *c, const struct event *e)
{
    int losses = c->vouching.losses;
    enum reject why = packet(c, e);
    c->rejected[why]++;
    if (c->vouching.losses !=
        losses) /* our store is lost, or older than others know it: what we were proposing is of before */
        proposer_stop(c, true);
}

/* Everybody is told of a finding at once.  The primary may answer it with a change that we cannot store, and then we stop. */
static void take_disk_report(struct core *c, const struct disk_report *report)
{
    c->speech.beat_now |= report->findings != c->disks.findings;
    c->disks = *report;
}

void core_step(struct core *c, const struct event *e, struct effects *out)
{
    out->n = 0;
    out->used = 0;
    c->out = out;
    core_check(c);
    if (instant_elapsed_most(e->now, c->stepped).ns > span_ms(c->set.lease_ms).ns)
        c->tilt = instant_add(e->now, span_ms(c->set.lease_ms));
    trouble_news_note_step(c, e->now);
    c->now = c->stepped = e->now;
    c->wall_s = e->wall_s;
    c->entropy = e->entropy;
    switch (e->kind) {
    case EVENT_TICK: break;
    case EVENT_PACKET: take_packet(c, e); break;
    case EVENT_SAMPLE: on_sample(c, e->sample); break;
    case EVENT_ROSTER: roster_set(c, e->roster); break;
    case EVENT_BACKUPS: memcpy(c->backups, e->backups, sizeof c->backups); break;
    case EVENT_HOSTS: heartbeat_take_hosts(c, e->hosts); break;
    case EVENT_ADDRESSES: heartbeat_take_addresses(c, e->addresses); break;
    case EVENT_DEPARTURE: departure_begin(c); break;
    case EVENT_RELOAD_REFUSED: c->reload_refused = true; break;
    case EVENT_STORED: on_stored(c, e->stored); break;
    case EVENT_DISKS: take_disk_report(c, e->disks); break;
    case EVENT_LOG: log_keeping_take_report(c, e->log); break;
    case EVENT_FAREWELL: c->has_said_farewell = c->speech.beat_now = true; break;
    case EVENT_STEP: on_step(c, &e->search, e->bytes, e->len); break;
    }
    tell_decision(c);
    react(c);
    core_check(c);
}

instant core_deadline(const struct core *c)
{
    instant at = pace_due(c);
    if (grant_runs(&c->grant, c->now))
        at = instant_sooner(at, c->grant.until);
    if (lease_held(c))
        at = instant_sooner(at, c->hold.until);
    return instant_sooner(at, takeover_deadline(c));
}

void core_check(const struct core *c)
{
    const struct durable *d = &c->disk;
    assert(c->self_index >= 0 && c->members[c->self_index].id == c->self);
    assert(d->has_accepted && ballot_cmp(d->accepted.ballot, decided_ballot(c)) >= 0);
    assert(ballot_cmp(d->promised, d->promised_takeover) >= 0);
    assert(d->lease_ms_max >= decided(c)->lease_ms_max);
    assert(!c->grant.given || c->grant.length_ms <= d->lease_ms_max);
    assert(c->proposer.phase == PROPOSER_IDLE || c->proposer.ballot.member == c->self);
    assert(c->proposer.phase == PROPOSER_IDLE || c->proposer.ballot.round <= d->round);
    assert(!lease_held(c) || (is_primary(c) && c->hold.confirmed && d->released_term < decided(c)->term));
    assert(c->proposer.n_promises <= 2 * VOTERS_MAX && c->proposer.n_seals <= DATABASES_MAX);
}
