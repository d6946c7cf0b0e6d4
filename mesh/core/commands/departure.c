/* departure.c: see departure.h. */
#include "mesh/core/commands/departure.h"

#include "mesh/core/commands/successor.h"
#include "mesh/core/commands/switchover.h"
#include "mesh/core/primary/trouble.h"
#include "mesh/core/trouble/trouble_news.h"

#include <stdio.h>

/* How long to keep trying to begin the switchover.  A change of the cluster state, or another command, blocks a
 * switchover only briefly. */
enum { SUCCESSOR_MS = 2000 };

void departure_begin(struct core *c)
{
    if (c->departure.phase == DEPARTURE_NONE)
        c->departure = (struct departure){.phase = DEPARTURE_WANTED, .since = c->now};
}

static bool may_begin(const struct core *c)
{
    return c->operation.phase == OPERATION_NONE && decided(c)->switchover_to == MEMBER_NONE && lease_held(c);
}

static void begin_switchover(struct core *c, member_id to, const char *why)
{
    struct command m = {.who = c->self,
                        .id = c->entropy,
                        .base = decided_ballot(c),
                        .term = decided(c)->term,
                        .kind = COMMAND_SWITCHOVER,
                        .target = to};

    snprintf(m.why, sizeof m.why, "%s", why);
    switchover_begin(c, &m, c->self);
}

static void leave_if_ailing(struct core *c)
{
    const char *why;
    uint32_t targets = may_begin(c) && c->hold.ready ? trouble_advise_switchover(c, &why) : 0;
    member_id to = targets != 0 ? successor_choose_among(c, targets) : MEMBER_NONE;
    if (to == MEMBER_NONE)
        return;

    event_emit(c, EV_PRIMARY_AILING, .reason = why, .to = member_name(c, to));
    trouble_news_note_switchover(c, decided(c)->term);
    begin_switchover(c, to, SWITCHOVER_AILING_WHY);
}

static void try_switchover(struct core *c)
{
    member_id to = may_begin(c) ? successor_choose(c) : MEMBER_NONE;
    if (to != MEMBER_NONE) {
        begin_switchover(c, to, "");
        c->departure.phase = DEPARTURE_SWITCHING;
    } else if (instant_elapsed_least(c->now, c->departure.since).ns > span_ms(SUCCESSOR_MS).ns) {
        c->departure.phase = DEPARTURE_READY;
    }
}

void departure_drive(struct core *c)
{
    switch (c->departure.phase) {
    case DEPARTURE_NONE: leave_if_ailing(c); break;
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
