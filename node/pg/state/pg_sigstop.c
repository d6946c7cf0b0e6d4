#include "node/pg/state/pg_sigstop.h"

#include "mesh/io/system/procfs.h"

#include <stdlib.h>

enum { PIDS_MAX = 8192 };

bool pg_sigstop_due(struct pg_halt *s, instant now)
{
    if (!instant_is_never(s->looked)) {
        int64_t ms = span_to_ms(instant_elapsed_least(now, s->looked));
        if (ms < PG_HALT_EVERY_MS)
            return false;
        /* After a long gap, count from zero again.  PostgreSQL answered meanwhile, or the agent was suspended. */
        if (ms > INT64_C(3) * PG_HALT_EVERY_MS)
            s->looks = 0;
    }
    s->looked = now;
    return true;
}

bool pg_sigstop_note(struct pg_halt *s, bool halted)
{
    s->looks = halted ? s->looks + 1 : 0;
    return s->looks >= PG_HALT_LOOKS;
}

bool pg_sigstop_look(const struct fence *f)
{
    pid_t *pids = f->cgroup[0] ? malloc(sizeof *pids * PIDS_MAX) : NULL;
    int n = pids ? fence_list(f, pids, PIDS_MAX) : 0, halted = 0;
    bool all = n < PIDS_MAX;
    for (int i = 0; all && i < n; i++) {
        struct procfs_stat s = {0}; /* A process that is gone has no state. */
        procfs_read_stat(pids[i], &s);
        if (s.state == '\0' || s.state == 'Z' || s.state == 'X')
            continue;
        all = s.state == 'T';
        halted += all;
    }
    free(pids);
    return all && halted > 0;
}
