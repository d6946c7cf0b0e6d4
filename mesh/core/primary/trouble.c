/* trouble.c: see trouble.h. */
#include "mesh/core/primary/trouble.h"

#include "mesh/core/consensus/takeover.h"
#include "mesh/core/state/members.h"
#include "mesh/core/trouble/trouble_news.h"
#include "mesh/core/state/vote_file.h"

/* The PostgreSQL manager needs a moment to begin a clean shutdown, and the guard must not kill the server before. */
enum { SHUT_DOWN_MS = 2000 };

static int64_t count_ms(const struct core *c, instant since)
{
    return instant_is_never(since) ? INT64_MAX : span_to_ms(instant_elapsed_least(c->now, since));
}

/* Returns the members whose disks are quick, as a mask.  An election needs only our vote, and not our data.  A released version does not report its disk, but it falls
 * silent if its vote file's disk stalls. */
static uint32_t find_quick_members(const struct core *c, int64_t silent_ms)
{
    uint32_t mask = 0;
    for (int i = 0; i < c->n_members; i++) {
        uint32_t ms = i == c->self_index ? vote_file_measure_write(c) : c->peers[i].beat.disk_ms;
        if (give_up_disk_is_quick(ms, silent_ms, c->set.answer_timeout_ms))
            mask |= 1U << i;
    }
    return mask;
}

void trouble_observe(struct core *c, int64_t silent_ms)
{
    struct trouble_watch *w = &c->hold.watch;
    uint32_t quick = find_quick_members(c, silent_ms);
    uint32_t all = (uint32_t)((1ULL << c->n_members) - 1);
    /* What happened while this process stood still is not known, so that time does not count as idleness. */
    if (c->sample.busy || c->pause.ended_now)
        w->worked = c->now;
    if (!give_up_disk_is_quick(vote_file_measure_disks(c), 0, c->set.answer_timeout_ms))
        w->own_disk_slow = c->now;
    if (quick != all && takeover_is_open_to(c, all) && !takeover_is_open_to(c, quick) &&
        !MUTANT(SLOW_SUCCESSOR))
        w->successor_slow = c->now;

    bool is_ailing =
        c->sample.phase == PG_PRIMARY && !give_up_disk_is_quick(silent_ms, 0, c->set.answer_timeout_ms);
    c->speech.beat_now |= is_ailing && !w->is_ailing;
    w->is_ailing = is_ailing;
    if (is_ailing && !c->hold.failing)
        vote_file_test(c);
}

/* Tells whether the voters that have not said that they shut down are too few for an election. */
static bool have_voters_left(const struct core *c)
{
    const struct voters *v = &decided(c)->voters;
    uint32_t remain = 0;
    bool any = false;
    for (int i = 0; i < v->n; i++) {
        int m = member_index(c, v->v[i].id);
        bool has_left = m >= 0 && m != c->self_index && c->peers[m].beat.farewell;
        any |= has_left;
        if (!has_left && m != c->self_index)
            remain |= 1U << i;
    }
    return any && !quorum_reached(v, remain);
}

static bool is_forced(const struct core *c)
{
    for (int i = 0; i < c->n_members; i++) {
        const struct heartbeat *h = &c->peers[i].beat;
        if (h->forcing && h->decided_term == decided(c)->term && c->members[i].role == ROLE_DATABASE &&
            peer_fresh(c, i, span_ms(c->set.lease_ms)))
            return true;
    }
    return false;
}

static enum remedy choose_remedy(const struct core *c, enum trouble trouble, int64_t lasted_ms,
                                 int64_t patience_ms)
{
    const struct trouble_watch *w = &c->hold.watch;
    /* When a shared stall ends, the standby's disk answers a moment before the primary does. */
    bool disks_are_quick = count_ms(c, w->successor_slow) > c->set.answer_timeout_ms;
    return give_up_choose_remedy(
        &(struct trouble_facts){.trouble = trouble,
                                .lasted_ms = lasted_ms,
                                .patience_ms = patience_ms,
                                .idle_ms = count_ms(c, w->worked),
                                .own_disk_ms = count_ms(c, w->own_disk_slow),
                                .has_successor = disks_are_quick && takeover_is_open_to(c, UINT32_MAX),
                                .needs_order = takeover_needs_order(c),
                                .is_forced = is_forced(c),
                                .voters_left = have_voters_left(c),
                                .repeats = trouble_news_count_repeats(c)});
}

bool trouble_needs_kill(const struct core *c, enum trouble trouble, int64_t lasted_ms, int64_t patience_ms)
{
    return choose_remedy(c, trouble, lasted_ms, patience_ms) == REMEDY_KILL;
}

void trouble_await_lease(struct core *c)
{
    struct trouble_watch *w = &c->hold.watch;
    if (lease_held(c) || !c->hold.asking) {
        w->lapsed = instant_never();
        w->shuts_down = false;
        return;
    }
    if (instant_is_never(w->lapsed))
        w->lapsed = c->now;
    int64_t lasted_ms = count_ms(c, w->lapsed);
    enum remedy remedy = choose_remedy(c, TROUBLE_NO_LEASE, lasted_ms, 0);
    if (remedy == REMEDY_SHUT_DOWN && !w->shuts_down && c->sample.frozen) {
        w->shuts_down = true;
        event_emit(c, EV_VOTERS_LEFT, .term = decided(c)->term);
    }
    bool waits = remedy == REMEDY_WAIT || (w->shuts_down && lasted_ms < GIVE_UP_FROZEN_MS + SHUT_DOWN_MS);
    if (!waits || count_ms(c, w->guard_told) < span_to_ms(beat_interval(c)))
        return;
    /* The request is short and is repeated, so that the guard does not wait for long if this agent dies. */
    w->guard_told = c->now;
    struct effect *e = effect_add(c, EFFECT_STAY_FROZEN);
    e->until = instant_add(c->now, span_ms(c->set.lease_ms));
    e->term = decided(c)->term;
}
