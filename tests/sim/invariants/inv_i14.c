/* I14  If one member's disk is sick and the others could serve, they do so within a stated time, although it is never
 * repaired.  The plan states that time.  This takes the place of I6, which waits until every fault has ended. */
#include "tests/sim/sim.h"

enum { WATCHED_MS = 1000 };

void inv_i14_serves(struct world *w)
{
    if (w->now <= w->serves_from - MS(WATCHED_MS)) {
        w->good_acks = w->acks;
        return;
    }

    w->done = w->acks > w->good_acks;
    if (!w->done && w->now >= w->serves_from)
        violate(w, "I14", "no commit returns under %s, although the healthy members could serve",
                world_name(w, world_primary(w)));
}
