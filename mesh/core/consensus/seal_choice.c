#include "mesh/core/consensus/seal_choice.h"

#include "mesh/core/consensus/data_loss.h"
#include "mesh/core/trouble/trouble_news.h"
#include "mesh/core/state/member_fitness.h"
#include "mesh/core/state/members.h"
#include "mesh/core/state/log_gap.h"
#include "mesh/core/state/log_view.h"

#include <string.h>

/* How long an election waits for the server that it prefers, in units of seal_wait. */
enum { SUCCESSOR_WAITS = 25 };
/* How long it waits in async mode for commits that another standby has, and in any mode for a primary that restarts. */
enum { STANDBY_WAL_MS = 10000, PRIMARY_RETURN_MS = 30000 };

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

/* Tells whether the server has stated its final WAL position, and has replayed that far or found that it cannot. */
static bool has_finished(const struct core *c, member_id id)
{
    const struct sealed_statement *s = seal_find(&c->proposer, id);
    return s != NULL && (!seal_is_unfinished(c, s) || seal_is_stuck(c, id));
}

static bool seal_eligible(const struct core *c, const struct sealed_statement *s)
{
    if (seal_is_unfinished(c, s) && !gives_up_rest(c, s) && !MUTANT(UNREPLAYED_CHOSEN))
        return false;
    int i = member_index(c, s->sealed.id);
    return (i == c->self_index || peer_fresh(c, i, span_ms(c->set.lease_ms))) && database_is_willing(c, i);
}

static struct candidate as_candidate(const struct core *c, const struct record *base,
                                     const struct sealed_statement *s)
{
    struct candidate k = {
        .sealed = seal_find_fork(c, s), .eligible = true, .backlog_bytes = s->backlog_bytes};
    int i = member_index(c, s->sealed.id), primary = member_index(c, base->primary);
    k.named = c->proposer.has_command ? c->proposer.command.target == s->sealed.id
                                      : trouble_news_find_heir(c, base->term) == s->sealed.id;
    struct pg_report report = member_report(c, i);
    k.priority = report.priority;
    k.defects = member_count_defects(c, i);
    k.remote = member_is_remote(c, s->sealed.id, base->primary);
    k.same_site = primary >= 0 && strcmp(c->members[i].site, c->members[primary].site) == 0;
    return k;
}

/* Tells whether the server that signed x is a better choice for promotion than the one that signed y.  If their WAL
 * ends at the same position, a server that may be promoted is better. */
static bool seal_is_better(const struct core *c, const struct record *base, const struct sealed_statement *x,
                           const struct sealed_statement *y)
{
    struct candidate a = as_candidate(c, base, x), b = as_candidate(c, base, y);
    if (sealed_cmp(&a.sealed, &b.sealed) == 0 && seal_eligible(c, x) != seal_eligible(c, y))
        return seal_eligible(c, x);
    return candidate_cmp(&a, &b, NULL) < 0;
}

static bool seal_is_usable(const struct record *base, const struct sealed_statement *s)
{
    return seal_has_place(base, &s->sealed) && seal_counts(base, &s->sealed);
}

/* Tells whether a reachable server other than `exempt` has more WAL than `chosen`, and is asked to seal it. */
static bool is_outrun(const struct core *c, const struct record *base, const struct sealed *chosen,
                      member_id exempt)
{
    const struct proposer *p = &c->proposer;

    for (int i = 0; i < c->n_members; i++) {
        struct sealed end;
        const struct pg_report g = member_report(c, i);
        member_find_wal_end(c, i, &end);
        for (const struct sealed_statement *s = p->seals; s < p->seals + p->n_seals; s++)
            end = s->sealed.id == end.id ? s->sealed : end;
        if ((i == c->self_index || peer_fresh(c, i, span_ms(c->set.lease_ms))) &&
            record_is_database(base, end.id) && g.system_id == base->system_id && report_can_seal(&g) &&
            end.id != exempt && !seal_is_spared(c, base, end.id) && sealed_cmp(&end, chosen) > 0)
            return true;
    }
    return false;
}

/* After "pgmesh recover", the record may be older than the last commits, so seals that satisfy it prove too little.  The
 * record's primary is exempt, because the operator may have named it. */
static bool passes_over_wal(const struct core *c, const struct record *base, const struct sealed *chosen)
{
    bool is_former = chosen->id == base->primary && chosen->dir == base->primary_dir;

    return reform_in_force(c) && !is_former && is_outrun(c, base, chosen, MEMBER_NONE);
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

static const struct sealed_statement *find_best_seal(const struct core *c, const struct record *base)
{
    const struct proposer *p = &c->proposer;
    const struct sealed_statement *chosen = NULL;

    for (const struct sealed_statement *s = p->seals; s < p->seals + p->n_seals; s++)
        if (seal_is_usable(base, s) && seal_eligible(c, s) && (!chosen || seal_is_better(c, base, s, chosen)))
            chosen = s;
    return chosen;
}

static bool is_unreachable(const struct core *c, const struct sealed_statement *s)
{
    return member_report(c, member_index(c, s->sealed.id)).preflight & FITNESS_UNREACHABLE;
}

/* If applications could not connect to `ahead`, returns a server that they can reach, and that is proven to have every
 * acknowledged commit, or in async mode has kept up with the primary.  It may still be replaying.  Returns NULL otherwise.
 *
 * No lesser advantage justifies this, because the server that is passed over loses WAL, and cannot take over until it
 * has been rewound. */
static const struct sealed_statement *find_reachable(const struct core *c, const struct record *base,
                                                     const struct sealed_statement *ahead)
{
    const struct proposer *p = &c->proposer;
    const struct sealed_statement *found = NULL;

    if (!ahead || !is_unreachable(c, ahead) || as_candidate(c, base, ahead).named)
        return NULL;

    /* After a quorum recovery, sufficient seals do not show that the rest was never acknowledged. */
    if (reform_in_force(c) || base->durability != decided(c)->durability)
        return NULL;

    for (const struct sealed_statement *s = p->seals; s < p->seals + p->n_seals; s++) {
        /* A server that has just failed, or vetoed its promotion, would otherwise be tried for ever. */
        int i = member_index(c, s->sealed.id);
        bool may_win =
            s->sealed.id != base->primary && database_is_willing(c, i) && !seal_is_stuck(c, s->sealed.id);
        bool is_fit =
            !is_unreachable(c, s) && member_fitness_is_fit(c, i) && !data_loss_is_too_large(c, &s->sealed);

        if (may_win && is_fit && seal_is_usable(base, s) && (!found || seal_is_better(c, base, s, found)))
            found = s;
    }

    struct sealed_statement use[DATABASES_MAX];
    int best;
    return found && justify_choice(c, base, found, false, use, &best) > 0 ? found : NULL;
}

static const struct sealed_statement *find_successor(const struct core *c, const struct record *base)
{
    const struct sealed_statement *best = find_best_seal(c, base), *reachable = find_reachable(c, base, best);

    return reachable && seal_eligible(c, reachable) ? reachable : best;
}

/* Chooses the server to promote, and returns the result of justify_choice() for it. */
static int choose_seals(const struct core *c, const struct record *base, struct sealed_statement *use,
                        int *best)
{
    const struct proposer *p = &c->proposer;
    bool loss = p->has_command && p->command.allow_data_loss;
    if (MUTANT(RELEASE_SKIPS_SEALING))
        loss |= c->judged.verdict == VERDICT_RELEASED;

    const struct sealed_statement *chosen = find_successor(c, base);
    if (!chosen || (loss && is_copying_log(c, &chosen->sealed)) ||
        (!loss && (data_loss_is_too_large(c, &chosen->sealed) || passes_over_wal(c, base, &chosen->sealed))))
        return 0;
    return justify_choice(c, base, chosen, loss, use, best);
}

/* Returns the server that blocks a failover although enough servers have stated their final WAL positions: it has the
 * most WAL, but may not be promoted.  Returns MEMBER_NONE if there is none. */
static member_id seals_barred(const struct core *c, const struct record *base)
{
    const struct proposer *p = &c->proposer;
    struct sealed s[DATABASES_MAX];
    size_t n = 0;
    const struct sealed_statement *best = NULL;
    for (int i = 0; i < p->n_seals; i++) {
        const struct sealed_statement *one = &p->seals[i];
        if (!seal_is_usable(base, one))
            continue;
        s[n++] = one->sealed;
        if (best == NULL || seal_is_better(c, base, one, best))
            best = one;
    }
    return best != NULL && seals_prove(c, base, s, n) && !seal_eligible(c, best) ? best->sealed.id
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

/* Tells whether a switchover's target, which may be this member, has yet to state its final WAL position. */
static bool successor_awaited(const struct core *c)
{
    const struct release *r = &c->disk.release;
    if (!c->disk.has_release || r->term != decided(c)->term || r->successor == MEMBER_NONE)
        return false;
    int i = member_index(c, r->successor);
    bool there = i == c->self_index ? database_is_willing(c, i) : i >= 0 && database_eligible(c, i);
    return there && !has_finished(c, r->successor);
}

/* Tells whether a server that was named, or that is in the primary's region, loses only because it is still replaying. */
static bool is_better_placed_replaying(const struct core *c, const struct sealed_statement *best)
{
    const struct proposer *p = &c->proposer;
    const struct record *r = decided(c);

    for (const struct sealed_statement *s = p->seals; best && s < p->seals + p->n_seals; s++) {
        const struct candidate k = as_candidate(c, r, s);

        if ((k.named || (!k.remote && as_candidate(c, r, best).remote)) && !has_finished(c, s->sealed.id) &&
            database_is_willing(c, member_index(c, s->sealed.id)) &&
            sealed_cmp(&s->sealed, &best->sealed) >= 0)
            return true;
    }
    return false;
}

/* A switchover's target, or a server that is better placed for applications, is worth a longer wait than any other. */
static bool is_favorite_awaited(const struct core *c)
{
    const struct sealed_statement *best = find_best_seal(c, decided(c)),
                                  *reachable = find_reachable(c, decided(c), best);
    instant limit = instant_add(c->proposer.enough, span_ms(SUCCESSOR_WAITS * (int64_t)c->set.seal_wait_ms));

    return (successor_awaited(c) || (reachable && seal_is_unfinished(c, reachable)) ||
            is_better_placed_replaying(c, best)) &&
           !instant_due_any(c->now, limit);
}

/* Tells whether a wait of that length for a better choice may go on.  An operator who accepts a loss ends it. */
static bool may_wait(const struct core *c, uint32_t limit_ms)
{
    bool accepts_loss = c->proposer.has_command && c->proposer.command.allow_data_loss;

    return !accepts_loss && !instant_is_never(c->quorum_since) &&
           count_ms_since(c, c->quorum_since) < limit_ms;
}

static bool is_primary_awaited(const struct core *c)
{
    const struct sealed_statement *chosen = find_successor(c, decided(c));

    /* An operator who names the successor accepts a closed port, but not a loss. */
    if (c->proposer.has_command && decided(c)->durability != DURABILITY_ASYNC)
        return false;
    return chosen && may_wait(c, PRIMARY_RETURN_MS) && data_loss_awaits_primary(c, &chosen->sealed);
}

/* In async mode any seal suffices, but all WAL may hold acknowledged commits. */
static bool is_async_wal_awaited(const struct core *c)
{
    const struct record *r = decided(c);
    const struct sealed_statement *best = find_best_seal(c, r);

    return r->durability == DURABILITY_ASYNC && best && may_wait(c, STANDBY_WAL_MS) &&
           is_outrun(c, r, &best->sealed, r->primary);
}

/* Tells whether a failover should wait for member i's final WAL position.  Under durability async, any standby may have
 * the most WAL.  Otherwise the synchronous standbys have every acknowledged commit, and a hanging server that
 * acknowledges none must not delay the failover. */
static bool is_awaited(const struct core *c, int i)
{
    const struct record *r = decided(c);
    member_id id = c->members[i].id;
    bool left_out = c->roster.regions.near && member_is_remote(c, id, r->primary);
    return r->durability == DURABILITY_ASYNC || (database_confirms(c, i) && !left_out) || seal_needed(r, id);
}

bool seals_are_complete(const struct core *c)
{
    const struct proposer *p = &c->proposer;
    if (is_favorite_awaited(c) || is_primary_awaited(c) || is_async_wal_awaited(c))
        return false;
    /* Wait for our own final WAL position and replay even if those of the other servers suffice, because this member
     * may be the better one to promote. */
    bool all = has_finished(c, c->self) || !may_be_promoted(c);
    for (int i = 0; i < c->n_members; i++)
        all = all && (i == c->self_index || !database_eligible(c, i) || !is_awaited(c, i) ||
                      has_finished(c, c->members[i].id));
    return all || instant_due_any(c->now, instant_add(p->enough, span_ms(c->set.seal_wait_ms)));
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

void seal_wait_tell(struct core *c)
{
    struct proposer *p = &c->proposer;
    const struct record *r = decided(c);
    if (p->told_replay || !is_primary_awaited(c) || count_ms_since(c, c->quorum_since) < c->set.lease_ms)
        return;

    p->told_replay = true;
    event_emit(c, EV_PRIMARY_AWAITED, .primary = member_name(c, r->primary),
               .member = member_name(c, find_successor(c, r)->sealed.id));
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
