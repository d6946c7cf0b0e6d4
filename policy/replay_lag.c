/* replay_lag.c: see replay_lag.h. */
#include "policy/replay_lag.h"

#include <string.h>

/* If the primary was not heard for longer than this, the time of its next heartbeat no longer dates its
 * WAL. */
enum { GAP_MS = 2000 };

/* A position beyond the primary's was written by a former primary, and will never be replayed. */
static void drop_marks(struct replay_lag *l, const struct lag_observation *o)
{
    int kept = 0;
    for (int i = 0; i < l->n; i++)
        if (l->marks[i].lsn > o->replay_lsn && (o->primary_lsn == 0 || l->marks[i].lsn <= o->primary_lsn))
            l->marks[kept++] = l->marks[i];
    l->n = kept;
}

static int64_t measure_pair(const struct replay_lag *l, int first)
{
    return instant_elapsed_least(l->marks[first + 2].heard, l->marks[first].heard).ns;
}

/* Merges the two marks that cover the shortest time, so that the rest stay evenly spread over a long delay.  The
 * merged mark keeps the earlier time, because readers must not be told that stale data is fresh. */
static void merge_marks(struct replay_lag *l)
{
    int best = 0;
    for (int i = 1; i + 2 < l->n; i++)
        if (measure_pair(l, i) < measure_pair(l, best))
            best = i;
    l->marks[best].lsn = l->marks[best + 1].lsn;
    l->n--;
    memmove(&l->marks[best + 1], &l->marks[best + 2], (size_t)(l->n - best - 1) * sizeof l->marks[0]);
}

static void add_mark(struct replay_lag *l, const struct lag_observation *o)
{
    if (l->n == LAG_MARKS)
        merge_marks(l);
    bool after_gap =
        instant_is_never(l->heard) || span_to_ms(instant_elapsed_most(o->primary_heard, l->heard)) > GAP_MS;
    l->marks[l->n++] = (struct lag_mark){o->primary_lsn, o->primary_heard, after_gap};
}

void replay_lag_observe(struct replay_lag *l, const struct lag_observation *o, instant now)
{
    drop_marks(l, o);
    /* A position that is new with this observation may only be newer than the observation of the replay. */
    bool is_behind = l->n > 0;
    if (o->primary_lsn > (is_behind ? l->marks[l->n - 1].lsn : o->replay_lsn))
        add_mark(l, o);
    if (o->primary_lsn != 0)
        l->heard = o->primary_heard;

    l->since = is_behind ? l->marks[0].heard : instant_never();
    /* We did not watch this WAL being written, as after a restart, so only the time in its last commit can tell. */
    if (l->n > 0 && l->marks[0].after_gap && o->replay_age_ms > 0)
        l->since = instant_min(l->marks[0].heard, instant_sub(now, span_ms(o->replay_age_ms)));
}

uint32_t replay_lag_ms(const struct replay_lag *l, instant now)
{
    int64_t ms = instant_is_never(l->since) ? 0 : span_to_ms(instant_elapsed_most(now, l->since));
    return ms > UINT32_MAX ? UINT32_MAX : (uint32_t)ms;
}
