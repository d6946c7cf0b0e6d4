/* departure.c: see departure.h. */
#include "mesh/core/commands/departure.h"

#include "mesh/core/commands/successor.h"
#include "mesh/core/commands/switchover.h"

/* How long to keep trying to begin the switchover.  A change of the cluster state, or another command, blocks a
 * switchover only briefly. */
enum { SUCCESSOR_MS = 2000 };

void departure_begin(struct core *c)
{
    if (c->departure.phase == DEPARTURE_NONE)
        c->departure = (struct departure){.phase = DEPARTURE_WANTED, .since = c->now};
}

static void try_switchover(struct core *c)
{
    const struct record *r = decided(c);
    bool idle = c->operation.phase == OPERATION_NONE && r->switchover_to == MEMBER_NONE;
    member_id to = idle && lease_held(c) ? successor_choose(c) : MEMBER_NONE;
    if (to != MEMBER_NONE) {
        struct command m = {.who = c->self,
                            .id = c->entropy,
                            .base = decided_ballot(c),
                            .term = r->term,
                            .kind = COMMAND_SWITCHOVER,
                            .target = to};
        switchover_begin(c, &m, c->self);
        c->departure.phase = DEPARTURE_SWITCHING;
    } else if (instant_elapsed_least(c->now, c->departure.since).ns > span_ms(SUCCESSOR_MS).ns) {
        c->departure.phase = DEPARTURE_READY;
    }
}

void departure_drive(struct core *c)
{
    switch (c->departure.phase) {
    case DEPARTURE_NONE:
    case DEPARTURE_READY: break;
    case DEPARTURE_WANTED:
        if (!is_primary(c) || decided(c)->paused || c->set.observe_only)
            c->departure.phase = DEPARTURE_READY;
        else
            try_switchover(c);
        break;
    case DEPARTURE_SWITCHING:
        if (c->operation.phase == OPERATION_NONE)
            c->departure.phase = DEPARTURE_READY;
        break;
    }
}
