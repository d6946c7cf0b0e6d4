#include "mesh/io/client/loss_report.h"

#include <string.h>

#include "mesh/io/system/json_fields.h"
#include "mesh/io/util/format.h"

bool loss_report_takes(const char *event)
{
    return strcmp(event, "+unproven") == 0 || strcmp(event, "+diverged") == 0 || strcmp(event, "+held") == 0;
}

bool loss_report_has_caveat(const json_t *failover)
{
    return *FIELD_TEXT(failover, unsafe_settings) != '\0' || FIELD_NUMBER(failover, cancelled_waits, 0) > 0 ||
           FIELD_NUMBER(failover, lost_commits, 0) > 0;
}

/* A member that restarts hears a caveat again, perhaps from one that knows less, so the larger value is kept. */
void loss_report_add(json_t *failover, const char *event, const json_t *fields)
{
    static const char *const numbers[] = {KEY(cancelled_waits), KEY(lost_bytes), KEY(lost_commits)};
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++)
        if (json_number(fields, numbers[i], -1) > json_number(failover, numbers[i], -1))
            json_object_set(failover, numbers[i], json_object_get(fields, numbers[i]));
    if (strlen(FIELD_TEXT(fields, settings)) > strlen(FIELD_TEXT(failover, unsafe_settings)))
        json_object_set(failover, KEY(unsafe_settings), FIELD(fields, settings));

    if (strcmp(event, "+held") == 0)
        json_object_set_new(failover, KEY(commits_held), json_true());
    if (FIELD_NUMBER(failover, cancelled_waits, 0) > 0)
        json_object_del(failover, KEY(commits_held));

    if (loss_report_has_caveat(failover) && FIELD_FLAG(failover, nothing_lost_proven)) {
        FIELD_SET(failover, nothing_lost_proven, json_false());
        json_object_set_new(failover, "acknowledged_kept", json_true());
    }
    if (*FIELD_TEXT(failover, unsafe_settings) != '\0' || FIELD_NUMBER(failover, cancelled_waits, 0) > 0)
        json_object_del(failover, KEY(acknowledged_kept));
}

void loss_report_copy(json_t *to, const json_t *from)
{
    static const char *const keys[] = {KEY(unsafe_settings), KEY(cancelled_waits), KEY(lost_bytes),
                                       KEY(lost_commits), KEY(commits_held)};
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
        if (json_object_get(from, keys[i]) != NULL)
            json_object_set(to, keys[i], json_object_get(from, keys[i]));
}

static const char *format_count(long long n, const char *noun)
{
    return text("%lld %s%s", n, noun, n == 1 ? "" : "s");
}

const char *loss_report_cell(const json_t *failover)
{
    long long bytes = FIELD_NUMBER(failover, lost_bytes, -1), gap = FIELD_NUMBER(failover, gap_bytes, 0);
    long long cancelled = FIELD_NUMBER(failover, cancelled_waits, 0);
    long long commits = FIELD_NUMBER(failover, lost_commits, 0);
    if (FIELD_FLAG(failover, acknowledged_kept))
        return text("%s (%s)", format_count(commits, "unacknowledged commit"), text_bytes(bytes));
    if (bytes >= 0) /* The count includes commits that were never acknowledged. */
        return text("%s%s (%s)", commits > 0 ? "up to " : "", format_count(commits, "commit"),
                    text_bytes(bytes));
    if (*FIELD_TEXT(failover, unsafe_settings) != '\0')
        return "unknown (unsafe settings)";
    if (cancelled > 0)
        return text("unknown (%s)", format_count(cancelled, "cancelled wait"));
    return gap > 0 ? text("at least %s", text_bytes(gap)) : "unknown";
}

static const char *describe_causes(const json_t *failover)
{
    const char *settings = FIELD_TEXT(failover, unsafe_settings);
    long long cancelled = FIELD_NUMBER(failover, cancelled_waits, 0);
    const char *first =
        *settings ? text("commits were acknowledged under an unsafe value of %s", settings) : "";
    const char *second = cancelled > 0 ? text("%s returned to the client after the wait for a standby was "
                                              "cancelled",
                                              format_count(cancelled, "commit"))
                                       : "";
    return text("%s%s%s", first, *first && *second ? ", and " : "", second);
}

const char *loss_report_clause(const json_t *failover)
{
    long long bytes = FIELD_NUMBER(failover, lost_bytes, -1), gap = FIELD_NUMBER(failover, gap_bytes, 0);
    const char *causes = describe_causes(failover);
    const char *because = *causes ? text(" (%s)", causes) : "";
    if (bytes == 0)
        return text("the previous primary had no WAL that the new one lacks%s", because);
    if (bytes > 0)
        return text("the previous primary had %s (%s of WAL) that the new one lacks%s",
                    format_count(FIELD_NUMBER(failover, lost_commits, 0), "commit"), text_bytes(bytes),
                    because);
    if (*causes)
        return text("the loss is unknown until the previous primary returns%s", because);
    if (FIELD(failover, gap_bytes) == NULL)
        return "the loss is unknown until the previous primary returns";
    return text("the loss is unknown until the previous primary returns (%sany commits that it "
                "acknowledged %s)",
                gap > 0 ? text("%s of WAL, and ", text_bytes(gap)) : "",
                "after its last heartbeat to this member");
}
