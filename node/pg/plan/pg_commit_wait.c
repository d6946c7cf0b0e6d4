#include "node/pg/plan/pg_commit_wait.h"

#include <stdio.h>
#include <string.h>

enum {
    /* The most that one interval between samples adds to a commit's waiting time.  A longer interval means that the
     * primary itself stalled, which is not the fault of a standby. */
    STEP_MAX_MS = 1000,
    /* Within this time of a wait's limit every sample is posted, so that the core can act on time. */
    NEAR_MS = 500
};

void pg_commit_wait_excuse(struct pg_commits *c, uint32_t epoch, bool primary_is_silent, instant now)
{
    if (epoch != c->epoch)
        *c = (struct pg_commits){.epoch = epoch};
    if (primary_is_silent)
        c->seen = now;
}

void pg_commit_wait_note(struct pg_commits *c, const char *oldest, lsn_t flushed, instant now)
{
    if (!oldest[0] || strcmp(oldest, c->oldest) != 0) {
        *c = (struct pg_commits){.seen = now, .lsn = flushed, .epoch = c->epoch};
        snprintf(c->oldest, sizeof c->oldest, "%s", oldest);
        return;
    }
    int64_t step_ms = span_to_ms(instant_elapsed_least(now, c->seen));
    c->waited_ms += (uint32_t)(step_ms < STEP_MAX_MS ? step_ms : STEP_MAX_MS);
    c->seen = now;
}

bool pg_commit_wait_nears_limit(const struct pg_commits *c, uint32_t standby_timeout_ms)
{
    return c->waited_ms > 0 && c->waited_ms + NEAR_MS > 2 * standby_timeout_ms &&
           c->waited_ms < 2 * standby_timeout_ms + NEAR_MS;
}

uint32_t pg_commit_wait_for_flush(struct pg_flush_wait *w, lsn_t primary_lsn, lsn_t standby_lsn,
                                  uint32_t epoch, instant now)
{
    if (standby_lsn >= primary_lsn)
        w->since = instant_never();
    else if (instant_is_never(w->since) || standby_lsn > w->standby_lsn || epoch != w->epoch)
        w->since = now;
    w->standby_lsn = standby_lsn;
    w->epoch = epoch;

    int64_t ms = instant_is_never(w->since) ? 0 : span_to_ms(instant_elapsed_least(now, w->since));
    return ms < UINT32_MAX ? (uint32_t)ms : UINT32_MAX;
}
