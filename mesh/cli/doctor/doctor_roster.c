/* doctor_roster.c: warns before the roster is full. */
#include "mesh/cli/doctor/doctor.h"

#include "mesh/io/cluster/roster.h"
#include "mesh/io/cluster/roster_space.h"
#include "mesh/io/system/json_fields.h"

#include <string.h>

enum {
    LOW_BYTES = 3 * 1024, /* about five more members */
    WARN_PERCENT = 80
};

static const char compact_hint[] = "Run \"pgmesh root compact\" to reclaim the space of removed entries.";

static void check_limit(struct doctor *d, const json_t *gauge)
{
    const char *name = FIELD_TEXT(gauge, name), *hint = compact_hint;
    long long used = FIELD_NUMBER(gauge, used, 0), limit = FIELD_NUMBER(gauge, limit, 0);
    if (used * 100 < limit * WARN_PERCENT)
        return;
    if (strcmp(name, ROSTER_GAUGE_ROTATIONS) == 0)
        hint = "The root key can be rotated only a limited number of times. Keep the remaining "
               "rotations for emergencies.";
    else if (FIELD_NUMBER(gauge, removed, 0) == 0)
        hint = "Remove the entries that are no longer needed, and run \"pgmesh root compact\".";
    doctor_say(d, "member", FINDING_WARN,
               text("the roster (the signed member list) contains %lld of at "
                    "most %lld %s",
                    used, limit, name),
               hint);
}

static long long find_usage(const json_t *limits, const char *name)
{
    return FIELD_NUMBER(view_find_named(limits, name), used, 0);
}

/* Commands compact the roster when they need to, but the first time every member must be running and upgraded. */
static void check_first_compaction(struct doctor *d, const json_t *answer)
{
    const json_t *limits = FIELD(answer, limits);
    long long entries = find_usage(limits, "members") + find_usage(limits, "operators");
    if (!FIELD_FLAG(answer, compacted) &&
        (entries * 100 >= (long long)MEMBERS_MAX * WARN_PERCENT ||
         find_usage(limits, ROSTER_GAUGE_ROTATIONS) * 100 >= (long long)ROSTER_ROOTS_RELEASED * WARN_PERCENT))
        doctor_say(d, "member", FINDING_WARN,
                   text("the roster (the signed member list) is near its limit of %d members and "
                        "operators, or %d root key rotations",
                        MEMBERS_MAX, ROSTER_ROOTS_RELEASED),
                   "Upgrade all members and application hosts, and run \"pgmesh root compact\" to raise "
                   "the limit.");
}

void doctor_roster(struct doctor *d)
{
    json_auto_t *answer = NULL;
    if (client_ask_any(&d->client, json_pack("{s:s}", "command", "roster"), &answer) != EXIT_OK)
        return;
    const json_t *limits = FIELD(answer, limits);
    long long free_bytes = FIELD_NUMBER(answer, free_bytes, LOW_BYTES); /* older members do not tell */
    if (free_bytes < LOW_BYTES)
        doctor_say(d, "member", FINDING_WARN,
                   text("the roster (the signed member list) has only %lld "
                        "bytes left",
                        free_bytes),
                   compact_hint);
    for (size_t i = 0; i < json_array_size(limits); i++)
        check_limit(d, json_array_get(limits, i));
    check_first_compaction(d, answer);
}
