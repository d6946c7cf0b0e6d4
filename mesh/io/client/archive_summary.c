#include "mesh/io/client/archive_summary.h"

#include <string.h>

#include "mesh/io/system/json_fields.h"
#include "mesh/io/util/format.h"

const char *archive_summary_describe_age(const struct view_member *primary)
{
    if (primary == NULL || primary->archive_wait_s < 0)
        return "";
    if (primary->findings & PREFLIGHT_ARCHIVE_GAP)
        return "has a gap";

    /* A segment that waits shows that the archive is failing, even if it holds no commit. */
    long long age_s = FIELD_NUMBER(primary->json, archive_age_s, -1);
    long long behind_s = age_s > primary->archive_wait_s ? age_s : primary->archive_wait_s;
    if (behind_s > 0)
        return text("%s behind", text_duration(behind_s * 1000));
    return age_s == 0 ? "up to date" : "age unknown";
}

const char *archive_summary_describe_time(const struct view_member *primary)
{
    const char *until = primary != NULL ? FIELD_TEXT(primary->json, archived_until) : "";

    if (strlen(until) < sizeof "2026-11-21T18:04:00")
        return "";
    return text("%.10s %.8s UTC", until, until + sizeof "2026-11-21");
}

static const char *explain_gap(const json_t *member)
{
    if (FIELD_IS(member, archive_gap_cause, WORD(gap, not_found)))
        return ", and in every server's pg_wal: take a base backup now";
    if (FIELD_IS(member, archive_gap_cause, WORD(gap, unasked)))
        return ", and a server that may have it could not be asked: bring it back with its WAL, or take a base "
               "backup now";
    if (FIELD_IS(member, archive_gap_cause, WORD(gap, no_room)))
        return ", and there is no room to fetch it from a standby: free some disk space here, and take a "
               "base backup unless one has been taken since";
    return ": take a base backup now";
}

const char *archive_summary_describe_gap(const struct view *v, const struct view_member *primary)
{
    const json_t *missing = FIELD(FIELD(FIELD(v->json, server), archive), missing);
    const char *range = "";

    if (primary->is_self && json_array_size(missing) == 2)
        range = text(" from %s to %s", json_string_value(json_array_get(missing, 0)),
                     json_string_value(json_array_get(missing, 1)));
    return text("WAL%s is missing in the archive%s", range, explain_gap(primary->json));
}
