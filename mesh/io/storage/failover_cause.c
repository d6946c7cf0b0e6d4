/* failover_cause.c: see failover_cause.h. */
#include "mesh/io/storage/failover_cause.h"

#include <string.h>

#include "mesh/io/system/json_fields.h"
#include "mesh/io/util/format.h"

enum report { REPORT_NONE, REPORT_FAILING, REPORT_RELEASED, REPORT_PAUSED, REPORT_ALIVE };

static enum report classify_event(const char *event)
{
    static const struct {
        const char *event;
        enum report report;
    } rows[] = {{"+gives-up", REPORT_FAILING},  {"+primary-failing", REPORT_FAILING},
                {"+released", REPORT_RELEASED}, {"+was-paused", REPORT_PAUSED},
                {"-suspect", REPORT_ALIVE},     {"+ready", REPORT_ALIVE}};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        if (strcmp(event, rows[i].event) == 0)
            return rows[i].report;
    return REPORT_NONE;
}

bool failover_cause_takes(const char *event)
{
    return classify_event(event) != REPORT_NONE;
}

void failover_cause_collect(json_t *causes, const char *event, const json_t *fields)
{
    enum report report = classify_event(event);
    long long ended = FIELD_NUMBER(fields, term, 0);
    if (report == REPORT_NONE || ended <= 0)
        return;

    const char *key = text("%lld", ended);
    if (report == REPORT_ALIVE) {
        /* Only a RELEASE is final.  A primary whose agent restarts before that can continue in its term. */
        json_object_del(json_object_get(causes, key), KEY(failing));
        return;
    }

    if (json_object_get(causes, key) == NULL)
        json_object_set_new(causes, key, json_object());
    json_t *cause = json_object_get(causes, key);
    if (report == REPORT_PAUSED) {
        json_object_set(cause, KEY(paused_ms), FIELD(fields, paused_ms));
        json_object_set(cause, KEY(lease_ms), FIELD(fields, lease_ms));
    } else {
        json_object_set(cause, report == REPORT_FAILING ? KEY(failing) : KEY(released),
                        FIELD(fields, reason));
    }
}

void failover_cause_attach(json_t *failover, const json_t *causes)
{
    long long term = FIELD_NUMBER(failover, term, 0);
    json_t *cause = term > 1 ? json_object_get(causes, text("%lld", term - 1)) : NULL;
    if (json_object_size(cause) > 0)
        json_object_set(failover, KEY(cause), cause);
}

bool failover_cause_is_pause(const json_t *cause)
{
    return FIELD_NUMBER(cause, paused_ms, 0) > 0 && *FIELD_TEXT(cause, failing) == '\0';
}

const char *failover_cause_get_reason(const json_t *cause)
{
    const char *released = FIELD_TEXT(cause, released);
    const char *reason = *released != '\0' ? released : FIELD_TEXT(cause, failing);
    return *reason == '\0' || failover_cause_is_pause(cause) ? NULL : reason;
}

void failover_cause_explain(json_t *row, const json_t *causes)
{
    failover_cause_attach(row, causes);
    const json_t *cause = FIELD(row, cause);
    const char *reason = failover_cause_get_reason(cause);
    if (failover_cause_is_pause(cause))
        reason = text("the primary was paused for %s", text_duration(FIELD_NUMBER(cause, paused_ms, 0)));
    if (reason != NULL)
        FIELD_SET(row, reason, json_string(reason));
}
