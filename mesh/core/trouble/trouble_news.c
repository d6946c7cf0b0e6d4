/* trouble_news.c: see trouble_news.h. */
#include "mesh/core/trouble/trouble_news.h"

#include "mesh/core/state/members.h"
#include "mesh/core/state/vote_file.h"
#include "policy/give_up.h"

#include <stdio.h>
#include <string.h>

/* Heartbeats repeat a pause for PAUSE_TOLD_MS, for members that missed it.  The lease that is advised is
 * rounded up to LEASE_STEP_MS. */
enum { PAUSE_TOLD_MS = 60000, LEASE_STEP_MS = 100 };

const char TROUBLE_NO_ANSWER[] = "PostgreSQL does not answer";
const char TROUBLE_OFTEN_LATE[] = "PostgreSQL has been too slow to write for most of the time";

/* ---- terms that are given up ----------------------------------------------------------------------------------- */

unsigned trouble_news_count_repeats(const struct core *c)
{
    return core_is_recent(c, c->news.silent_at, GIVE_UP_DAMPED_MS) ? c->news.repeats : 0;
}

static void note_reason(struct core *c, uint64_t term, const char *reason)
{
    bool may_follow = strcmp(reason, TROUBLE_NO_ANSWER) == 0 ||
                      strstr(reason, TROUBLE_DISK_STALLED) != NULL || strcmp(reason, TROUBLE_OFTEN_LATE) == 0;
    if (term <= c->news.silent_term || !may_follow)
        return;
    c->news.repeats = trouble_news_count_repeats(c) + 1;
    c->news.silent_term = term;
    c->news.silent_at = c->now;
}

void trouble_news_note_switchover(struct core *c, uint64_t term)
{
    c->news.switched_term = term;
    c->news.switched_at = c->now;
}

bool trouble_news_has_switched_over(const struct core *c)
{
    return core_is_recent(c, c->news.switched_at, GIVE_UP_DAMPED_MS);
}

/* A primary that switches over of its own accord names itself in the place of an operator. */
static void note_release(struct core *c, const struct release *r)
{
    if (r->term == decided(c)->term)
        note_reason(c, r->term, r->reason);

    const char *by = release_ordered_by(r->reason);
    if (by != NULL && r->term > c->news.switched_term && strcmp(by, member_name(c, r->who)) == 0)
        trouble_news_note_switchover(c, r->term);
}

static member_id parse_heir(const struct core *c, const char *reason)
{
    size_t n = strlen(TROUBLE_FORCED);
    if (strncmp(reason, TROUBLE_FORCED, n) != 0)
        return MEMBER_NONE;

    const struct record *r = decided(c);
    for (int i = 0; i < r->n_databases; i++)
        if (strcmp(reason + n, member_name(c, r->databases[i])) == 0)
            return r->databases[i];
    return MEMBER_NONE;
}

member_id trouble_news_find_heir(const struct core *c, uint64_t term)
{
    if (c->news.failing_term == term && c->news.heir != MEMBER_NONE)
        return c->news.heir;
    return c->disk.has_release && c->disk.release.term == term ? c->disk.release.successor : MEMBER_NONE;
}

/* ---- pauses ---------------------------------------------------------------------------------------------------- */

void trouble_news_note_step(struct core *c, instant now)
{
    int64_t gap_ms = span_to_ms(instant_elapsed_most(now, c->stepped));
    c->pause.ended_now = gap_ms > c->set.lease_ms;
    /* The grants were renewed at most two beats before the pause, so a shorter one cannot have ended them. */
    if (!lease_held(c) || gap_ms < (int64_t)c->hold.ask_ms - 2 * span_to_ms(beat_interval(c)))
        return;
    c->pause.term = decided(c)->term;
    c->pause.ms = (uint32_t)(gap_ms < INT32_MAX ? gap_ms : INT32_MAX);
    c->pause.cost_term = instant_never();
}

static void tell_pause(struct core *c, member_id who, uint64_t term, uint32_t ms)
{
    if (term <= c->news.paused_term)
        return;
    c->news.paused_term = term;
    /* The lease must outlast the pause, the two beats before it, and the time to fence. */
    uint64_t lease_ms = ((uint64_t)ms + c->set.fence_ms) * BEATS_PER_LEASE / (BEATS_PER_LEASE - 2);
    event_emit(c, EV_PRIMARY_PAUSED, .primary = member_name(c, who), .term = term, .paused_ms = ms,
               .lease_ms = (lease_ms / LEASE_STEP_MS + 1) * LEASE_STEP_MS);
}

/* A pause explains a failover only if the lease did not return in between. */
static void judge_pause(struct core *c)
{
    struct own_pause *p = &c->pause;
    if (p->term == 0 || !instant_is_never(p->cost_term))
        return;
    if (decided(c)->term > p->term) {
        p->cost_term = c->now;
        tell_pause(c, c->self, p->term, p->ms);
    } else if (lease_held(c)) {
        p->term = 0;
    }
}

/* ---- heartbeats ------------------------------------------------------------------------------------------------ */

void trouble_news_fill(const struct core *c, struct heartbeat *h)
{
    h->disk_ms = vote_file_measure_disks(c);
    h->pg.preflight |= c->disks.findings;
    h->farewell = c->has_said_farewell;
    h->forcing = c->failover.armed && !c->failover.decided && c->failover.command.allow_data_loss;
    if (is_primary(c) && !term_is_released(c))
        h->ailing = c->hold.watch.is_ailing && !c->hold.failing;
    if (is_primary(c) && c->hold.failing)
        snprintf(h->failing, sizeof h->failing, "%s", c->hold.failing);
    if (core_is_recent(c, c->pause.cost_term, PAUSE_TOLD_MS)) {
        h->paused_term = c->pause.term;
        h->paused_ms = c->pause.ms;
    }
}

void trouble_news_hear(struct core *c, member_id from, const struct heartbeat *h)
{
    if (h->paused_term != 0 && h->paused_term < decided(c)->term)
        tell_pause(c, from, h->paused_term, h->paused_ms);
    if (from != decided(c)->primary || h->decided_term != decided(c)->term)
        return;

    if (!h->ailing)
        c->news.ailing_since = instant_never();
    else if (instant_is_never(c->news.ailing_since))
        c->news.ailing_since = c->now;

    /* A primary may serve with a sick disk for days.  The routine tests of our disk are enough then. */
    bool is_chronic = h->pg.ready && (h->pg.preflight & PREFLIGHT_SICK);
    if (h->ailing && !is_chronic && may_vote(c))
        vote_file_test(c, count_ms_since(c, c->news.ailing_since));

    if (h->failing[0] == '\0' || h->decided_term <= c->news.failing_term)
        return;
    c->news.failing_term = h->decided_term;
    c->news.heir = parse_heir(c, h->failing);
    note_reason(c, h->decided_term, h->failing);
    event_emit(c, EV_PRIMARY_GIVES_UP, .primary = member_name(c, from), .term = h->decided_term,
               .reason = h->failing);
}

bool trouble_news_is_ailing(const struct core *c)
{
    int i = member_index(c, decided(c)->primary);
    return i >= 0 && peer_fresh(c, i, span_ms(c->set.lease_ms)) && c->peers[i].beat.ailing;
}

void trouble_news_drive(struct core *c)
{
    if (is_primary(c) && c->hold.failing)
        note_reason(c, decided(c)->term, c->hold.failing);
    if (c->disk.has_release)
        note_release(c, &c->disk.release);
    judge_pause(c);
}
