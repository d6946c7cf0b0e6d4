#include "mesh/core/commands/successor.h"

#include "mesh/core/commands/switchover.h"
#include "mesh/core/consensus/candidates.h"

member_id successor_choose_among(const struct core *c, uint32_t among)
{
    struct succession s;
    char detail[TEXT_SIZE * 2];

    candidates_describe(c, OCCASION_SWITCHOVER, decided(c), &s);
    for (int i = 0; i < s.n; i++) {
        s.of[i].eligible = (among >> i & 1) && c->members[i].role == ROLE_DATABASE &&
                           switchover_barred(c, c->members[i].id, detail, sizeof detail) == ANSWER_NONE;
        s.of[i].same_site = false; /* A switchover that nobody confirms follows the priority. */
    }

    /* PostgreSQL reports all its standbys at one moment, whereas their heartbeats differ in age. */
    for (const struct pg_standby *row = c->sample.standbys; row < c->sample.standbys + c->sample.n_standbys;
         row++) {
        int i = member_index(c, row->id);
        if (i >= 0 && row->flush_lsn > s.of[i].sealed.lsn)
            s.of[i].sealed.lsn = row->flush_lsn;
    }

    int who = succession_choose(&s).who;
    return who < 0 ? MEMBER_NONE : c->members[who].id;
}

member_id successor_choose(const struct core *c)
{
    return successor_choose_among(c, UINT32_MAX);
}
