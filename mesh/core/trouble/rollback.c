#include "mesh/core/trouble/rollback.h"

/* Remembers how far a standby has replayed, because that position is the end of a flushed WAL record.  The received
 * position may lie inside a record, which an ordinary crash can remove, and that would look like a rollback. */
void rollback_hear(struct peer *p)
{
    const struct pg_report *g = &p->beat.pg;
    if (g->dir != p->replayed.dir || g->phase == PG_PRIMARY)
        p->replayed = (struct replayed){.dir = g->dir};
    if (g->phase == PG_RECOVERY && g->replay_lsn > p->replayed.lsn)
        p->replayed.lsn = g->replay_lsn;
}

void rollback_fill(const struct core *c, struct heartbeat *h)
{
    for (int i = 0; i < c->n_members && h->behind.n < DATABASES_MAX; i++) {
        const struct peer *p = &c->peers[i];
        if (p->replayed.dir != 0 && p->beat.pg.lsn < p->replayed.lsn)
            h->behind.of[h->behind.n++] = p->replayed;
    }
}

bool rollback_is_proven(const struct core *c)
{
    if (!c->sample.sealed || c->disk.dir == 0 || is_primary(c) || MUTANT(REMINDER_IGNORED))
        return false;
    for (int i = 0; i < c->n_members; i++) {
        const struct heartbeat *h = &c->peers[i].beat;
        for (int k = 0; h->votes && k < h->behind.n; k++)
            if (h->behind.of[k].dir == c->disk.dir && h->behind.of[k].lsn > c->sample.lsn)
                return true;
    }
    return false;
}
