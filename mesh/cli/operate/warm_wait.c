#include "mesh/cli/operate/warm_wait.h"

#include <poll.h>

#include "mesh/io/system/json_fields.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/util/units.h"
#include "policy/warm.h"

enum { LOOK_MS = 200 };

int warm_wait_parse(struct inspect *x, const char *value, long long *ms)
{
    /* A script that sets --timeout has not allowed for this wait. */
    long long default_ms = x->timeout_ms > 0 ? 0 : WARM_WAIT_MS;

    *ms = value == NULL ? default_ms : units_ms(value, QUANTITY_S);
    if (*ms >= 0 && *ms <= QUANTITY_D)
        return EXIT_OK;
    return usage(
        x, text("invalid time \"%s\" for --warm", value),
        "Specify seconds, or a time with a unit, such as 2min. The maximum is one day, and 0 does not wait.");
}

static struct warm_report read_report(const struct view *v, const char *name)
{
    const struct view_member *m = view_find(v, name);
    if (m == NULL || m->state != MEMBER_UP || !FIELD_IS(m->json, warm, WORD(warm, reading)))
        return (struct warm_report){.state = WARM_IDLE, .percent = -1};
    return (struct warm_report){.state = WARM_READING,
                                .percent = (int)FIELD_NUMBER(m->json, warm_percent, -1)};
}

/* An operator who is leaving a sick primary has no time to lose. */
static bool should_wait(const struct view *v, const char *target)
{
    const struct view_member *primary = view_find(v, v->primary);
    return v->healthy && v->serving && primary != NULL && !FIELD_FLAG(primary->json, ailing) &&
           warm_is_worth_waiting(read_report(v, target));
}

int warm_wait_for_target(struct order *o, const char *name, long long *left_ms)
{
    char target[NAME_SIZE];
    snprintf(target, sizeof target, "%s", name);
    struct warm_report report = read_report(&o->view, target);
    if (*left_ms <= 0 || !should_wait(&o->view, target))
        return EXIT_OK;

    /* A passphrase is asked for before the wait, while the operator is still watching. */
    int code = order_unlock(o);
    if (code != EXIT_OK)
        return code;
    output_notice(&o->x->out,
                  text("waiting up to %s for the cache of %s, which is %d%% warm", text_duration(*left_ms),
                       target, report.percent),
                  "Writes continue meanwhile. To switch over at once, use --warm 0.");

    unsigned long long term = o->view.term;
    long long until = clock_ms() + *left_ms;
    do {
        poll(NULL, 0, LOOK_MS);
        code = order_refresh(o);
        if (code != EXIT_OK)
            return code;
        *left_ms = until - clock_ms();
    } while (*left_ms > 0 && o->view.term == term && should_wait(&o->view, target));

    if (o->view.term != term)
        return output_fail(&o->x->out, EXIT_REFUSED, text("cannot switch over to %s", target),
                           "There was a change of primary during the wait for its cache.",
                           "Check \"pgmesh status\" before you run the command again.");
    return EXIT_OK;
}
