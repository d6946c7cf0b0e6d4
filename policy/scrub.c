#include "policy/scrub.h"

enum scrub_state scrub_decide(const struct scrub_facts *f)
{
    /* A server that has just started needs its disk, and repeated failures must not cause endless scrubs. */
    int64_t rest_s = f->every_s < 60 ? f->every_s : 60;
    if (f->every_s == 0 || !f->has_checksums)
        return f->every_s == 0 ? SCRUB_OFF : SCRUB_NO_CHECKSUMS;
    if (f->age_s >= 0 && f->age_s < (f->is_wanted ? rest_s : f->every_s))
        return SCRUB_IDLE;
    if (f->is_held || (f->uptime_s >= 0 && f->uptime_s < rest_s))
        return SCRUB_PAUSED;
    return f->has_turn ? SCRUB_RUNNING : SCRUB_WAITING;
}

bool scrub_yields(unsigned own_state, member_id own, unsigned other_state, member_id other)
{
    return other_state > own_state || (other_state == own_state && other < own);
}
