/* counter_handoff.c: what is counted here (watch.h) outlives us: the member keeps it for the next pgmesh-http that is started beside it.
 *
 * Asked for once, when the member first answers; given to it when something changed, at most once a second.  A member of an earlier
 * version keeps nothing: then the counts begin at 0. */
#include "mesh/http/server.h"

#include "mesh/http/model/member.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/system/json_fields.h"

enum {
    TIMEOUT_MS = 1000,
    AGAIN_LOOKS = 60 /* a member that was started anew has forgotten */
};

static bool take_kept(void *arg, json_t *answer, const char *why)
{
    struct http *h = arg;
    (void)why;
    h->keep.asking = false;
    if (answer == NULL)
        return true; /* asked again after the next look */
    watch_resume(&h->watch, FIELD(answer, kept));
    last_hour_resume(&h->course, FIELD(FIELD(answer, kept), course), clock_wall_us());
    h->keep.known = true;
    return true;
}

static bool take_done(void *arg, json_t *answer, const char *why)
{
    struct http *h = arg;
    (void)why;
    h->keep.asking = false;
    if (FIELD(answer, error) != NULL)
        h->keep.short_of_room = true;
    if (answer == NULL || FIELD(answer, error) != NULL)
        h->keep.looks = AGAIN_LOOKS;
    return true;
}

static json_t *kept_json(const struct http *h)
{
    json_t *kept = watch_json(&h->watch);
    if (!h->keep.short_of_room)
        json_object_set_new(kept, "course", last_hour_json(&h->course, clock_wall_us()));
    return kept;
}

void counter_handoff_run(struct http *h, instant now)
{
    struct keep *k = &h->keep;
    uint64_t counted = watch_failures(&h->watch) + h->watch.recoveries;
    k->looks++;
    if (k->asking)
        return;
    if (!k->known) {
        k->asking = member_ask(h->line, json_pack("{s:s}", "command", "keep"), TIMEOUT_MS, take_kept, h, now);
    } else if (counted != k->counted || k->looks >= AGAIN_LOOKS) {
        k->counted = counted;
        k->looks = 0;
        k->asking = member_ask(h->line, json_pack("{s:s, s:o}", "command", "keep", "kept", kept_json(h)),
                               TIMEOUT_MS, take_done, h, now);
    }
}
