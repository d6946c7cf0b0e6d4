/* lateness.c: see lateness.h. */
#include "policy/lateness.h"

/* A tick is the longest write that give_up_disk_is_quick() always accepts.  NOTABLE_TICKS of the RECENT_TICKS
 * is a smaller share than that at which a primary is given up for limping. */
enum { TICKS_PER_PATIENCE = 3, LEAST_TICK_MS = 1000, RECENT_TICKS = 10, NOTABLE_TICKS = 4 };

static uint64_t mask_newest(int64_t ticks)
{
    return (UINT64_C(1) << (ticks < LATENESS_TICKS ? ticks : LATENESS_TICKS)) - 1;
}

void lateness_note(struct lateness *l, instant now, int64_t waited_ms, int64_t patience_ms)
{
    int64_t tick_ms = patience_ms / TICKS_PER_PATIENCE;
    if (tick_ms < LEAST_TICK_MS)
        tick_ms = LEAST_TICK_MS;

    int64_t now_ms = now.boot_ns / 1000000;
    int64_t passed = now_ms / tick_ms - l->tick;
    l->marks = passed >= 0 && passed < LATENESS_TICKS ? l->marks << passed : 0;
    l->tick += passed;

    if (waited_ms > tick_ms)
        l->marks |= mask_newest(l->tick - (now_ms - waited_ms) / tick_ms);
}

int lateness_count(const struct lateness *l, int ticks)
{
    int count = 0;
    for (uint64_t rest = l->marks & mask_newest(ticks); rest != 0; rest &= rest - 1)
        count++;
    return count;
}

bool lateness_is_notable(const struct lateness *l)
{
    return lateness_count(l, RECENT_TICKS) >= NOTABLE_TICKS;
}
