/* station_event.c: gives one event to a cluster's core and performs its effects.
 *
 * What the effects leave to do later, such as a roster to verify, is finished by station.c after its next step.
 * The files that react to such work can therefore raise events without calling back into station.c. */
#include "mesh/core/core.h"
#include "mesh/core/state/core_state.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/member/loop_state.h"

#include <stdarg.h>

enum { TELL_AGAIN_MS = 60000 };

bool station_is_due(instant *last, int64_t every_ms, instant now)
{
    if (!instant_is_never(*last) && instant_elapsed_least(now, *last).ns < span_ms(every_ms).ns)
        return false;
    *last = now;
    return true;
}

bool station_may_tell(instant *told, instant now)
{
    return station_is_due(told, TELL_AGAIN_MS, now);
}

void station_report(struct station *s, enum log_level level, uint64_t term, const char *name,
                    const char *format, ...)
{
    char text[TEXT_SIZE * 3];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    log_event(level, name, "%s", text);
    journal_event(&s->journal, term, name, text);
}

/* The kernel is asked once for many steps. */
static uint64_t draw_entropy(struct loop *l)
{
    if (l->n_entropy == 0) {
        keys_random(l->entropy, sizeof l->entropy);
        l->n_entropy = ENTROPY_KEPT;
    }
    return l->entropy[--l->n_entropy];
}

/* A frame that waits names its recipients by their positions among the members, which a new roster can change. */
static void step_with_roster(struct station *s, const struct event *e)
{
    member_id before[MEMBERS_MAX];
    int n = s->core->n_members;
    for (int i = 0; i < n; i++)
        before[i] = s->core->members[i].id;
    core_step(s->core, e, s->loop->effects);
    for (int i = 0; i < n; i++)
        if (i >= s->core->n_members || s->core->members[i].id != before[i])
            effect_queue_discard(&s->waiting, EFFECT_SEND);
}

void station_take_event(struct station *s, struct event *e)
{
    e->entropy = draw_entropy(s->loop);
    e->wall_s = (uint64_t)(clock_wall_us() / 1000000);
    if (e->kind == EVENT_ROSTER)
        step_with_roster(s, e);
    else
        core_step(s->core, e, s->loop->effects);
    station_perform(s);
}
