/* station_election.c: foresees a change of primary, so that the member can prepare its disk.
 *
 * Clients wait for about ten writes of vote files in a row.  A member sees that coming, because the primary is late,
 * is not ready or announces a switchover well before its lease ends.  It then converts its vote file to the format that
 * is quick to write (store.h), and converts it back afterwards.  Only speed depends on this forecast. */
#include "mesh/core/state/core_state.h"
#include "mesh/io/member/loop_state.h"

enum {
    /* The conversion back must not delay the new primary's first commits. */
    AFTERMATH_MS = 1000,
    /* A cluster that has no primary for this long is waiting for something other than the disks. */
    ELECTION_MAX_MS = 60000
};

static bool is_primary_steady(const struct core *c)
{
    const struct record *r = decided(c);
    int i = member_index(c, r->primary);

    if (i < 0 || r->switchover_to != MEMBER_NONE)
        return false;
    if (i == c->self_index)
        return c->hold.ready;

    /* A primary sends at least six heartbeats in each lease, so this allows for one that is lost. */
    const struct peer *p = &c->peers[i];
    return p->heard && p->beat.pg.ready && count_ms_since(c, p->at) < p->beat.request_ms * 2 / 5;
}

static bool is_recent(instant then, int64_t ms, instant now)
{
    return !instant_is_never(then) && !instant_due_any(now, instant_add(then, span_ms(ms)));
}

/* A member that stops or reloads may be followed by an earlier release, which needs the usual format. */
bool station_expects_election(const struct station *s, instant now)
{
    return s->running && !atomic_load(&s->loop->stop) && is_recent(s->unsteady_at, AFTERMATH_MS, now);
}

void station_watch_primary(struct station *s, instant now)
{
    if (s->core->role == ROLE_OBSERVER)
        return;

    /* A member that has just started has lost no primary, and needs its disk for other things. */
    if (is_primary_steady(s->core))
        s->steady_at = now;
    else if (is_recent(s->steady_at, ELECTION_MAX_MS, now))
        s->unsteady_at = now;
}
