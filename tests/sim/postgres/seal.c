/* seal.c: WAL that cannot be read, and WAL that one sealed standby copies from another. */
#include "tests/sim/sim.h"

enum { DAMAGE_DEPTH = 4000 };

lsn_t seal_readable_end(const struct pg *p)
{
    return p->damaged_at && p->damaged_at < p->at.lsn ? p->damaged_at : p->at.lsn;
}

enum pg_replay seal_replay_state(const struct pg *p)
{
    if (p->delay_ns || p->replay >= p->at.lsn)
        return PG_REPLAY_DONE;
    return p->replay < seal_readable_end(p) ? PG_REPLAY_RUNS : PG_REPLAY_STUCK;
}

/* An even `arg` damages the next record to be replayed.  An odd one damages a record before that, which is
 * found only because PostgreSQL restarts. */
void seal_damage_wal(struct world *w, int i, uint32_t arg)
{
    struct pg *p = &w->m[i].pg;
    if (p->phase != PG_RECOVERY || p->delay_ns || p->damaged_at)
        return;
    lsn_t at = arg % 2 ? p->replay - 1 - arg % DAMAGE_DEPTH : p->replay;
    if (at <= p->consistent || at <= w->branch[wal_normal(w, p->at).branch].fork)
        return;
    if (at < p->replay)
        pg_kill(w, i);
    p->damaged_at = p->replay = p->replay_next = at;
}

bool seal_copy_wal(struct world *w, int i)
{
    struct pg *p = &w->m[i].pg;
    int from = world_index(w, p->goal.fetch_from);
    if (w->log[from].exists)
        return log_copy_wal(w, from, i);

    const struct pg *source = &w->m[from].pg;
    bool answers = w->m[from].host_up && !w->m[from].vm_until && source->phase == PG_RECOVERY &&
                   !source->hung && !source->no_sessions && !w->repl[i][from].cut && !w->repl[from][i].cut;
    bool damaged = source->damaged_at >= p->at.lsn && source->damaged_at < p->goal.fetch_to;
    if (!answers || damaged || source->at.lsn < p->goal.fetch_to || !wal_holds(w, source->at, p->at))
        return false;
    p->at = wal_normal(w, (struct content){source->at.branch, p->goal.fetch_to});
    TELL(w, "%s copies WAL from %s up to %llx", world_name(w, i), world_name(w, from),
         (unsigned long long)p->at.lsn);
    return true;
}
