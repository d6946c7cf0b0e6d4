/* goals.c: what PostgreSQL should be doing, out of the decided record and what the hand reports (docs/protocol.md,
 * "What PostgreSQL is told", "Restart", and "Takeover and seals", steps 3, 6 and 7).
 *
 * Nobody acts on a record before it is decided.  The goals in order of precedence, for a database:
 *   the record's primary:  given up or failing -> DOWN; switching over -> SHUTDOWN; no lease -> KEEP (the guard holds the
 *                          deadline); INIT, PRIMARY or PROMOTE by what the record and the data directory say
 *   any other:             sealed for a ballot above the record -> SEAL; still a primary -> DOWN; then by lineage FOLLOW,
 *                          REWIND or CLONE; where the end of the local WAL is not known, SEAL first to learn it */
#include "mesh/core/primary/goals.h"

#include "mesh/core/consensus/sealing.h"
#include "mesh/core/primary/cascade.h"
#include "mesh/core/primary/clone_turn.h"
#include "mesh/core/primary/content.h"
#include "mesh/core/primary/directory_id.h"
#include "mesh/core/primary/drift.h"
#include "mesh/core/state/members.h"
#include "mesh/core/state/notice.h"
#include "mesh/core/state/operation.h"
#include "mesh/core/primary/syncset.h"
#include "mesh/core/primary/sync_order.h"
#include "mesh/core/state/log_view.h"

#include <string.h>

enum { RETRY_MS = 2000 };
/* Failures that are this far apart do not add up to a clone, if the standby has streamed in between. */
enum { FORGIVEN_MS = 600000 };

/* ---- samples ----------------------------------------------------------------------------------------------------------- */

static dir_id draw(const struct core *c, uint64_t salt)
{
    dir_id d = (c->entropy + salt) * 0x9E3779B97F4A7C15u;
    d ^= d >> 29;
    return d && !dir_is_log(d) ? d : 1;
}

/* A copy or rewind has finished: its directory gets the id that was drawn for it.  One that failed is copied whole. */
static void rebuilt(struct core *c)
{
    bool building = c->goal.kind == GOAL_REWIND || c->goal.kind == GOAL_CLONE;
    if (!building || c->sample.goal_seq != c->goal.seq || c->disk.dir_next == 0)
        return;
    if (c->sample.progress == PG_GOAL_REACHED) {
        c->disk.dir = c->disk.dir_next;
        c->disk.dir_next = 0;
        c->directory.reclone = false;
        state_store(c);
    } else if (c->sample.progress == PG_GOAL_FAILED && c->goal.kind == GOAL_REWIND) {
        c->directory.reclone = true;
    }
}

/* Data of this cluster that has no id yet: an adopted standby, or one whose store was lost.  It gets a new one, and so
 * counts in no sync set until a change has admitted it.  A server that still starts is included: a copy whose source has
 * died before it was consistent waits for another upstream, which only a directory with an id is given. */
static void adopt(struct core *c)
{
    const struct pg_sample *s = &c->sample;
    bool needed = directory_id_abandon_rebuild(c);
    if (c->disk.dir != 0 || c->disk.dir_next != 0 || (c->directory.reclone && !needed))
        return;
    if (is_primary(c) && c->disk.released_term < decided(c)->term)
        return;
    if (decided(c)->system_id == 0 || s->system_id != decided(c)->system_id)
        return;
    if (s->phase != PG_DOWN && s->phase != PG_STARTING && s->phase != PG_RECOVERY)
        return;
    c->disk.dir = draw(c, 1);
    state_store(c);
}

/* A directory of another cluster is left alone, and said to be. */
static void foreign_tell(struct core *c)
{
    uint64_t ours = decided(c)->system_id, found = c->sample.system_id;
    bool foreign = ours != 0 && found != 0 && found != ours && !renewals_know(&c->renewals, found);
    if (foreign && c->directory.foreign != found)
        event_emit(c, EV_FOREIGN_DIRECTORY, .found_system_id = found, .system_id = ours);
    c->directory.foreign = foreign ? found : 0;
}

static void measure_lag(struct core *c)
{
    int i = member_index(c, decided(c)->primary);
    if (i < 0 || i == c->self_index) {
        c->lag = (struct replay_lag){0};
    } else if (c->sample.phase == PG_RECOVERY && c->sample.replay_lsn != 0) {
        const struct peer *primary = &c->peers[i];
        const struct lag_observation o = {.primary_lsn = primary->beat.pg.lsn,
                                          .primary_heard = primary->at,
                                          .replay_lsn = c->sample.replay_lsn,
                                          .replay_age_ms = c->sample.replay_age_ms};
        replay_lag_observe(&c->lag, &o, c->now);
    }
}

void on_sample(struct core *c, const struct pg_sample *s)
{
    enum pg_phase before = c->sample.phase;
    enum pooler_state pooler = c->sample.pooler;
    bool promoted = s->promoted_by_hand && !c->sample.promoted_by_hand && !MUTANT(BY_HAND_COUNTS);
    c->speech.beat_now |= c->sample.following.state != s->following.state;
    c->speech.beat_now |= c->sample.distrusted != s->distrusted || c->sample.diverged_term != s->diverged_term;
    c->speech.beat_now |= s->sealed && (!c->sample.sealed || c->sample.sealed_digest != s->sealed_digest);
    c->sample = *s;
    c->sampled = c->now;
    if (pooler != s->pooler)
        c->speech.beat_now = true;
    if (before != s->phase) {
        if (is_primary(c) && before != PG_NONE)
            c->hold.fine = c->now;
        c->speech.beat_now = true;
    }
    notice_sample(c);
    if (c->role != ROLE_DATABASE)
        return;
    measure_lag(c);
    notice_followers(c);
    drift_take_sample(c);

    /* Under a new id, a standby that was promoted by hand may seal, because no set counts it.  If no agent saw the
     * promotion, only the timeline shows it.  An outdated record looks the same, so that takes an operator's word. */
    promoted |= is_forced_on_us(c) && sealing_is_off_record(c);
    if (promoted && c->disk.dir != 0) {
        c->disk.dir = draw(c, 3);
        state_store(c);
    }
    rebuilt(c);
    directory_id_check(c);
    adopt(c);
    foreign_tell(c);
    if (is_primary(c))
        syncset_sampled(c);
}

/* ---- the goal ------------------------------------------------------------------------------------------------------------ */

/* The record that may be acted on. */
static const struct record *acting(const struct core *c)
{
    if (MUTANT(PROMOTE_UNDECIDED) || MUTANT(FOLLOW_UNDECIDED))
        return &c->disk.accepted.record;
    return decided(c);
}

static bool sealed_above(const struct core *c)
{
    if (MUTANT(FOLLOW_UNDECIDED))
        return c->sealing.active && ballot_cmp(c->disk.accepted.ballot, c->sealing.ballot) < 0;
    return c->sealing.active || ballot_cmp(c->disk.sealed_for, decided_ballot(c)) > 0;
}

/* Tells whether a mere suspicion of lost WAL should make way for another server.  With only a witness in the set there
 * may be none, and its log shows exactly what was acknowledged.  Strict mode relies on that only if it has heard the log. */
static bool is_replaceable(const struct core *c, const struct record *r)
{
    if (r->durability == DURABILITY_ASYNC)
        return r->n_databases > 1;
    if (r->joint || r->sync[0].n != 1 || !dir_is_log(r->sync[0].m[0].dir))
        return r->sync[0].n != 0;

    struct sealed log;
    return r->durability == DURABILITY_STRICT && !(log_view_predict_seal(c, &log) && log.lsn <= c->hold.standbys);
}

/* Returns the digest of the passwords if every database server has the same, or 0.  A silent server may have newer ones. */
static uint64_t find_agreed_passwords(const struct core *c, const struct record *r)
{
    if (!(c->sample.preflight & PREFLIGHT_ROLES))
        return 0;

    for (int i = 0; i < c->n_members; i++) {
        const struct member *m = &c->members[i];
        if (i == c->self_index || m->role != ROLE_DATABASE || (m->revoked && !record_is_database(r, m->id)))
            continue;
        if (!peer_fresh(c, i, span_ms(c->set.lease_ms)) || c->peers[i].beat.passwords_digest != c->sample.passwords_digest)
            return 0;
    }
    return c->sample.passwords_digest;
}

static void goal_primary(struct core *c, const struct record *r, struct pg_goal *g)
{
    bool allowed = lease_held(c) || (MUTANT(PROMOTE_UNDECIDED) && r != decided(c));
    bool own = c->disk.dir == r->primary_dir || MUTANT(SERVE_OTHER_DIR);
    g->upstream = MEMBER_NONE;
    g->term = r->term;
    g->timeline = r->timeline;
    g->not_after = c->hold.until;
    /* The newest row of a re-formation stands for no WAL. */
    if (own && r->n_history != 0 && !reform_in_force(c) && !MUTANT(PROMOTE_SHORT))
        g->certified = r->history[r->n_history - 1].switch_lsn;
    const struct log_news *log = log_view_find_news(c, log_view_find_witness(c));
    if (log != NULL) {
        g->archived = log->backup_reach.lsn;
        g->archived_timeline = log->backup_reach.timeline;
    }
    g->sync = syncset_setting(c, r);
    g->recorded = r->sync[r->joint && !c->upkeep.backwards];
    g->reported = c->hold.standbys;
    g->replaceable = is_replaceable(c, r);
    g->agreed_passwords = find_agreed_passwords(c, r);
    g->distrust = c->hold.failing == CONTENT_PRIMARY_IS_SHORT && own;
    g->checkpoint = c->operation.phase == OPERATION_CHECKPOINT;
    g->successor = g->checkpoint ? operation_successor(c) : MEMBER_NONE;
    for (int i = 0; i < r->n_databases; i++)
        if (r->databases[i] != c->self)
            g->slots[g->n_slots++] = r->databases[i];
    bool renewed = c->sample.renewed != 0 && c->sample.renewed == r->system_id; /* they begin with this term: nothing is promoted */
    if (c->disk.released_term >= r->term)
        g->kind = sealed_above(c) && !record_unserved(r) ? GOAL_SEAL : GOAL_DOWN;
    else if (c->hold.failing || !own)
        g->kind = GOAL_DOWN;
    else if (upgrade_undecided(c))
        g->kind = GOAL_DOWN;
    else if (c->operation.phase == OPERATION_UPGRADE && c->operation.command.term == r->term) {
        g->kind = GOAL_UPGRADE;
        g->system_id = c->operation.system_id;
        g->timeline = c->operation.timeline;
        g->back = c->operation.command.allow_data_loss;
    } else if (operation_wants_stop(c)) {
        g->kind = GOAL_SHUTDOWN;
        g->upstream = operation_successor(c);
    } else if (!allowed) {
        g->gently = c->hold.watch.shuts_down;
        g->kind = g->gently ? GOAL_DOWN : GOAL_KEEP;
    } else if (r->system_id == 0)
        g->kind = GOAL_INIT;
    else if (c->disk.served_term == r->term || renewed ||
             (c->sample.timeline == r->timeline && c->sample.phase != PG_RECOVERY &&
              c->sample.phase != PG_PROMOTING))
        g->kind = GOAL_PRIMARY;
    else
        g->kind = syncset_precedes_promotion(c) ? GOAL_KEEP : GOAL_PROMOTE;
}

/* A copy needs a primary that is writable under its lease, not one that applications may use already: a strict cluster
 * is ready only once it has a standby. */
static bool upstream_writable(const struct core *c, const struct record *r)
{
    int i = member_index(c, r->primary);
    const struct heartbeat *h = i < 0 ? NULL : &c->peers[i].beat;
    return h && peer_fresh(c, i, span_ms(4 * (int64_t)c->set.lease_ms)) && h->decided_term == r->term &&
           h->request_term == r->term && h->pg.phase == PG_PRIMARY && h->pg.timeline == r->timeline;
}

/* A clone takes our directory out of the sync set, so it does not begin once the primary's lease has expired. */
static bool is_needed_for_failover(const struct core *c, const struct record *r)
{
    return directory_is_listed(c, r) && verdict_promises(c->judged.verdict, r->durability);
}

/* Under a new id, drawn and stored before the old contents are touched. */
static void rebuild(struct core *c, struct pg_goal *g, enum pg_goal_kind kind)
{
    if (c->disk.dir_next == 0 || c->disk.dir != 0) { /* both: one was drawn for an upgrade that did not come about */
        c->disk.dir_next = draw(c, 2);
        if (MUTANT(RECLONED_COUNTS) && c->disk.dir)
            c->disk.dir_next = c->disk.dir;
        c->disk.dir = 0;
        state_store(c);
    }
    c->directory.rewinding = kind == GOAL_REWIND;
    g->kind = kind;
    g->dir = c->disk.dir_next;
}

/* Where the WAL ends that binds our directory to a history.  Of a delayed standby that is what it has replayed: past a fork the hand drops
 * the rest. */
static lsn_t bound_to(const struct pg_sample *s, const struct pg_goal *g)
{
    return g->delayed ? s->replay_lsn : s->lsn;
}

/* Is the end of the local WAL known?  A stopped server that was not shut down cleanly knows it only after replay; on the
 * record's newest timeline it does not matter. */
static bool end_known(const struct core *c, const struct record *r, const struct pg_goal *g)
{
    const struct pg_sample *s = &c->sample;
    if ((s->timeline == r->timeline && s->timeline != 0) || (g->delayed && s->phase == PG_RECOVERY && s->replay_lsn))
        return true;
    if (s->phase == PG_RECOVERY)
        return c->goal.kind != GOAL_SEAL || (s->goal_seq == c->goal.seq && s->sealed &&
                                             (s->replay != PG_REPLAY_RUNS || s->sealed_timeline <= s->timeline) &&
                                             c->goal.fetch_from == MEMBER_NONE); /* A copy may be adding WAL. */
    if (s->phase != PG_DOWN || s->lsn == 0)
        return false;
    /* The WAL of one that crashed goes at least so far.  Past the fork by that, PostgreSQL may not start on it at all: what it must
     * replay to be consistent is not on the newest timeline that it knows. */
    return s->clean || lineage_join(r, s->timeline, s->lsn) == JOIN_REWIND;
}

/* A receiver connected to the record's primary, by the goal in force, proves the lineage; a sample taken in the middle
 * of the switch from one timeline to the next does not disprove it. */
static bool streams_already(const struct core *c, const struct record *r)
{
    return c->goal.kind == GOAL_FOLLOW && c->goal.term == r->term && c->goal.upstream == r->primary &&
           c->sample.goal_seq == c->goal.seq && c->sample.phase == PG_RECOVERY &&
           (c->sample.upstream == r->primary || (c->goal.feeder != MEMBER_NONE && c->sample.upstream == c->goal.feeder));
}

/* Our data are the cluster's of before an upgrade: nobody reads them any more, and a copy takes their place. */
static bool of_before(const struct core *c, const struct record *r)
{
    uint64_t found = c->sample.system_id;
    return found != 0 && r->system_id != 0 && found != r->system_id && renewals_know(&c->renewals, found);
}

/* Our turn in a planned restart, and no commit waits for us any more. */
static bool restart_is_due(const struct core *c, const struct record *r)
{
    return record_in_turn(r, c->self) && c->directory.restarted != r->care.work.id &&
           (r->durability == DURABILITY_ASYNC || !directory_is_listed(c, r) || MUTANT(RESTART_IN_SET));
}

/* Down for whatever reason, it begins anew with its parameters as they are now. */
static void restart_note(struct core *c)
{
    const struct care *care = &decided(c)->care;
    if (care->planned && care->work.state == WORK_GOES && c->sample.phase == PG_DOWN && c->sample.confirmed_dead)
        c->directory.restarted = care->work.id;
}

static void goal_standby(struct core *c, const struct record *r, struct pg_goal *g)
{
    const struct pg_sample *s = &c->sample;
    bool rebuilding = (c->goal.kind == GOAL_REWIND || c->goal.kind == GOAL_CLONE) &&
                      c->goal.upstream == r->primary && c->goal.term == r->term && c->disk.dir_next != 0;
    bool torn = s->phase == PG_BROKEN && s->confirmed_dead &&
                s->system_id == r->system_id; /* a rewind was cut short */
    g->term = r->term;
    g->timeline = r->timeline;
    g->upstream = r->primary;
    g->lineage.n = r->n_history;
    for (int i = 0; i < r->n_history; i++) {
        g->lineage.timelines[i] = r->history[i].timeline;
        g->lineage.forks[i] = r->history[i].switch_lsn;
    }
    g->distrust = content_standby_gives_way(c);
    g->reinit_order = c->directory.reclone ? c->directory.orders : 0;
    bool unusable = s->phase == PG_ABSENT || torn || c->directory.reclone || s->distrusted;
    g->delayed = c->set.delay_ms != 0 && !directory_is_listed(c, r);
    if (s->phase == PG_NONE || r->primary == MEMBER_NONE || r->system_id == 0) {
        g->kind = GOAL_KEEP;
    } else if (s->phase == PG_PRIMARY || s->phase == PG_PROMOTING ||
               (c->goal.kind == GOAL_DOWN && !s->confirmed_dead && s->phase != PG_RECOVERY)) {
        g->kind = GOAL_DOWN; /* a primary of another term: before anything else */
    } else if (c->disk.dir != 0 && sealed_above(c) && s->phase != PG_ABSENT) {
        g->kind = GOAL_SEAL;
        sealing_choose_source(c, g);
    } else if (reform_in_force(c)) {
        g->kind = GOAL_KEEP; /* a takeover comes, by seals */
    } else if (!c->vouching.done) {
        g->kind =
            GOAL_KEEP; /* a store that was rolled back may have forgotten a seal: nothing is followed on its word */
    } else if (!record_is_database(r, c->self)) {
        g->kind = s->phase == PG_ABSENT ? GOAL_KEEP : GOAL_SHUTDOWN; /* taken out, or not taken in yet */
    } else if (s->phase == PG_ABSENT && s->unmounted && !c->directory.reclone) {
        g->kind = GOAL_KEEP;
    } else if (of_before(c, r) && !rebuilding) {
        g->kind = GOAL_DOWN;
        if (s->confirmed_dead && upstream_writable(c, r) && clone_turn_known(c))
            rebuild(c, g, GOAL_CLONE);
    } else if (rebuilding && !((c->directory.reclone || s->distrusted) && c->goal.kind == GOAL_REWIND)) {
        g->kind = c->goal.kind;
        g->dir = c->disk.dir_next;
    } else if (unusable || c->disk.dir == 0) {
        g->kind = GOAL_KEEP;
        if (upstream_writable(c, r) && clone_turn_known(c) && !is_needed_for_failover(c, r) &&
            (unusable || (c->disk.dir_next != 0 && !directory_id_may_rewind_again(c))))
            rebuild(c, g, GOAL_CLONE);
    } else if (s->system_id != r->system_id) {
        g->kind = GOAL_KEEP; /* a foreign data directory: never touched */
    } else if (streams_already(c, r)) {
        g->kind = GOAL_FOLLOW;
    } else if (s->phase == PG_STARTING && upstream_writable(c, r) && !directory_is_listed(c, r)) {
        /* A copy may need an upstream to become consistent.  A listed directory must know its end first, because a
         * receiver begins by reporting that end as flushed. */
        g->kind = GOAL_FOLLOW;
    } else if (!end_known(c, r, g)) {
        g->kind = GOAL_SEAL;
    } else {
        enum join join = lineage_join(r, s->timeline, bound_to(s, g));
        switch (join) {
        case JOIN_FOLLOW: g->kind = GOAL_FOLLOW; break;
        case JOIN_REWIND:
        case JOIN_CLONE:
            g->kind = GOAL_SEAL;
            if (upstream_writable(c, r) && !cascade_doubts_divergence(c, r) && !cascade_awaits_rewind(c, r))
                rebuild(c, g, join == JOIN_REWIND ? GOAL_REWIND : GOAL_CLONE);
            break;
        }
    }
    if (g->kind == GOAL_FOLLOW && restart_is_due(c, r)) {
        g->kind = GOAL_SHUTDOWN;
        g->upstream = MEMBER_NONE;
    }
    if (g->kind == GOAL_FOLLOW) {
        g->feeder = cascade_choose_feeder(c, r);
        g->log_witness = log_view_find_witness(c);
        g->defer = content_standby_defers(c);
        g->same_wal = content_standby_matches(c);
        int primary = member_index(c, r->primary);
        g->version_trial = primary >= 0 ? c->peers[primary].beat.trial_asked : 0;
    }
}

static bool same_goal(const struct pg_goal *a, const struct pg_goal *b)
{
    return a->kind == b->kind && a->term == b->term && a->timeline == b->timeline && a->dir == b->dir &&
           a->system_id == b->system_id && a->back == b->back && a->replaced == b->replaced && a->upstream == b->upstream && a->checkpoint == b->checkpoint && a->successor == b->successor &&
           a->delayed == b->delayed && a->fetch_from == b->fetch_from && a->fetch_to == b->fetch_to &&
           a->copy_orders == b->copy_orders && clone_turn_same(a->copy_turn, b->copy_turn) &&
           a->may_follow == b->may_follow && a->cutover == b->cutover && a->reinit_order == b->reinit_order &&
           a->gently == b->gently && a->distrust == b->distrust && a->defer == b->defer && a->feeder == b->feeder && a->n_slots == b->n_slots &&
           a->version_trial == b->version_trial && a->fetch_timeline == b->fetch_timeline &&
           a->log_witness == b->log_witness && a->is_last_term == b->is_last_term && a->agreed_passwords == b->agreed_passwords &&
           memcmp(a->slots, b->slots, sizeof a->slots) == 0;
}

/* The order to start or promote was given under a lease that has been renewed since, and the hand has not begun: by
 * not_after it may not begin any more. */
static bool outlived(const struct core *c)
{
    const struct pg_goal *g = &c->goal;
    const struct pg_sample *s = &c->sample;
    bool starts = g->kind == GOAL_PRIMARY || g->kind == GOAL_PROMOTE || g->kind == GOAL_INIT;
    bool waits = s->phase == PG_DOWN || s->phase == PG_RECOVERY || s->phase == PG_ABSENT;
    return starts && waits && lease_held(c) && !instant_is_never(g->not_after) &&
           instant_due_any(c->now, g->not_after) && (s->goal_seq != g->seq || s->progress == PG_GOAL_RUNNING);
}

/* "pgmesh start" refuses members that have data, and comes to the first primary last. */
static bool is_newly_begun(const struct core *c, const struct record *r)
{
    int i = member_index(c, r->primary);
    return record_unserved(r) && !c->disk.lost && i >= 0 &&
           (i == c->self_index || (c->peers[i].heard && !c->peers[i].beat.lost));
}

void goals_drive(struct core *c)
{
    const struct record *r = acting(c);
    struct pg_goal g = {.dir = c->disk.dir, .system_id = r->system_id, .is_last_term = record_is_last_term(r)};
    restart_note(c);
    if (c->role != ROLE_DATABASE)
        return;
    if (c->vouching.twin)
        g.kind = GOAL_DOWN;
    else if (r->primary == c->self)
        goal_primary(c, r, &g);
    else
        goal_standby(c, r, &g);
    g.may_follow = c->sample.following.state != FOLLOW_NONE && is_newly_begun(c, r);
    if (g.kind == GOAL_INIT && c->cutover.pending) {
        g.cutover = c->cutover.orders;
        g.cutover_with_loss = c->cutover.command.allow_data_loss;
    }
    if (g.kind == GOAL_CLONE) {
        g.replaced = of_before(c, r);
        g.copy_orders = c->directory.orders;
        g.copy_turn = copy_turn(c);
        for (int i = 0; i < r->n_databases; i++)
            g.remote[i] = member_is_remote(c, r->databases[i], c->self) ? r->databases[i] : MEMBER_NONE;
    }
    bool failed =
        c->sample.goal_seq == c->goal.seq && c->sample.progress == PG_GOAL_FAILED && c->goal.seq != 0;
    bool again = failed && instant_elapsed_least(c->now, c->goal_set).ns > span_ms(RETRY_MS).ns;
    if (c->sample.upstream != MEMBER_NONE && c->sample.upstream_age_ms < RETRY_MS && !failed &&
        count_ms_since(c, c->goal_set) > FORGIVEN_MS)
        c->directory.follow_failures = 0;
    if (same_goal(&g, &c->goal) && !again && !outlived(c))
        return;
    if (again && g.kind == GOAL_FOLLOW && !c->sample.blames_host && ++c->directory.follow_failures >= 5)
        c->directory.reclone = true;
    if (g.kind != GOAL_FOLLOW)
        c->directory.follow_failures = 0;
    g.seq = c->goal.seq + 1;
    if (g.kind != c->goal.kind && c->sample.phase != PG_NONE)
        event_emit(c, EV_GOAL, .goal = pg_goal_name(g.kind), .postgres = pg_phase_name(c->sample.phase),
                   .timeline = c->sample.timeline);
    if (g.kind == GOAL_FOLLOW && g.feeder != c->goal.feeder)
        event_emit(c, EV_UPSTREAM, .member = member_name(c, g.feeder != MEMBER_NONE ? g.feeder : g.upstream));
    c->goal = g;
    c->goal_set = c->now;
    struct effect *e = effect_add(c, EFFECT_GOAL);
    e->goal = g;
    e->at_once = g.kind == GOAL_DOWN && !upgrade_undecided(c); /* Clients must not hang on a server whose disk has stalled. */
}
