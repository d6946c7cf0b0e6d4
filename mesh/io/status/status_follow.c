#include "mesh/io/status/status_follow.h"

#include "mesh/core/state/core_state.h"
#include "mesh/core/state/members.h"
#include "mesh/io/system/status_text.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>

void status_follow_add(json_t *member, const struct core *c, member_id id)
{
    char system_id[24];
    int i = member_index(c, id);
    if (i < 0)
        return;
    const struct heartbeat *h = &c->peers[i].beat;
    const struct pg_following *own = &c->sample.following;
    bool self = id == c->self;
    unsigned state = self ? own->state : h->follow_state, flags = self ? own->flags : h->follow_flags;
    const char *source = self ? own->source : h->follow_source;
    uint64_t lag = self ? own->lag_bytes : h->follow_lag;
    if (state == FOLLOW_NONE)
        return;
    bool measured = (state == FOLLOW_STREAMING || state == FOLLOW_COMPLETE) && lag <= INT64_MAX;
    snprintf(system_id, sizeof system_id, "%" PRIu64, self ? c->sample.system_id : h->pg.system_id);
    json_object_set_new(member, "following",
                        json_pack("{s:s,s:o,s:o,s:s?,s:b,s:b}", "state", follow_state_name(state), "source",
                                  *source ? status_text(source) : json_null(), "lag_bytes",
                                  measured ? json_integer((json_int_t)lag) : json_null(), "system_id",
                                  *system_id == '0' ? NULL : system_id, "patroni",
                                  (flags & FOLLOW_PATRONI) != 0, "blocked", (flags & FOLLOW_BARRED) != 0));
}
