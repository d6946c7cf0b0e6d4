/* core_state.c: lookups, this member's permissions, and the list of effects.  All other files of the core use
 * these helpers, which decide nothing themselves. */
#include "mesh/core/state/core_state.h"

#include <assert.h>
#include <string.h>

/* ---- looking up ------------------------------------------------------------------------------------------------ */

int member_index(const struct core *c, member_id id)
{
    for (int i = 0; i < c->n_members; i++)
        if (c->members[i].id == id)
            return i;
    return -1;
}

const struct member *member_of(const struct core *c, member_id id)
{
    int i = member_index(c, id);
    for (int k = 0; i < 0 && k < c->roster.n_operators; k++)
        if (c->roster.operators[k].id == id)
            return &c->roster.operators[k];
    return i < 0 ? NULL : &c->members[i];
}

const char *member_name(const struct core *c, member_id id)
{
    const struct member *m = member_of(c, id);
    return m ? m->name : "nobody";
}

uint32_t mask_of(const struct core *c, member_id id)
{
    int i = member_index(c, id);
    return i < 0 ? 0 : 1u << i;
}

uint32_t mask_core(const struct core *c)
{
    uint32_t mask = 0;
    for (int i = 0; i < c->n_members; i++)
        if (i != c->self_index && !role_is_person(c->members[i].role) && !c->members[i].revoked)
            mask |= 1u << i;
    return mask;
}

uint32_t count_ms_since(const struct core *c, instant then)
{
    int64_t ms = span_to_ms(instant_elapsed_least(c->now, then));
    if (ms < 0)
        return 0;
    return ms < INT32_MAX ? (uint32_t)ms : INT32_MAX;
}

bool core_is_recent(const struct core *c, instant then, uint64_t ms)
{
    return !instant_is_never(then) && count_ms_since(c, then) < ms;
}

span beat_interval(const struct core *c)
{
    return span_us((int64_t)c->set.lease_ms * 1000 / BEATS_PER_LEASE);
}

/* ---- what this member may do ----------------------------------------------------------------------------------- */

bool is_primary(const struct core *c)
{
    return decided(c)->primary == c->self;
}

bool reform_awaited(const struct core *c)
{
    return c->reform.epoch > ballot_epoch(decided_ballot(c)) && !MUTANT(REFORM_IGNORED);
}

bool upgrade_undecided(const struct core *c)
{
    uint64_t now = decided(c)->system_id;
    return c->disk.has_own && now != 0 && c->disk.own.record.system_id != now;
}

bool reform_in_force(const struct core *c)
{
    return ballot_reforms(decided_ballot(c));
}

/* Tells whether the vote file can be trusted: it was not lost, and no member has seen a later state of it.  A
 * member that has forgotten its votes could vote twice. */
static bool store_is_intact(const struct core *c)
{
    return (c->vouching.done || MUTANT(NO_INCARNATION_CHECK)) && !c->disk.lost && !c->vouching.twin &&
           !reform_awaited(c);
}

bool may_vote(const struct core *c)
{
    const struct voter *v = record_voter(decided(c), c->self);
    if (MUTANT(AMNESIAC_VOTES))
        return v != NULL;
    return v && v->epoch == c->disk.epoch && store_is_intact(c);
}

bool may_join(const struct core *c)
{
    return !record_voter(decided(c), c->self) && store_is_intact(c);
}

bool in_quarantine(const struct core *c)
{
    return !instant_due_all(c->now, c->votes_from);
}

uint32_t quarantine_ms(const struct core *c)
{
    return in_quarantine(c) ? (uint32_t)span_to_ms(instant_elapsed_most(c->votes_from, c->now)) + 1 : 0;
}

bool term_is_released(const struct core *c)
{
    return c->disk.released_term >= decided(c)->term;
}

/* Tells whether this server has signed its final WAL position (a seal) for a failover whose ballot is above that
 * of the decided cluster state.  That failover may still succeed, and would lose any WAL written after the seal.
 * The primary must therefore get a higher ballot decided before it accepts writes. */
bool record_is_below_seal(const struct core *c)
{
    return ballot_cmp(c->disk.sealed_for, decided_ballot(c)) > 0 && !MUTANT(SERVE_BELOW_SEAL);
}

bool lease_held(const struct core *c)
{
    const struct hold *h = &c->hold;
    return is_primary(c) && h->term == decided(c)->term && h->confirmed && !term_is_released(c) &&
           !record_is_below_seal(c) && !reform_awaited(c) && !instant_is_never(h->until) &&
           !instant_due_any(c->now, h->until);
}

struct commit_risk commits_at_risk(const struct core *c)
{
    const struct drift_state *d = &c->drift;
    uint32_t names = d->withdraw ? DRIFT_SYNC_NAMES : 0;
    return (struct commit_risk){.drift = c->sample.drift | d->fresh.drift | d->batch.drift | names,
                                .cancelled = d->fresh.cancelled + d->batch.cancelled};
}

/* ---- effects --------------------------------------------------------------------------------------------------- */

/* Tells whether such an effect never rests on a write of the vote file.  A decision does not, because our own vote counts
 * only when it is stored. */
static bool is_independent(enum effect_kind kind)
{
    switch (kind) {
    case EFFECT_LEASE:
    case EFFECT_STAY_FROZEN:
    case EFFECT_STEP_FIND:
    case EFFECT_SENDER:
    case EFFECT_PERMIT:
    case EFFECT_ROUTE:
    case EFFECT_DECIDED:
    case EFFECT_EVENT:
    case EFFECT_ROSTER:
    case EFFECT_FATAL: return true;
    case EFFECT_STORE:
    case EFFECT_STORE_RISKS:
    case EFFECT_STEP_KEEP:
    case EFFECT_SEND:
    case EFFECT_GOAL:
    case EFFECT_SYNC:
    case EFFECT_ANSWER:
    case EFFECT_KEY: break;
    }
    return false;
}

struct effect *effect_add(struct core *c, enum effect_kind kind)
{
    struct effects *out = c->out;
    assert(out->n < EFFECTS_MAX);
    struct effect *e = &out->e[out->n++];
    memset(e, 0, offsetof(struct effect, goal));
    e->kind = kind;
    e->at_once = is_independent(kind);
    return e;
}

uint8_t *arena_find_room(struct core *c, size_t n)
{
    assert(c->out->used + n <= EFFECTS_ARENA);
    return c->out->arena + c->out->used;
}

void event_add(struct core *c, enum event_code code, const struct event_values *values,
               const struct command *m)
{
    /* If the list of effects is nearly full, drop the event, to leave room for the effects that the protocol
     * needs. */
    if (c->out->n > EFFECTS_MAX - 32)
        return;

    struct effect *e = effect_add(c, EFFECT_EVENT);
    e->name = event_row(code)->name;
    e->term = decided(c)->term;
    event_fill(&e->event, code, values);
    if (m == NULL)
        return;

    uint8_t *bytes = arena_find_room(c, STATEMENT_MAX);
    e->bytes = bytes;
    e->len = wire_put_command(bytes, m);
    assert(e->len <= STATEMENT_MAX);
    c->out->used += e->len;
}

uint8_t *body_find_room(struct core *c)
{
    return arena_find_room(c, FRAME_MAX) + FRAME_HEADER;
}
