#include "node/pg/health/pg_commit_wait.h"

#include <stdio.h>
#include <string.h>

bool pg_commit_wait_is_long(struct pg_commits *c, const char *oldest, instant now, int64_t limit_ms)
{
    if (!oldest[0] || strcmp(oldest, c->oldest) != 0) {
        snprintf(c->oldest, sizeof c->oldest, "%s", oldest);
        c->since = now;
    }
    return oldest[0] && span_to_ms(instant_elapsed_least(now, c->since)) > limit_ms;
}
