/* syncset.c: upkeep of the sync set by the primary (docs/protocol.md, "The sync set").
 *
 *   old --decided--> joint(old, new) --PostgreSQL set to new, in force, k of new past that LSN--> new
 *                          |--PostgreSQL set to old again, in force, k of old past that LSN--> old
 *   any --decided, under sync only--> empty --PostgreSQL set to nobody
 *
 * Anything weaker is decided in the record before PostgreSQL is weakened.  While a proposal is undecided, the setting
 * does not change.  Every member of a set is a (member, data directory): a re-cloned standby is another one. */
#include "mesh/core/primary/syncset.h"

#include "mesh/core/primary/content.h"
#include "mesh/core/primary/drift.h"
#include "mesh/core/state/member_fitness.h"
#include "mesh/core/state/members.h"
#include "mesh/core/state/operation.h"
#include "mesh/core/consensus/proposer.h"
#include "mesh/core/primary/near.h"
#include "mesh/core/primary/sick_standbys.h"
#include "mesh/core/primary/two_sites.h"
#include "mesh/core/primary/standing_in.h"
#include "mesh/core/primary/sync_order.h"

#include <string.h>

enum { SETTLE_MS = 200, LAG_MAX = 16 << 20, STALLS = 5 /* times standby_timeout */ };
/* In units of standby_timeout: how long a commit may wait under sync, and how long a standby that made it wait longer must keep up. */
enum { COMMIT_WAITS = 2, PROBATION = 3 };
enum { KEEPS_UP_LEAST_MS = 600 }; /* two samples of a primary at rest */

static int64_t ms_since(const struct core *c, instant then)
{
    return instant_is_never(then) ? 0 : span_to_ms(instant_elapsed_least(c->now, then));
}

/* The directory under which a set of the record lists that member; 0 if none does. */
static dir_id listed_dir(const struct core *c, member_id id)
{
    const struct record *r = decided(c);
    const struct sync_member *m = r->joint ? sync_set_find(&r->sync[1], id) : NULL;
    m = m ? m : sync_set_find(&r->sync[0], id);
    return m ? m->dir : 0;
}

static const struct pg_standby *standby_row(const struct core *c, member_id id)
{
    if (id == c->standing_in.order.witness)
        return standing_in_find_row(c);

    int i = member_index(c, id);
    /* An agent that has just started knows the directories of the others only from the record. */
    dir_id dir = i < 0 ? 0 : c->peers[i].heard ? c->peers[i].beat.pg.dir : listed_dir(c, id);
    for (int k = 0; k < c->sample.n_standbys; k++) {
        const struct pg_standby *s = &c->sample.standbys[k];
        if (s->id == id && s->streaming && s->dir != 0 && s->dir == dir)
            return s;
    }
#ifdef PGMESH_MUTANTS
    static struct pg_standby leaf;
    if ((MUTANT(LEAF_NAMED) || MUTANT(FEEDER_VOUCHES)) && i >= 0 && c->peers[i].beat.pg.streaming) {
        leaf = (struct pg_standby){.id = id, .dir = dir, .streaming = true, .flush_lsn = c->peers[i].beat.pg.lsn};
        return &leaf;
    }
#endif
    return NULL;
}

/* Which standbys pass, sooner or later, what we had written when they were last looked at?  One whose link or disk keeps
 * failing may look as if it were streaming, and confirm nothing for ever. */
static void marks_note(struct core *c, int i)
{
    struct upkeep *u = &c->upkeep;
    const struct pg_standby *row = standby_row(c, decided(c)->databases[i]);
    bool serving = c->sample.phase == PG_PRIMARY && c->sample.answering && !c->sample.frozen;
    if (row && row->flush_lsn > u->flushed[i]) {
        u->flushed[i] = row->flush_lsn;
        u->advanced[i] = c->now;
    }
    /* A server that was promoted with damaged WAL ends before the position that it had reported as a standby. */
    bool is_written = u->mark[i] <= c->sample.lsn;
    if (serving && is_written && !instant_is_never(u->marked[i]) && (!row || row->flush_lsn < u->mark[i]))
        return;
    u->mark[i] = c->sample.lsn;
    u->marked[i] = u->advanced[i] = c->now;
}

static bool may_go_alone(const struct core *c)
{
    return operation_durability(c) == DURABILITY_SYNC && decided(c)->durability != DURABILITY_STRICT;
}

/* Has a commit waited for longer than sync allows?  A standby that is merely behind, as during a bulk load, harms nobody. */
static bool commit_is_overdue(const struct core *c)
{
    int64_t limit_ms = COMMIT_WAITS * (int64_t)c->set.standby_timeout_ms;
    return may_go_alone(c) && c->sample.commit_wait_ms > limit_ms && ms_since(c, c->upkeep.began) > limit_ms &&
           !MUTANT(SLOW_STANDBY_KEPT);
}

/* A standby that holds up such a commit is slow until it has kept up for a while.  Otherwise it would join again at once. */
static void note_slowness(struct core *c, int i)
{
    struct upkeep *u = &c->upkeep;
    member_id id = decided(c)->databases[i];
    const struct pg_standby *row = standby_row(c, id);
    int64_t timeout_ms = c->set.standby_timeout_ms;
    int64_t mark_ms = timeout_ms * 3 / 4 > KEEPS_UP_LEAST_MS ? timeout_ms * 3 / 4 : KEEPS_UP_LEAST_MS;
    bool holds_up = row && listed_dir(c, id) == row->dir && row->flush_lsn < c->sample.commit_wait_lsn;
    if (holds_up && commit_is_overdue(c)) {
        if (!u->slow[i])
            event_emit(c, EV_STANDBY_SLOW, .member = member_name(c, id), .waited_ms = c->sample.commit_wait_ms);
        u->slow[i] = true;
        u->keeps_up[i] = c->now;
    } else if (!row || ms_since(c, u->marked[i]) > mark_ms) {
        u->keeps_up[i] = c->now;
    } else if (ms_since(c, u->keeps_up[i]) > PROBATION * timeout_ms) {
        u->slow[i] = false;
    }
}

static bool is_slow(const struct core *c, int i)
{
    return c->upkeep.slow[i] && may_go_alone(c);
}

/* Only the time until the last reading counts.  The agent may be unable to read the positions, for example while it waits for
 * the disk of the server's log, and an old reading does not show that a standby has stopped. */
static bool is_seen_overdue(const struct core *c, instant since)
{
    span limit = span_ms(STALLS * (int64_t)c->set.standby_timeout_ms);
    return !instant_is_never(since) && instant_elapsed_least(c->upkeep.observed, since).ns > limit.ns;
}

/* It may be making progress, but what it confirms was written long ago. */
static bool lags(const struct core *c, int i)
{
    return is_seen_overdue(c, c->upkeep.marked[i]);
}

/* A host that vanished sends no reset: its walsender goes on "streaming" until a time limit of its own (5 s).  So one that
 * confirms nothing and is not heard over its own link either is gone as soon as one that does not stream: what others pass on
 * of it says that it is alive, and not that WAL finds a way to it. */
static bool stalled(const struct core *c, int i)
{
    int64_t timeout_ms = c->set.standby_timeout_ms;
    int m = member_index(c, decided(c)->databases[i]);
    bool heard = m >= 0 && peer_fresh(c, m, span_ms(timeout_ms)) &&
                 instant_elapsed_most(c->now, c->peers[m].direct).ns <= span_ms(timeout_ms).ns;
    instant since = c->upkeep.advanced[i];
    if (heard && c->peers[m].beat.pg.phase == PG_RECOVERY)
        return is_seen_overdue(c, since);
    return !instant_is_never(since) &&
           instant_elapsed_least(c->now, since).ns > span_ms(heard ? STALLS * timeout_ms : timeout_ms).ns;
}

/* A server that does not answer may not serve its standbys either.  If it dropped them for that, nobody could replace it. */
static bool is_kept_waiting(const struct core *c, int i)
{
    int m = member_index(c, decided(c)->databases[i]);
    return !c->sample.answering && m >= 0 && peer_fresh(c, m, span_ms(c->set.lease_ms)) &&
           c->peers[m].beat.pg.phase == PG_RECOVERY;
}

/* Notes since when each database has been streaming, or gone. */
void syncset_sampled(struct core *c)
{
    struct upkeep *u = &c->upkeep;
    u->observed = instant_sub(c->now, span_ms(c->sample.standbys_age_ms));
    for (int i = 0; i < decided(c)->n_databases; i++) {
        note_slowness(c, i);
        marks_note(c, i);
        bool up = standby_row(c, decided(c)->databases[i]) != NULL;
        u->came[i] |= up;
        bool could = c->sample.phase == PG_PRIMARY; /* while our own server is down nobody is to blame for not streaming */
        if (up == u->up[i] && !instant_is_never(u->since[i]) && (up || (could && !is_kept_waiting(c, i))))
            continue;
        u->up[i] = up;
        u->since[i] = c->now;
    }
}

void syncset_databases(struct core *c)
{
    struct upkeep *u = &c->upkeep;
    for (int i = 0; i < DATABASES_MAX; i++) {
        bool listed = i < decided(c)->n_databases;
        u->up[i] = listed && standby_row(c, decided(c)->databases[i]) != NULL;
        u->came[i] = true;
        u->slow[i] = false;
        u->flushed[i] = 0;
        u->since[i] = u->marked[i] = u->advanced[i] = c->now;
        u->mark[i] = c->sample.lsn;
    }
}

struct fitness syncset_assess_streaming(const struct core *c, member_id but)
{
    uint32_t streaming = 0;
    for (int i = 0; i < c->n_members; i++)
        if (c->members[i].id != but && standby_row(c, c->members[i].id) != NULL)
            streaming |= 1U << i;

    struct fitness_facts facts;
    member_fitness_gather(c, &facts);
    facts.needs_two_sites = true;
    return fitness_assess(&facts, c->self_index, streaming);
}

/* Is it configured to confirm commits? */
static bool may_confirm(const struct core *c, member_id id)
{
    int i = member_index(c, id);
    return i < 0 || database_confirms(c, i);
}

/* Its PostgreSQL streams, but its agent has been gone for long: nobody could seal it for a takeover. */
static bool agent_is_silent(const struct core *c, int i)
{
    int m = member_index(c, decided(c)->databases[i]);
    int64_t limit_ms = STALLS * (int64_t)c->set.standby_timeout_ms;
    if (m >= 0 && !c->peers[m].heard) /* this agent has not been listening for long */
        return ms_since(c, c->upkeep.began) > limit_ms;
    return m >= 0 && !peer_fresh(c, m, span_ms(limit_ms));
}

static bool could_be_sealed(const struct core *c, int i)
{
    return !agent_is_silent(c, i) && !sick_standbys_is_unsealable(c, decided(c)->databases[i]);
}

/* Do enough standbys keep up that could also be sealed? */
static bool enough_are_heard(const struct core *c)
{
    uint32_t among = 0;
    for (int i = 0; i < decided(c)->n_databases; i++)
        if (standby_row(c, decided(c)->databases[i]) && could_be_sealed(c, i) && !stalled(c, i) && !lags(c, i) &&
            !is_slow(c, i))
            among |= mask_of(c, decided(c)->databases[i]);
    return member_fitness_assess(c, c->self_index, among).has_standbys;
}

/* Tells whether commits can do without a standby that is not meant to acknowledge them.  In strict mode they would wait for
 * ever, so it stays listed until others suffice, and one that is only in maintenance or being restarted is listed again. */
static bool may_leave(const struct core *c, member_id id, const struct sync_set *now)
{
    if (operation_durability(c) != DURABILITY_STRICT || enough_are_heard(c))
        return true;
    if (c->peers[member_index(c, id)].beat.confirms_off)
        return !sync_set_find(now, id);
    return member_fitness_has_stand_in(c, id);
}

/* A new primary inherits the set, and with it those that were lost together with the former one: they have not come to it, nor are
 * they heard.  Commits need not wait for them as for one that is gone for a moment.  An agent that was started again in its term has
 * yet to hear those that stream. */
static bool went_with_former(const struct core *c, int i)
{
    int m = member_index(c, decided(c)->databases[i]);
    return c->judged.learnt && !c->upkeep.came[i] && m >= 0 && !peer_fresh(c, m, span_ms(c->set.lease_ms));
}

static bool wanted(const struct core *c, int i, const struct sync_set *now)
{
    member_id id = decided(c)->databases[i];
    const struct pg_standby *row = standby_row(c, id);
    const struct sync_member *listed = sync_set_find(now, id);
    int64_t ms = span_to_ms(instant_elapsed_least(c->now, c->upkeep.since[i]));
    bool off = !may_confirm(c, id) && may_leave(c, id, now);
    if (id == c->self || id == operation_leaving_member(c) || off || stalled(c, i) || is_slow(c, i))
        return false;
    if (!row)
        return listed && (ms < c->set.standby_timeout_ms || content_is_awaited(c, listed)) && !went_with_former(c, i);
    if ((!could_be_sealed(c, i) || lags(c, i)) && enough_are_heard(c))
        return false;
    if (listed && listed->dir == row->dir)
        return true;
    int m = member_index(c, id); /* a copy that is not consistent yet could not be sealed */
    if (m < 0 || c->peers[m].beat.pg.phase != PG_RECOVERY)
        return false;
    /* An old row may be that of a connection that has ended. */
    if (ms_since(c, c->upkeep.observed) > STALLS * (int64_t)c->set.standby_timeout_ms)
        return false;
    return ms >= SETTLE_MS && row->flush_lsn + LAG_MAX >= c->sample.lsn && !lags(c, i);
}

/* Will that standby qualify in a moment?  It has just begun to stream, or it is about to turn to this new primary. */
static bool is_arriving(const struct core *c, int i)
{
    const struct record *r = decided(c);
    member_id id = r->databases[i];
    int m = member_index(c, id);
    if (id == c->self || id == operation_leaving_member(c) || m < 0 || !may_confirm(c, id) || stalled(c, i) ||
        is_slow(c, i) || ms_since(c, c->upkeep.since[i]) >= c->set.standby_timeout_ms)
        return false;
    const struct pg_standby *row = standby_row(c, id);
    const struct pg_report *g = &c->peers[m].beat.pg;
    if (row)
        return row->flush_lsn + LAG_MAX >= c->sample.lsn;
    return c->judged.learnt && !c->upkeep.came[i] && peer_fresh(c, m, span_ms(c->set.lease_ms)) &&
           g->phase == PG_RECOVERY && g->lsn + LAG_MAX >= c->sample.lsn &&
           lineage_join(r, g->timeline, g->lsn) == JOIN_FOLLOW;
}

static bool any_is_arriving(const struct core *c)
{
    for (int i = 0; i < decided(c)->n_databases; i++)
        if (is_arriving(c, i))
            return true;
    return false;
}

/* It is configured never to be the primary. */
static bool is_barred(const struct core *c, member_id id)
{
    int i = member_index(c, id);
    return i >= 0 && c->peers[i].heard && c->peers[i].beat.pg.priority == 0;
}

/* Those that may be promoted alone, if they are enough.  A commit that only a standby without that right has confirmed delays a
 * takeover, because the successor must copy it first. */
static bool form_of_heirs(const struct core *c, const struct sync_member *could, unsigned n, struct sync_set *want)
{
    struct sync_member heirs[DATABASES_MAX];
    unsigned n_heirs = 0;
    for (unsigned i = 0; i < n; i++)
        if (!is_barred(c, could[i].id))
            heirs[n_heirs++] = could[i];
    return n_heirs < n && two_sites_form(c, heirs, near_keep(c, heirs, n_heirs), want) && !MUTANT(BARRED_CONFIRMS);
}

enum supply { SUPPLY_UNSETTLED, SUPPLY_SHORT, SUPPLY_ENOUGH };

/* Forms the set that the standbys seen now deserve. */
static enum supply form_of_standbys(const struct core *c, struct sync_set *want)
{
    const struct record *r = decided(c);
    const struct sync_set *now = &r->sync[0];
    enum durability durability = operation_durability(c);
    struct sync_member could[DATABASES_MAX];
    unsigned n = 0;
    for (int i = 0; durability != DURABILITY_ASYNC && i < r->n_databases; i++) {
        if (!wanted(c, i, now))
            continue;
        const struct pg_standby *row = standby_row(c, r->databases[i]);
        if (!row)
            return SUPPLY_UNSETTLED; /* gone for a moment: it comes back or goes, but no joint names what is not streaming */
        could[n++] = (struct sync_member){.id = r->databases[i], .dir = row->dir};
    }
    n = near_keep(c, could, sick_standbys_leave_out(c, could, n));
    bool is_enough = form_of_heirs(c, could, n, want) || two_sites_form(c, could, n, want);
    return is_enough || (want->n > 0 && durability != DURABILITY_STRICT) ? SUPPLY_ENOUGH : SUPPLY_SHORT;
}

static bool lacks_standby(const struct core *c)
{
    struct sync_set want;
    return form_of_standbys(c, &want) == SUPPLY_SHORT && !any_is_arriving(c);
}

/* The set that should be next; false when it should stay as it is. */
static bool desired(const struct core *c, struct sync_set *want)
{
    enum supply supply = form_of_standbys(c, want);
    if (supply == SUPPLY_UNSETTLED)
        return false;

    if (supply == SUPPLY_ENOUGH) {
        standing_in_add_witness(c, want);
    } else if (!c->standing_in.lacks_standby || !standing_in_form_set(c, want)) {
        if (operation_durability(c) == DURABILITY_STRICT)
            return false;
        if (may_go_alone(c) && (any_is_arriving(c) || standing_in_is_expected(c)) && !commit_is_overdue(c))
            return false;
    }
    return !sync_set_equal(want, &decided(c)->sync[0]);
}

bool syncset_is_settled(const struct core *c)
{
    struct sync_set want;
    return !decided(c)->joint && !desired(c, &want);
}

static const struct sync_set *target(const struct core *c)
{
    const struct record *r = decided(c);
    return r->joint && !c->upkeep.backwards ? &r->sync[1] : &r->sync[0];
}

static bool caught_up(const struct core *c, const struct sync_set *set)
{
    int n = sync_set_find(set, c->self) ? 1 : 0;
    for (int i = 0; i < set->n; i++) {
        const struct pg_standby *row = standby_row(c, set->m[i].id);
        if (row && row->dir == set->m[i].dir && row->flush_lsn >= c->upkeep.in_force)
            n++;
    }
    return n >= set->k;
}

static bool member_is_slow(const struct core *c, member_id id)
{
    if (id == c->standing_in.order.witness)
        return c->standing_in.obstacle == LOG_SLOW;

    for (int i = 0; i < decided(c)->n_databases; i++)
        if (decided(c)->databases[i] == id)
            return is_slow(c, i);
    return false;
}

/* Are k of that set here, with the directories that it lists?  Those re-cloned since are others. */
static bool satisfiable(const struct core *c, const struct sync_set *set)
{
    int n = sync_set_find(set, c->self) ? 1 : 0;
    for (int i = 0; i < set->n; i++) {
        const struct pg_standby *row = standby_row(c, set->m[i].id);
        if (row && row->dir == set->m[i].dir && !member_is_slow(c, row->id))
            n++;
    }
    return set->n && n >= set->k;
}

static void leave_joint(struct core *c, const struct sync_set *to)
{
    struct record want = *decided(c);
    struct sync_set only = *to;
    want.version++;
    /* Out of async only with the set that this joint has led to: before, nothing was protected. */
    if (want.durability == DURABILITY_ASYNC && only.n && to == &decided(c)->sync[1])
        want.durability = operation_durability(c);
    want.joint = false;
    want.sync[0] = only;
    memset(&want.sync[1], 0, sizeof want.sync[1]);
    if (propose_change(c, &want))
        c->upkeep.backwards = false;
}

/* Under strict commits go on waiting without a set, so leaving it is only a step towards one that can confirm.  Where none can be
 * formed it is left for nothing: those that are listed may come back, and from an empty set nobody takes over. */
static bool another_could_confirm(const struct core *c)
{
    if (standing_in_find_row(c) != NULL && !c->sample.closed)
        return true;

    struct fitness fit = syncset_assess_streaming(c, MEMBER_NONE);
    return fit.copies > 0 && fit.sites >= decided(c)->commit_sites;
}

/* A joint that cannot go on: nobody of the new set is left.  Back to the old one; or, when that cannot be either and the
 * durability allows it, to nobody. */
static void joint_stuck(struct core *c)
{
    struct upkeep *u = &c->upkeep;
    const struct sync_set nobody = {0};
    if (instant_is_never(u->turned))
        u->turned = c->now;
    int64_t ms = span_to_ms(instant_elapsed_least(c->now, u->turned));
    bool urgent = commit_is_overdue(c) && !satisfiable(c, target(c));
    if ((ms < 2 * (int64_t)c->set.standby_timeout_ms && !urgent) || MUTANT(JOINT_NO_WAY_BACK))
        return;
    bool hope = satisfiable(c, &decided(c)->sync[0]) || satisfiable(c, &decided(c)->sync[1]);
    if (!hope && (decided(c)->durability != DURABILITY_STRICT || another_could_confirm(c))) {
        event_emit(c, EV_SYNC_NONE_LISTED);
        leave_joint(c, &nobody);
    } else if (u->backwards || decided(c)->sync[0].n) {
        u->backwards = !u->backwards;
        u->turned = c->now;
        u->running = false;
        sync_order_give(c);
    }
}

/* A primary of an earlier release takes a listed witness for a database server, and leaves it among those.  Its
 * replication slot would retain WAL for ever. */
static bool drop_stray_witness(struct core *c)
{
    const struct record *r = decided(c);
    for (int i = 0; i < r->n_databases; i++) {
        const struct member *m = member_of(c, r->databases[i]);
        if (m == NULL || m->role != ROLE_WITNESS || seal_needed(r, m->id))
            continue;

        struct record want = *r;
        want.version++;
        want.n_databases--;
        memmove(&want.databases[i], &want.databases[i + 1], (size_t)(want.n_databases - i) * sizeof(member_id));
        return propose_change(c, &want);
    }
    return false;
}

static void change_set(struct core *c)
{
    struct sync_set want;
    if (!desired(c, &want))
        return;
    struct record r = *decided(c);
    r.version++;
    if (want.n == 0 || MUTANT(SYNC_WITHOUT_JOINT)) {
        r.sync[0] = want;
        if (want.n == 0)
            event_emit(c, EV_SYNC_EMPTY);
    } else {
        r.joint = true;
        r.sync[1] = want;
    }
    if (propose_change(c, &r))
        c->upkeep.backwards = false;
}

/* Only PostgreSQL's checkpointer releases the commits that wait for a set which was given up, and after a promotion it is busy.
 * A takeover needs our seal whether the set lists only us or nobody, so emptying it early closes no way out. */
bool syncset_precedes_promotion(const struct core *c)
{
    const struct record *r = decided(c);
    const struct release *last = &c->disk.release;
    bool is_handover = c->disk.has_release && last->term + 1 == r->term && last->successor != MEMBER_NONE;
    int n_standbys = r->sync[0].n - (record_find_witness(r) != MEMBER_NONE);
    if (c->sample.phase != PG_RECOVERY || c->goal.kind == GOAL_PROMOTE || c->disk.served_term == r->term ||
        c->hold.failing || !may_go_alone(c) || r->joint || n_standbys != 1 || !directory_is_listed(c, r) ||
        standing_in_is_expected(c) || is_handover || ms_since(c, c->hold.began) > c->set.promote_timeout_ms / 4)
        return false;
    return !members_have_standby(c);
}

void syncset_drive(struct core *c)
{
    const struct record *r = decided(c);
    if (lease_held(c) && !c->disk.has_own && syncset_precedes_promotion(c)) {
        struct record alone = *r;
        alone.version++;
        alone.sync[0] = (struct sync_set){0};
        if (propose_change(c, &alone))
            event_emit(c, EV_SYNC_EMPTY);
    }
    if (!lease_held(c) || c->sample.phase != PG_PRIMARY || c->sample.frozen || !c->sample.answering)
        return;
    /* A checkpoint may be long, and what was announced so far is nothing. */
    bool busy = c->operation.phase != OPERATION_NONE && c->operation.phase != OPERATION_AMEND &&
                c->operation.phase != OPERATION_CHECKPOINT;
    if (c->proposer.phase != PROPOSER_IDLE || c->disk.has_own || busy)
        return;
    if (r->system_id == 0 || c->sample.timeline != r->timeline)
        return;
    two_sites_tell(c);
    c->standing_in.lacks_standby = c->standing_in.order.witness != MEMBER_NONE && lacks_standby(c);
    bool withdrawn = c->drift.withdraw;
    if (drift_withdraw_set(c))
        return;
    /* A withdrawn set is formed again at once, so that PostgreSQL is not told in between to wait for nobody. */
    if (withdrawn)
        change_set(c);
    if (c->proposer.phase != PROPOSER_IDLE)
        return;
    if (instant_is_never(c->upkeep.began))
        c->upkeep.began = c->now;
    bool force = sync_order_follow(c);
    if (!r->joint) {
        c->upkeep.turned = instant_never();
        c->upkeep.backwards = false;
        if (force && !drop_stray_witness(c))
            change_set(c);
        return;
    }
    if ((force && caught_up(c, target(c))) || MUTANT(JOINT_NO_CATCHUP))
        leave_joint(c, target(c));
    else
        joint_stuck(c);
}
