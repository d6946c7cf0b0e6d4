#include "mesh/core/consensus/seal_choice.h"

#include "mesh/core/consensus/candidates.h"
#include "mesh/core/consensus/data_loss.h"
#include "mesh/core/state/members.h"
#include "mesh/core/state/log_gap.h"
#include "mesh/core/state/log_view.h"

#include <string.h>

const struct sealed_statement *seal_find(const struct proposer *p, member_id id)
{
    for (int i = 0; i < p->n_seals; i++)
        if (p->seals[i].sealed.id == id)
            return &p->seals[i];
    return NULL;
}

/* A delayed standby is never promoted, and gets WAL again only after a restart once it was cut off.  So it is asked only where the
 * proof needs its seal. */
bool seal_is_spared(const struct core *c, const struct record *base, member_id id)
{
    int i = member_index(c, id);
    return i >= 0 && database_delay_ms(c, i) && !seal_needed(decided(c), id) && !seal_needed(base, id) &&
           !reform_in_force(c) && !MUTANT(DELAYED_SEALED);
}

/* Tells whether the server has yet to replay WAL that it received before the election.  Older pgmesh versions, which do
 * not report seal_replay, finish replay before they state their final position.  Any backlog that they report is a
 * partly received WAL record, which will never be replayed. */
bool seal_is_unfinished(const struct core *c, const struct sealed_statement *s)
{
    int i = member_index(c, s->sealed.id);
    return s->backlog_bytes != 0 && (i == c->self_index || c->peers[i].beat.seal_replay != 0);
}

/* Tells whether the server reports that its replay cannot continue. */
static bool seal_is_stuck(const struct core *c, member_id id)
{
    if (id == c->self)
        return c->sample.sealed && c->sample.replay == PG_REPLAY_STUCK;
    return c->peers[member_index(c, id)].beat.seal_replay == 1 + PG_REPLAY_STUCK;
}

/* Tells whether --allow-data-loss discards the WAL that this server has received but cannot replay.  That applies
 * only to the server which executes the command, because no other knows exactly where its replay stopped. */
static bool gives_up_rest(const struct core *c, const struct sealed_statement *s)
{
    const struct proposer *p = &c->proposer;
    return p->has_command && p->command.allow_data_loss && s->sealed.id == c->self &&
           seal_is_unfinished(c, s) && seal_is_stuck(c, c->self);
}

struct sealed seal_find_fork(const struct core *c, const struct sealed_statement *s)
{
    struct sealed fork = s->sealed;
    if (gives_up_rest(c, s)) {
        fork.lsn = c->sample.replay_lsn;
        fork.timeline = c->sample.timeline;
        fork.wal_term = record_term_of_timeline(decided(c), fork.timeline);
    }
    return fork;
}

static bool seal_eligible(const struct core *c, const struct sealed_statement *s)
{
    if (seal_is_unfinished(c, s) && !gives_up_rest(c, s) && !MUTANT(UNREPLAYED_CHOSEN))
        return false;
    int i = member_index(c, s->sealed.id);
    return member_is_present(c, i) && database_is_willing(c, i);
}

static bool seal_is_usable(const struct record *base, const struct sealed_statement *s)
{
    return seal_has_place(base, &s->sealed) && seal_counts(base, &s->sealed);
}

/* An operator's acceptance of a loss gives up only what cannot be had.  Tells whether we are copying commits from the
 * witness log that `chosen` lacks, or have not had the time to begin. */
static bool is_copying_log(const struct core *c, const struct sealed *chosen)
{
    const struct pg_report own = member_report(c, c->self_index);
    struct sealed log;
    if (!log_view_find_copyable(c, &log) || sealed_cmp(&log, chosen) <= 0 ||
        !log_view_is_within_reach(c, &own))
        return false;

    return log_view_is_copying(c) ||
           count_ms_since(c, c->proposer.started) < c->set.switchover_timeout_ms / 2;
}

/* Puts into `use` the seals (signed final WAL positions) that justify the choice.  Only seals that are not ahead of the
 * chosen server count, and unless a `loss` is accepted, they must prove that it has every acknowledged commit.  Returns the
 * number of seals, or 0 if they do not suffice. */
static int justify_choice(const struct core *c, const struct record *base,
                          const struct sealed_statement *chosen, bool loss, struct sealed_statement *use,
                          int *best)
{
    const struct proposer *p = &c->proposer;

    /* The first pass leaves out the servers that may not be promoted, and the second includes them. */
    for (int pass = 0; pass < 2; pass++) {
        struct sealed shown[DATABASES_MAX];
        int n = 0;
        for (const struct sealed_statement *s = p->seals; s < p->seals + p->n_seals; s++) {
            bool ahead = sealed_cmp(&s->sealed, &chosen->sealed) > 0 && !MUTANT(NOT_BEST_SEALED) &&
                         !MUTANT(REGION_BEATS_SEAL);
            if (!seal_is_usable(base, s) || ahead || (pass == 0 && !seal_eligible(c, s)))
                continue;
            if (s == chosen)
                *best = n;
            use[n] = *s;
            shown[n++] = s->sealed;
        }
        if (loss || seals_prove(c, base, shown, (size_t)n))
            return n;
    }
    return 0;
}

static void describe_seal(const struct core *c, const struct record *base, const struct sealed_statement *s,
                          struct candidate *k)
{
    struct sealed_statement use[DATABASES_MAX];
    int best;

    k->sealed = seal_find_fork(c, s);
    k->end = s->sealed;
    k->backlog_bytes = s->backlog_bytes;
    k->has_sealed = true;
    k->counts = seal_is_usable(base, s);
    k->is_stuck = seal_is_stuck(c, s->sealed.id);
    k->is_replaying = seal_is_unfinished(c, s) && !k->is_stuck;
    k->is_ready = seal_eligible(c, s);
    k->is_proven = justify_choice(c, base, s, false, use, &best) > 0;
    k->loses_too_much = data_loss_is_too_large(c, &s->sealed);
    k->awaits_primary = data_loss_awaits_primary(c, &s->sealed);
}

static void describe_participant(const struct core *c, const struct record *base, int i, struct candidate *k)
{
    const struct proposer *p = &c->proposer;
    const struct pg_report g = member_report(c, i);
    member_id id = c->members[i].id;
    bool is_self = i == c->self_index;

    member_find_wal_end(c, i, &k->end);
    k->is_asked = (is_self || peer_fresh(c, i, span_ms(c->set.lease_ms))) && record_is_database(base, id) &&
                  g.system_id == base->system_id && report_can_seal(&g) && !seal_is_spared(c, base, id);
    k->is_willing = database_is_willing(c, i);
    k->is_target = c->disk.has_release && c->disk.release.term == decided(c)->term &&
                   c->disk.release.successor == id && (is_self ? k->is_willing : k->eligible);
    if (p->has_command)
        k->named = p->command.target == id;

    /* Even if the other seals suffice, this member may be the better one to promote. */
    if (is_self)
        k->is_awaited = may_be_promoted(c);
    if (seal_find(p, id) != NULL)
        describe_seal(c, base, seal_find(p, id), k);
}

static void describe_election(const struct core *c, const struct record *base, struct succession *s)
{
    const struct proposer *p = &c->proposer;

    candidates_describe(c, OCCASION_ELECTION, base, s);
    s->is_ordered = p->has_command;
    s->accepts_loss = p->has_command && p->command.allow_data_loss;
    s->gone_ms = instant_is_never(c->quorum_since) ? -1 : (int64_t)count_ms_since(c, c->quorum_since);
    s->sufficed_ms = instant_is_never(p->enough) ? 0 : span_to_ms(instant_elapsed_most(c->now, p->enough));
    for (int i = 0; i < s->n; i++)
        describe_participant(c, base, i, &s->of[i]);
}

static struct choice hold_election(const struct core *c, const struct record *base)
{
    struct succession s;

    describe_election(c, base, &s);
    return succession_choose(&s);
}

/* Chooses the server to promote, and returns the result of justify_choice() for it. */
static int choose_seals(const struct core *c, const struct record *base, struct sealed_statement *use,
                        int *best)
{
    const struct proposer *p = &c->proposer;
    bool loss = p->has_command && p->command.allow_data_loss;
    if (MUTANT(RELEASE_SKIPS_SEALING))
        loss |= c->judged.verdict == VERDICT_RELEASED;

    struct choice choice = hold_election(c, base);
    if (choice.who < 0)
        return 0;

    const struct sealed_statement *chosen = seal_find(p, c->members[choice.who].id);
    if (loss ? is_copying_log(c, &chosen->sealed) : choice.needs_loss)
        return 0;
    return justify_choice(c, base, chosen, loss, use, best);
}

/* Returns the server that blocks a failover although enough servers have stated their final WAL positions: it has the
 * most WAL, but may not be promoted.  Returns MEMBER_NONE if there is none. */
static member_id seals_barred(const struct core *c, const struct record *base)
{
    struct succession s;
    struct sealed shown[MEMBERS_MAX];
    size_t n = 0;

    describe_election(c, base, &s);
    for (const struct candidate *k = s.of; k < s.of + s.n; k++)
        if (k->counts)
            shown[n++] = k->end;

    int best = succession_find_furthest(&s);
    return best >= 0 && seals_prove(c, base, shown, n) && !s.of[best].is_ready ? s.of[best].end.id
                                                                               : MEMBER_NONE;
}

/* Tells whether a failover can be proven to lose no commit once all reachable servers have stated their final WAL
 * positions.  Sets *slow to an awaited server that has much WAL to replay, and *backlog to that amount, or *slow to
 * MEMBER_NONE. */
static bool seals_are_expected(const struct core *c, const struct record *base, member_id *slow,
                               uint64_t *backlog)
{
    enum { BACKLOG_BYTES = 1 << 20 };
    const struct proposer *p = &c->proposer;
    struct sealed all[DATABASES_MAX];
    size_t n = 0;
    *slow = MEMBER_NONE;

    for (; n < p->n_seals; n++)
        all[n] = p->seals[n].sealed;

    /* The proof counts members and directories, so an expected seal needs no position. */
    for (int i = 0; i < c->n_members && n < DATABASES_MAX; i++) {
        const struct heartbeat *h = &c->peers[i].beat;
        bool self = i == c->self_index;
        const struct pg_report g = member_report(c, i);
        bool runs = g.phase == PG_RECOVERY || g.phase == PG_STARTING || g.phase == PG_DOWN;
        if (seal_find(p, c->members[i].id) || !runs || !(self || peer_fresh(c, i, span_ms(c->set.lease_ms))))
            continue;

        all[n++] = (struct sealed){.id = c->members[i].id, .dir = g.dir};
        if (g.phase == PG_RECOVERY && g.lsn > g.replay_lsn + BACKLOG_BYTES && (self || !h->delay_ms)) {
            *slow = c->members[i].id;
            *backlog = g.lsn - g.replay_lsn;
        }
    }

    if (n < DATABASES_MAX && log_view_predict_seal(c, &all[n]) && !seal_find(p, all[n].id))
        n++;
    return n > p->n_seals && seals_prove(c, base, all, n);
}

/* Injects a deliberate bug (a mutant) to test the simulator: a member proposes itself for promotion at the last WAL
 * position that it saw, without having stopped receiving WAL.  Otherwise this function does nothing. */
static int add_unsealed(const struct core *c, struct sealed_statement *use, int *best, int n)
{
    if (!(MUTANT(NO_SEALING) || (MUTANT(PROPOSED_NOT_SEALED) && n > 0)))
        return n;
    for (int i = 0; i < n; i++)
        if (use[i].sealed.id == c->self)
            return n;
    if (n == DATABASES_MAX)
        return n;

    struct sealed_statement *s = &use[n];
    memset(s, 0, sizeof *s);
    s->ballot = c->proposer.ballot;
    s->sealed = (struct sealed){.id = c->self,
                                .dir = c->disk.dir,
                                .timeline = c->sample.timeline,
                                .lsn = c->sample.lsn,
                                .wal_term = record_term_of_timeline(decided(c), c->sample.timeline)};

    uint8_t bytes[STATEMENT_MAX];
    sign_make(s->signature, &c->secret, bytes, sealed_bytes(bytes, &c->cluster, s));
    *best = n;
    return n + 1;
}

int seals_choose(const struct core *c, const struct record *base, struct sealed_statement *use, int *best)
{
    int n = choose_seals(c, base, use, best);
    return add_unsealed(c, use, best, n);
}

bool seals_are_complete(struct core *c)
{
    struct proposer *p = &c->proposer;
    struct choice choice = hold_election(c, decided(c));

    if (choice.wait == WAIT_PRIMARY && !p->told_replay &&
        count_ms_since(c, c->quorum_since) >= c->set.lease_ms) {
        p->told_replay = true;
        event_emit(c, EV_PRIMARY_AWAITED, .primary = member_name(c, choice.awaited),
                   .member = c->members[choice.who].name);
    }

    /* The certificate holds neither defects nor priorities, so only this record can explain the choice. */
    for (int i = 0; i < c->n_members && choice.wait == WAIT_NONE && choice.who >= 0; i++)
        if (i != choice.who && c->members[i].role == ROLE_DATABASE && seal_find(p, c->members[i].id) != NULL)
            event_emit(c, EV_PASSED_OVER, .member = c->members[i].name, .reason = choice.why[i],
                       .primary = c->members[choice.who].name, .term = decided(c)->term + 1);
    return choice.wait == WAIT_NONE;
}

/* ---- why nobody can be promoted ------------------------------------------------------------------------ */

/* A reachable server gets this long to restart and seal.  The limit only delays the call for an operator. */
enum { RESTART_MS = 8000 };

/* The seal that is furthest ahead has not been replayed.  Returns whether that explains the wait. */
static bool tell_replay(struct core *c, member_id ahead)
{
    struct proposer *p = &c->proposer;
    const struct sealed_statement *s = seal_find(p, ahead);
    if (s == NULL || !seal_is_unfinished(c, s))
        return false;
    if (seal_is_stuck(c, ahead)) {
        p->told_short = true;
        event_emit(c, EV_WAL_UNREADABLE, .member = member_name(c, ahead), .backlog_bytes = s->backlog_bytes,
                   .primary = member_name(c, decided(c)->primary));
    } else if (!p->told_replay) {
        p->told_replay = true;
        event_emit(c, EV_REPLAY_AWAITED, .member = member_name(c, ahead), .backlog_bytes = s->backlog_bytes);
    }
    return true;
}

/* Returns whether it is too early to ask for an operator, because the missing seals are of reachable servers.  One may
 * have to be restarted first, and one of an older version seals only after its replay. */
static bool await_seals(struct core *c, const struct record *base)
{
    struct proposer *p = &c->proposer;
    member_id slow = MEMBER_NONE;
    uint64_t backlog = 0;
    if (!seals_are_expected(c, base, &slow, &backlog))
        return false;
    if (slow == MEMBER_NONE)
        return instant_elapsed_most(c->now, p->started).ns < span_ms(RESTART_MS).ns;
    if (!p->told_replay) {
        p->told_replay = true;
        event_emit(c, EV_REPLAY_AWAITED, .member = member_name(c, slow), .backlog_bytes = backlog);
    }
    return true;
}

/* The witness's seal is ahead of all others. */
static void tell_log(struct core *c, member_id witness)
{
    struct proposer *p = &c->proposer;
    const struct pg_report own = member_report(c, c->self_index);
    if (seal_find(p, c->self) == NULL)
        return;

    if (!log_view_is_within_reach(c, &own)) {
        p->told_short = true;
        event_emit(c, EV_LOG_OUT_OF_REACH, .member = member_name(c, witness),
                   .primary = member_name(c, decided(c)->primary));
    } else if (!p->told_replay) {
        p->told_replay = true;
        event_emit(c, EV_LOG_AWAITED, .member = member_name(c, witness));
    }
}

void seal_shortage_tell(struct core *c, const struct record *base)
{
    struct proposer *p = &c->proposer;
    if (p->told_short ||
        instant_elapsed_most(c->now, p->started).ns < span_ms(2 * (int64_t)c->set.lease_ms).ns)
        return;

    member_id recovering = members_find_recovering(c);
    if (recovering != MEMBER_NONE) {
        if (!p->told_replay)
            event_emit(c, EV_RECOVERY_AWAITED, .member = member_name(c, recovering));
        p->told_replay = true;
        return;
    }

    member_id barred = seals_barred(c, base);
    if (barred != MEMBER_NONE && barred == record_find_witness(base)) {
        tell_log(c, barred);
        return;
    }
    if (tell_replay(c, barred) || (barred == MEMBER_NONE && await_seals(c, base)))
        return;

    p->told_short = true;
    enum log_gap gap = log_gap_find(c);
    const char *primary = member_name(c, decided(c)->primary),
               *witness = member_name(c, record_find_witness(decided(c)));
    if (gap == LOG_GAP_BEYOND_REACH)
        event_emit(c, EV_LOG_OUT_OF_REACH, .member = witness, .primary = primary);
    else if (barred != MEMBER_NONE)
        event_emit(c, EV_NEEDS_CANDIDATE, .barred = member_name(c, barred), .primary = primary);
    else if (gap == LOG_GAP_UNKNOWN)
        event_emit(c, EV_LOG_UNKNOWN, .member = witness, .primary = primary);
    else
        event_emit(c, EV_NEEDS_SEALS, .sealed = (uint64_t)p->n_seals);
}
