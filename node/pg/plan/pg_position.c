#include "node/pg/plan/pg_position.h"

static lsn_t end_of(const struct pg_place *p)
{
    return p->received > p->replayed ? p->received : p->replayed;
}

bool pg_position_is_open(const struct pg_sample *s, const struct pg_place *p)
{
    bool moved = p->replayed != s->replay_lsn || (!s->sealed && end_of(p) != s->lsn);
    return moved && p->received_on == 0;
}

void pg_position_put(struct pg_sample *s, const struct pg_place *p, bool told)
{
    if (!told && pg_position_is_open(s, p))
        return;
    if (!told && p->received_on)
        s->timeline = p->received_on;
    s->replay_lsn = p->replayed;
    if (!s->sealed)
        s->lsn = end_of(p);
}
