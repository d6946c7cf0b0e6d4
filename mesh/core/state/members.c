/* members.c: who is heard, in which incarnation, and what that says of our own store; who could be promoted.
 *
 * A member's counter is the generation of its store: it rises with every STORE, and every start stores first.  So a
 * frame from another start with a counter at or below one already heard is an echo, a twin, or a store rolled back. */
#include "mesh/core/state/members.h"
#include "mesh/core/state/reachability.h"
#include "mesh/core/state/vote_file.h"
#include "policy/scrub.h"
#include "policy/warm.h"

#include <stdio.h>
#include <string.h>

enum { KEEP_MS = 100 };
enum { TWIN_LOSSES = 5 }; /* a store is rolled back once; two processes overtake each other again and again */

/* ---- incarnations ---------------------------------------------------------------------------------------------- */

/* Our own store is gone, older than what others heard of it, or in use by a twin: stop voting, and speak from a
 * generation above the one they know, or nobody would listen. */
void lost_store(struct core *c, uint64_t at_least, const char *why)
{
    if (!c->disk.lost) {
        event_emit(c, EV_STORE_LOST, .reason = why);
        c->disk.lost = true;
        if (c->role == ROLE_DATABASE)
            c->disk.dir = 0;
    } else if (c->vouching.may_be_new && generation_has_voted(at_least)) {
        event_emit(c, EV_STORE_LOST, .reason = "the vote file that other members have seen is missing");
    }
    c->vouching.may_be_new &= !generation_has_voted(at_least);
    c->disk.epoch = EPOCH_UNKNOWN; /* even if it was lost before: it may have been admitted since */
    if (++c->vouching.losses == TWIN_LOSSES) {
        c->vouching.twin = true;
        snprintf(effect_add(c, EFFECT_FATAL)->text, TEXT_SIZE,
                 "another process is running as this member");
    }
    if (c->disk.counter <= at_least)
        c->disk.counter = at_least + 1;
    state_store(c);
    c->vouching.start_counter = c->disk.counter;
}

/* What a peer's `heard` says about us (docs/protocol.md, "Restart"). */
void members_heard_of_self(struct core *c, const struct heard *h)
{
    if (h->nonce == (uint32_t)c->nonce || h->counter < c->vouching.start_counter || MUTANT(NO_INCARNATION_CHECK))
        return;
    lost_store(c, h->counter, "this member's vote file is older than the version that other members have "
                              "seen");
}

/* A voter's store was heard to have moved on: kept on our disk too, soon, so that a restart of everybody does not help
 * a store that is rolled back meanwhile.  No generation of our own: or two members would keep each other writing. */
void members_keep(struct core *c)
{
    bool news = false;
    for (int i = 0; i < c->n_members; i++) {
        uint64_t kept = 0;
        if (!record_voter(decided(c), c->members[i].id) || i == c->self_index)
            continue;
        for (int k = 0; k < c->disk.n_known; k++)
            if (c->disk.known[k].who == c->members[i].id)
                kept = c->disk.known[k].counter;
        news |= c->peers[i].counter > kept;
    }

    /* Every write includes the generations.  Votes come in bursts, and the next one must not wait behind this write. */
    if (!news || vote_file_is_pending(c) || count_ms_since(c, c->vote_file.since) < KEEP_MS)
        return;
    vote_file_rewrite(c);
}

bool members_form_quorum(const struct core *c, bool (*counts)(const struct core *c, int index))
{
    const struct voters *voters = &decided(c)->voters;
    uint32_t have = 0;
    for (int v = 0; v < voters->n; v++) {
        int i = member_index(c, voters->v[v].id);
        if (i >= 0 && counts(c, i))
            have |= 1u << v;
    }
    return quorum_reached(voters, have);
}

static bool can_vouch(const struct core *c, int i)
{
    return i == c->self_index || (c->peers[i].heard && !c->peers[i].beat.lost);
}

/* A store that was rolled back looks like any other to its owner; the others know better.  So nobody votes in a new
 * start before a quorum, itself included, was heard to know nothing newer of it. */
void members_vouch(struct core *c)
{
    if (c->vouching.done)
        return;
    c->vouching.done = members_form_quorum(c, can_vouch);
    if (!c->vouching.done)
        return;
    c->speech.beat_now = true;

    /* Until its first step, a new file or one of an earlier release could be overtaken by a copy of itself. */
    if (!c->disk.lost && !generation_has_voted(c->disk.counter))
        state_store(c);
}

void members_recall(struct core *c)
{
    for (int k = 0; k < c->disk.n_known; k++) {
        int i = member_index(c, c->disk.known[k].who);
        if (i < 0 || i == c->self_index)
            continue;
        c->peers[i].counter = c->disk.known[k].counter;
        c->peers[i].nonce = c->disk.known[k].nonce;
    }
    members_vouch(c); /* a single voter asks nobody */
}

enum reject members_incarnation(struct core *c, const struct frame *f)
{
    if (f->origin == c->self) {
        struct heard h = {.who = c->self, .counter = f->counter, .nonce = (uint32_t)f->nonce};
        if (f->nonce != c->nonce)
            members_heard_of_self(c, &h);
        return f->nonce == c->nonce ? REJECT_REPLAY : REJECT_TWIN;
    }
    struct peer *p = &c->peers[member_index(c, f->origin)];
    if (p->counter == 0 || f->nonce == p->nonce) {
        p->nonce = f->nonce;
        if (f->counter > p->counter)
            p->counter = f->counter;
        return REJECT_NONE;
    }
    if (!MUTANT(NO_INCARNATION_CHECK)) {
        if (f->counter < p->counter)
            return REJECT_INCARNATION;
        if (f->counter == p->counter)
            return REJECT_TWIN;
    }
    p->nonce = f->nonce;
    p->counter = f->counter;
    p->seq = 0;
    return REJECT_NONE;
}

const struct heard *heard_find(const struct heartbeat *h, member_id who)
{
    for (int i = 0; i < h->n_heard; i++)
        if (h->heard[i].who == who)
            return &h->heard[i];
    return NULL;
}

/* Tells whether another voter, heard since our loss and answering us, has decided our record and accepted nothing above it.
 * That takes a quorum, because one member's record may be older than an admission that we have since been given, and forgotten. */
static bool confirms_record(const struct core *c, int i)
{
    const struct heartbeat *h = &c->peers[i].beat;
    const struct heard *us = heard_find(h, c->self);
    bool level =
        ballot_cmp(h->decided, decided_ballot(c)) == 0 && ballot_cmp(h->accepted, decided_ballot(c)) == 0;
    /* A loss that is noticed while we run keeps the nonce, but raises the counter. */
    bool since_loss = us && us->nonce == (uint32_t)c->nonce && us->counter >= c->vouching.start_counter;
    return i != c->self_index && c->peers[i].heard && h->votes && level && since_loss;
}

void members_find_epoch(struct core *c)
{
    const struct voter *v = record_voter(decided(c), c->self);
    if (!c->disk.lost || c->disk.epoch != EPOCH_UNKNOWN || !v || !members_form_quorum(c, confirms_record))
        return;
    c->disk.epoch = v->epoch;
    state_store(c);
}

static bool store_is_renewable(const struct core *c)
{
    const struct record *r = decided(c);
    bool started = decided_ballot(c).round != 0; /* Until then, only "pgmesh start" creates a store. */
    return c->disk.lost && !c->vouching.twin && started && !reform_awaited(c) && r->voters.n == 1 &&
           !record_voter(r, c->self) && (members_form_quorum(c, confirms_record) || MUTANT(RENEWED_ON_OLD_RECORD));
}

void members_renew_store(struct core *c)
{
    struct vouching *v = &c->vouching;
    const struct record *r = decided(c);
    if (!v->renewable)
        v->renewable_since = c->now;
    v->renewable = store_is_renewable(c);
    /* A single voter that a recovery has replaced believes in itself until it reaches the others, so it gets time to. */
    bool settled = instant_elapsed_least(c->now, v->renewable_since).ns >= span_ms(c->disk.lease_ms_max).ns;
    if (!v->renewable || (!settled && !MUTANT(RENEWED_ON_OLD_RECORD)))
        return;
    v->renewable = false;
    c->disk.lost = false;
    c->disk.epoch = 0;
    state_store(c);
    event_emit(c, EV_STORE_RENEWED, .member = member_name(c, r->voters.v[0].id));
}

/* ---- hearing --------------------------------------------------------------------------------------------------- */

bool peer_fresh(const struct core *c, int i, span within)
{
    const struct peer *p = &c->peers[i];
    return p->heard && !c->members[i].revoked && instant_elapsed_most(c->now, p->at).ns <= within.ns;
}

bool member_is_present(const struct core *c, int i)
{
    return i == c->self_index || (i >= 0 && peer_fresh(c, i, span_ms(c->set.lease_ms)));
}

bool members_have_standby(const struct core *c)
{
    for (int i = 0; i < c->n_members; i++)
        if (i != c->self_index && member_is_present(c, i) && c->peers[i].beat.pg.phase == PG_RECOVERY)
            return true;
    return false;
}

bool heard_directly(const struct heartbeat *h, member_id who)
{
    const struct heard *e = heard_find(h, who);
    return e && e->rtt_us != 0;
}

span heard_age(const struct heartbeat *h, member_id who)
{
    const struct heard *e = heard_find(h, who);
    return e && e->seq ? span_us(e->dwell_us) : span_ms(1000000);
}

uint64_t heard_seq(const struct heartbeat *h, member_id who, uint64_t nonce)
{
    const struct heard *e = heard_find(h, who);
    return e && e->nonce == (uint32_t)nonce ? e->seq : 0;
}

bool directory_is_listed(const struct core *c, const struct record *r)
{
    return record_lists(r, c->self, c->disk.dir);
}

bool is_forced_on_us(const struct core *c)
{
    return c->failover.armed && c->failover.command.target == c->self && c->failover.command.allow_data_loss;
}

/* A standby that differs from its primary is trusted only as far as the sync set vouches for it.  Under async nothing
 * does, and it may have the only copy of the last commits. */
bool wal_is_suspect(const struct core *c)
{
    const struct record *r = decided(c);
    bool differs = c->sample.diverged_term && c->sample.diverged_term == r->term &&
                   r->durability != DURABILITY_ASYNC && !directory_is_listed(c, r);
    return (c->sample.distrusted || differs) && !is_forced_on_us(c) && !MUTANT(FOREIGN_WAL_WINS);
}

/* Without a primary nobody can end a maintenance, so a person's order to fail over to this very member does. */
bool may_be_promoted(const struct core *c)
{
    bool ordered = c->failover.armed && c->failover.command.target == c->self;
    return c->set.candidate && c->set.priority > 0 && (ordered || !record_rests(decided(c), c->self)) &&
           !wal_is_suspect(c);
}

/* One that is restarted in turn leaves the sync set first: no commit waits for it. */
bool database_confirms(const struct core *c, int i)
{
    member_id id = i < 0 ? MEMBER_NONE : c->members[i].id;
    if (record_rests(decided(c), id) || (record_in_turn(decided(c), id) && !MUTANT(RESTART_IN_SET)))
        return false;
    return i == c->self_index ? c->set.confirms : !c->peers[i].beat.confirms_off;
}

bool database_takes_readers(const struct core *c, int i)
{
    if (record_rests(decided(c), c->members[i].id) || record_in_turn(decided(c), c->members[i].id))
        return false;
    return i == c->self_index ? c->set.readers : !c->peers[i].beat.readers_off;
}

uint32_t database_delay_ms(const struct core *c, int i)
{
    return i == c->self_index ? c->set.delay_ms : c->peers[i].beat.delay_ms;
}

/* Leaving the rule out on purpose. */
static void forget_those_off(const struct core *c, struct sync_set *set)
{
    struct sync_set all = *set;
    memset(set, 0, sizeof *set);
    for (int i = 0; i < all.n; i++)
        if (database_confirms(c, member_index(c, all.m[i].id)))
            sync_set_add(set, all.m[i].id, all.m[i].dir);
    set->k = all.k < set->n ? all.k : set->n;
}

bool seals_prove(const struct core *c, const struct record *base, const struct sealed *seals, size_t n)
{
    struct record r = *base;
    if (MUTANT(SETTING_COUNTS)) {
        forget_those_off(c, &r.sync[0]);
        forget_those_off(c, &r.sync[1]);
    }
    for (int i = r.sync[0].n; MUTANT(SEALS_BY_REGION) && n > 0 && i-- > 0;)
        if (member_is_remote(c, r.sync[0].m[i].id, seals[0].id))
            r.sync[0].m[i] = r.sync[0].m[--r.sync[0].n];
    return seals_suffice(&r, seals, n);
}

/* PostgreSQL shows a suspended or hung receiver as streaming for ever, because only the receiver changes its own status.
 * One that runs ends itself after 5 s without a message (wal_receiver_timeout). */
bool receiver_hangs(const struct pg_sample *s)
{
    enum { HANGS_MS = 7000 };
    return s->upstream != MEMBER_NONE && s->receiver_idle_ms > HANGS_MS;
}

struct pg_report member_report(const struct core *c, int i)
{
    const struct pg_sample *s = &c->sample;
    if (i != c->self_index)
        return c->peers[i].beat.pg;
    /* A member of version 0.2 does not know the newer findings, and would wait for this server to take over. */
    bool newer_bar = s->preflight & PREFLIGHT_BARS & ~(uint64_t)PREFLIGHT_BARS_RELEASED;
    uint64_t findings = s->preflight | s->disk_findings | c->disks.findings;
    if (s->distrusted && wal_is_suspect(c))
        findings |= PREFLIGHT_WAL_DISTRUSTED;
    if (s->diverged_term && s->diverged_term == decided(c)->term)
        findings |= PREFLIGHT_WAL_DIVERGED;
    if (s->phase == PG_RECOVERY && (c->was_unreachable || reachability_find_objector(c, i) >= 0) &&
        may_be_promoted(c) && !c->set.delay_ms)
        findings |= PREFLIGHT_UNREACHABLE;
    if (c->hold.ready && reachability_is_own_port_closed(c))
        findings |= PREFLIGHT_PORT_CLOSED;
    if (reachability_lacks_virtual_address(c) && (is_primary(c) || (may_be_promoted(c) && !c->set.delay_ms)))
        findings |= PREFLIGHT_NO_VIRTUAL_ADDRESS;
    if (reachability_is_log_cut_off(c) && c->set.candidate && c->set.priority > 0 && !c->set.delay_ms)
        findings |= PREFLIGHT_WITNESS_UNREACHABLE;
    member_id upstream = receiver_hangs(s) ? MEMBER_NONE : s->upstream;
    return (struct pg_report){.phase = s->phase,
                              .ready = c->hold.ready,
                              .streaming = s->phase == PG_RECOVERY && upstream != MEMBER_NONE,
                              .upstream = upstream,
                              .timeline = s->timeline,
                              .timeline_max = s->timeline_max,
                              .wal_term = record_term_of_timeline(decided(c), s->timeline),
                              .lsn = s->lsn,
                              .replay_lsn = s->replay_lsn,
                              .system_id = s->system_id,
                              .dir = c->disk.dir,
                              .preflight = findings,
                              .lag_ms = s->phase == PG_RECOVERY ? replay_lag_ms(&c->lag, c->now) : 0,
                              .priority = may_be_promoted(c) && !newer_bar ? c->set.priority : 0};
}

bool member_find_wal_end(const struct core *c, int i, struct sealed *end)
{
    const struct pg_report g = member_report(c, i);
    lsn_t read = i == c->self_index ? c->sample.wal_end : c->peers[i].beat.wal_end;
    uint32_t timeline = i == c->self_index ? c->sample.wal_end_timeline : c->peers[i].beat.wal_end_timeline;
    *end = (struct sealed){.id = c->members[i].id, .dir = g.dir, .timeline = g.timeline, .lsn = g.lsn};
    if (read != 0 && (timeline > g.timeline || (timeline == g.timeline && read > g.lsn))) {
        end->timeline = timeline;
        end->lsn = read;
    }
    end->wal_term = record_term_of_timeline(decided(c), end->timeline);
    return g.phase == PG_RECOVERY || g.phase == PG_PROMOTING || g.phase == PG_PRIMARY ||
           (read != 0 && (g.phase == PG_DOWN || g.phase == PG_STARTING));
}

uint16_t database_find_warm_list(const struct core *c)
{
    int i = member_index(c, c->goal.upstream);
    return i < 0 || i == c->self_index ? 0 : warm_unpack_report(c->peers[i].beat.warm).list;
}

bool database_may_scrub(const struct core *c)
{
    bool may = c->goal.kind != GOAL_SEAL && c->goal.kind != GOAL_SHUTDOWN;
    for (int kind = 0; kind < BACKUP_KINDS; kind++)
        for (int k = 0; k < c->backups[kind].n; k++)
            may = may && !(c->backups[kind].of[k].member == c->self && c->backups[kind].of[k].state == BACKUP_RUNNING);
    for (int i = 0; i < c->n_members; i++)
        if (i != c->self_index && peer_fresh(c, i, span_ms(4 * (int64_t)c->set.lease_ms)))
            may = may && c->peers[i].beat.pg.phase != PG_BUSY &&
                  !scrub_yields(c->sample.scrub, c->self, c->peers[i].beat.scrub, c->members[i].id);
    return may;
}

/* Returns the findings that prevent a promotion.  Damaged pages do so only while an undamaged standby is near enough
 * to take over instead, or on a version without scrubs, which refuses by itself. */
static uint64_t find_bars(const struct core *c, int i) // NOLINT(misc-no-recursion)
{
    struct pg_report g = member_report(c, i);
    uint64_t bars = g.preflight & PREFLIGHT_BARS;
    if (bars != PREFLIGHT_CHECKSUM || (i == c->self_index ? c->sample.scrub : c->peers[i].beat.scrub) == 0)
        return bars;
    for (int k = 0; k < c->n_members; k++) {
        struct pg_report other = member_report(c, k);
        if (!(other.preflight & PREFLIGHT_CHECKSUM) && other.lsn + (16 << 20) >= g.lsn &&
            member_is_present(c, k) && database_bar(c, k) == BAR_NONE)
            return bars;
    }
    return 0;
}

bool database_is_willing(const struct core *c, int i)
{
    return member_report(c, i).priority > 0 && find_bars(c, i) == 0;
}

enum promotion_bar database_bar(const struct core *c, int i)
{
    const struct record *r = decided(c);
    struct pg_report g = member_report(c, i);
    if (c->members[i].role != ROLE_DATABASE || !record_is_database(r, c->members[i].id))
        return BAR_NOT_DATABASE;
    if (record_rests(r, c->members[i].id))
        return BAR_MAINTENANCE;
    if (g.phase == PG_BROKEN)
        return BAR_BROKEN;
    if (g.phase != PG_RECOVERY || g.dir == 0)
        return BAR_NOT_STANDBY;
    if (database_delay_ms(c, i))
        return BAR_DELAYED;
    if (find_bars(c, i) != 0)
        return BAR_FINDING;
    if (g.priority == 0)
        return BAR_NOT_CANDIDATE;
    if (g.system_id != r->system_id)
        return g.system_id ? BAR_OTHER_CLUSTER : BAR_UNCHECKED;
    return lineage_join(r, g.timeline, g.lsn) == JOIN_FOLLOW ? BAR_NONE : BAR_TIMELINE;
}

const char *database_barred(const struct core *c, int i)
{
    enum promotion_bar bar = database_bar(c, i);
    bool is_by_record = bar == BAR_NOT_DATABASE || bar == BAR_MAINTENANCE;
    if (!is_by_record && !peer_fresh(c, i, span_ms(c->set.lease_ms / 2)))
        return "The target's heartbeats arrive late.";
    if (bar == BAR_FINDING)
        return finding_first(member_report(c, i).preflight & PREFLIGHT_BARS)->refusal;
    return bar == BAR_NONE ? NULL : promotion_bar_rows[bar].refusal;
}

bool database_eligible(const struct core *c, int i)
{
    return database_barred(c, i) == NULL;
}

bool report_can_seal(const struct pg_report *g)
{
    return g->dir != 0 && g->phase != PG_ABSENT && g->phase != PG_BUSY && g->phase != PG_BROKEN &&
           !(g->preflight & PREFLIGHT_WAL_DISTRUSTED);
}

static bool is_recovering(const struct core *c, member_id id, dir_id dir)
{
    int i = member_index(c, id);
    if (i < 0 || (i != c->self_index && !peer_fresh(c, i, span_ms(c->set.lease_ms))))
        return false;
    struct pg_report g = member_report(c, i);
    return g.phase == PG_STARTING && g.dir == dir && report_can_seal(&g);
}

member_id members_find_recovering(const struct core *c)
{
    const struct record *r = decided(c);
    if (is_recovering(c, r->primary, r->primary_dir))
        return r->primary;
    for (int k = 0; k <= (r->joint ? 1 : 0); k++)
        for (const struct sync_member *m = r->sync[k].m; m < r->sync[k].m + r->sync[k].n; m++)
            if (is_recovering(c, m->id, m->dir))
                return m->id;
    return MEMBER_NONE;
}

bool member_is_remote(const struct core *c, member_id id, member_id other)
{
    const struct member *a = member_of(c, id), *b = member_of(c, other);
    return a != NULL && b != NULL && regions_separate(&c->roster.regions, a->site, b->site);
}

bool member_has_virtual_address(const struct core *c, int i)
{
    if (i == c->self_index)
        return c->sample.virtual_address >= VIRTUAL_ADDRESS_USABLE;
    return c->peers[i].beat.has_virtual_address;
}

unsigned member_count_defects(const struct core *c, int i)
{
    return finding_count_defects(member_report(c, i).preflight) + !member_has_virtual_address(c, i);
}
