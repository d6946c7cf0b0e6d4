/* witness_choice.c: see witness_choice.h. */
#include "mesh/core/primary/witness_choice.h"

#include "mesh/core/primary/two_sites.h"
#include "mesh/core/state/log_view.h"
#include "mesh/core/state/members.h"
#include "mesh/core/state/operation.h"

/* This is in units of standby_timeout, and the same as for a slow standby. */
enum { PROBATION = 3 };
/* Only an attempt shows whether a closed port has been opened, and a working witness leaves the set for that. */
enum { RETRY_MS = 10 * 60 * 1000 };

/* The worst comes first. */
enum fitness { UNFIT, FAILS_NOW, FAILED_BEFORE, ON_PROBATION, FIT };
enum placement { WITH_PRIMARY, WITH_STANDBY, APART, PLACEMENTS };

/* ---- one witness ---- */

static bool is_wanted(const struct core *c, member_id witness)
{
    const struct command *m = &c->operation.command;
    bool is_leaving = c->operation.phase == OPERATION_AMEND && m->target == witness &&
                      (m->kind == COMMAND_MEMBER_REMOVE || m->kind == COMMAND_VOTE_TAKE);
    bool is_too_near = operation_commit_sites(c) == 2 && two_sites_same_site(c, witness, c->self);

    return !is_leaving && !is_too_near;
}

enum log_obstacle witness_choice_find_obstacle(const struct core *c, member_id witness)
{
    return is_wanted(c, witness) ? log_view_find_obstacle(c, witness) : LOG_UNWANTED;
}

bool witness_choice_is_on_probation(const struct core *c, member_id witness)
{
    int i = member_index(c, witness);

    return i >= 0 &&
           core_is_recent(c, c->witness_choice.unfit[i], PROBATION * (uint64_t)c->set.standby_timeout_ms);
}

static bool is_in_other_site(const struct core *c, int i)
{
    return !two_sites_same_site(c, c->members[i].id, c->self);
}

bool witness_choice_blocks_failover(const struct core *c, member_id witness, member_id standby)
{
    return two_sites_same_site(c, witness, c->self) && !two_sites_same_site(c, standby, c->self) &&
           members_form_quorum(c, is_in_other_site) && !MUTANT(NEAR_WITNESS_LISTED);
}

/* ---- the choice ---- */

/* Tells whether the present witness has a trouble that only its use shows, and that another might not have. */
static bool fails_in_use(const struct core *c)
{
    const struct standing_in *s = &c->standing_in;
    if (s->obstacle == LOG_SLOW || s->obstacle == LOG_ABANDONED)
        return true;

    /* The sender may have been waiting for the previous witness to answer. */
    uint64_t attempt_ms = (uint64_t)c->set.answer_timeout_ms + c->set.standby_timeout_ms;
    return s->obstacle == LOG_SENDER_FAILS && c->sample.sender.state == SENDER_FAILED &&
           !core_is_recent(c, c->witness_choice.changed, attempt_ms);
}

/* Troubles that often pass get as much time as a standby's. */
static bool has_grace(const struct core *c)
{
    const struct standing_in *s = &c->standing_in;

    return instant_is_never(s->fit) ||
           (s->obstacle != LOG_UNWANTED && core_is_recent(c, s->fit, c->set.standby_timeout_ms));
}

static enum fitness judge_fitness(struct core *c, int i, member_id present)
{
    struct witness_choice *w = &c->witness_choice;
    member_id id = c->members[i].id;
    enum log_obstacle obstacle = witness_choice_find_obstacle(c, id);

    /* While we have no lease, the silence may be our own.  A witness that was restarted gets a new attempt. */
    if ((obstacle == LOG_SICK || obstacle == LOG_ABSENT) && lease_held(c) &&
        !instant_is_never(c->standing_in.fit)) {
        w->unfit[i] = c->now;
        w->failed[i] = instant_never();
    }

    if (id == present && has_grace(c))
        return FIT;
    if (obstacle != LOG_USABLE)
        return UNFIT;
    if (id == present && !fails_in_use(c))
        return FIT;
    if (id == present) {
        w->failed[i] = c->now;
        return FAILS_NOW;
    }
    if (core_is_recent(c, w->failed[i], RETRY_MS))
        return FAILED_BEFORE;
    return witness_choice_is_on_probation(c, id) ? ON_PROBATION : FIT;
}

static enum placement find_placement(const struct core *c, member_id witness)
{
    const struct record *r = decided(c);

    if (two_sites_same_site(c, witness, c->self))
        return WITH_PRIMARY;
    for (int i = 0; i < r->n_databases; i++)
        if (two_sites_same_site(c, witness, r->databases[i]))
            return WITH_STANDBY;
    return APART;
}

/* Among equals the listed witness comes first, and then the present one. */
static int rank_witness(struct core *c, int i, member_id present, bool is_idle)
{
    member_id id = c->members[i].id;
    bool is_listed = id == record_find_witness(decided(c));
    enum fitness fitness = judge_fitness(c, i, present);

    int rank = fitness == UNFIT ? 0 : (int)fitness * PLACEMENTS + (int)find_placement(c, id);
    bool works = is_listed ? fitness >= ON_PROBATION : id == present && fitness == FIT;

    /* Only the listed log can show that a restarted primary has lost WAL. */
    if ((works && !is_idle) || (is_listed && c->sample.closed))
        rank = (FIT + 1) * PLACEMENTS;
    return 4 * rank + 2 * is_listed + (id == present);
}

member_id witness_choice_update(struct core *c, bool is_idle)
{
    member_id listed = record_find_witness(decided(c));
    member_id present = c->witness_choice.witness != MEMBER_NONE ? c->witness_choice.witness : listed;
    member_id best = listed;
    int best_rank = -1;

    for (int i = 0; i < c->n_members; i++) {
        const struct member *m = &c->members[i];
        bool offers_log = m->role == ROLE_WITNESS && !m->revoked && log_view_find_news(c, m->id) != NULL;
        int rank = offers_log || m->id == listed ? rank_witness(c, i, present, is_idle) : -1;

        if (rank > best_rank) {
            best = m->id;
            best_rank = rank;
        }
    }

    if (best != present && present != MEMBER_NONE)
        c->witness_choice.changed = c->now;
    c->witness_choice.witness = best;
    return best;
}
