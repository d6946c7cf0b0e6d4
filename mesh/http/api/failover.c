/* failover.c: the documents that an application's failover manager reads: state, databases, counts, history. */
#include "mesh/http/api/answer.h"

#include "mesh/io/util/clock.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/io/client/status_summary.h"

#include <string.h>

static json_t *when_or_null(int64_t at_us)
{
    char when[CLOCK_TEXT_SIZE];
    return at_us > 0 ? json_string(clock_print(when, at_us)) : json_null();
}

/* ---- what the history says -------------------------------------------------------------------------------------------- */

/* The newest row of the history that is a failover, a switchover or a handover; NULL: there is none. */
static const json_t *failover_last(const struct http *h)
{
    const json_t *last = NULL;
    size_t i;
    json_t *row;
    json_array_foreach(h->snapshot.history, i, row) if (FIELD_IS(row, kind, WORD(takeover, failover)) ||
                                                        FIELD_IS(row, kind, WORD(takeover, switchover)) ||
                                                        FIELD_IS(row, kind, WORD(takeover, handover))) last = row;
    return last;
}

/* Since the present term's takeover, -1: there was none that this member knows. */
static long long since_ms(const struct http *h, int64_t wall_us)
{
    const json_t *last = failover_last(h);
    int64_t at = FIELD_NUMBER(last, at_us, 0);
    bool present = last != NULL && (uint64_t)FIELD_NUMBER(last, term, 0) == h->snapshot.view.term;
    return present && at > 0 && wall_us >= at ? (wall_us - at) / 1000 : -1;
}

enum health_state failover_state(const struct http *h, int64_t wall_us)
{
    return h->snapshot.status != NULL ? health_state(&h->snapshot.view, since_ms(h, wall_us)) : STATE_UNKNOWN;
}

/* ---- databases -------------------------------------------------------------------------------------------------------- */

/* There and back: to ourselves by the control socket, to others over our own link.  -1: not measured. */
static long long response_ms(const struct http *h, const struct view_member *m)
{
    const struct view_member *self = view_find(&h->snapshot.view, h->snapshot.view.self);
    size_t i;
    json_t *one;
    if (m->is_self)
        return (h->snapshot.answer_us + 999) / 1000;
    json_array_foreach(self != NULL ? FIELD(self->json, hears) : NULL, i, one)
    {
        long long us = FIELD_NUMBER(one, rtt_us, -1);
        if (strcmp(FIELD_TEXT(one, name), m->name) == 0 && us >= 0)
            return (us + 999) / 1000;
    }
    return -1;
}

static json_t *database_json(const struct http *h, const struct view_member *m, int64_t wall_us)
{
    const struct view *v = &h->snapshot.view;
    const struct watch_database *d = watch_find(&h->watch, m->name);
    bool healthy = health_database(v, m);
    int64_t checked = m->heard_ms >= 0 ? wall_us - m->heard_ms * 1000 : 0;
    json_t *out = json_pack("{s:s, s:s, s:b, s:o, s:I, s:o, s:o}", "name", m->name, "site", m->site,
                            "healthy", (int)healthy, "lastHealthCheck", when_or_null(checked), "failureCount",
                            (json_int_t)(d != NULL && !healthy ? d->failures : 0), "responseTime",
                            json_number_or_null(response_ms(h, m)), "downSince",
                            when_or_null(d != NULL && !healthy ? d->down_since_us : 0));
    if (m->is_primary)
        return out;
    json_object_set_new(out, "promotionEligible",
                        json_boolean(healthy && m->bar == BAR_NONE && m->streaming));
    json_object_set_new(out, "lagBytes", json_number_or_null(m->lag_bytes));
    json_object_set_new(out, "lagMs", json_number_or_null(m->lag_ms));
    return out;
}

static json_t *databases_json(const struct http *h, int64_t wall_us, json_t **primary)
{
    const struct view *v = &h->snapshot.view;
    json_t *standbys = json_array();
    *primary = NULL;
    for (int i = 0; i < v->n; i++) {
        const struct view_member *m = &v->members[i];
        if (!m->is_database)
            continue;
        if (m->is_primary)
            *primary = database_json(h, m, wall_us);
        else
            json_array_append_new(standbys, database_json(h, m, wall_us));
    }
    if (*primary == NULL)
        *primary = json_null();
    return standbys;
}

/* ---- documents -------------------------------------------------------------------------------------------------------- */

static json_t *last_json(const json_t *row)
{
    if (row == NULL)
        return json_null();
    return json_pack("{s:O?, s:O?, s:O?, s:O?, s:O?, s:o}", "term", FIELD(row, term), "at",
                     FIELD(row, at), "from", FIELD(row, from), "to",
                     FIELD(row, primary), "kind", FIELD(row, kind), "durationMs",
                     json_number_or_null(takeover_took_ms(row)));
}

void failover_status(struct http *h, const struct request *r, struct reply *out)
{
    const struct view *v = &h->snapshot.view;
    int64_t wall_us = clock_wall_us();
    json_t *primary, *standbys = databases_json(h, wall_us, &primary);
    out->status = 200;
    out->json = json_pack(
        "{s:s, s:s, s:s, s:I, s:o, s:b, s:b, s:o, s:o, s:o, s:o, s:I}", "state",
        health_state_name(failover_state(h, wall_us)), "cluster", v->cluster, "member", v->self, "term",
        (json_int_t)v->term, "currentPrimary", v->serving ? json_text_or_null(v->primary) : json_null(),
        "autoFailover", !v->paused, "paused", (int)v->paused, "pausedWhy", json_text_or_null(v->paused_why),
        "primary", primary, "standbys", standbys, "lastFailover", last_json(failover_last(h)), "ageMs",
        (json_int_t)snapshot_age_ms(&h->snapshot, r->now));
}

void failover_health(struct http *h, const struct request *r, struct reply *out)
{
    const struct view *v = &h->snapshot.view;
    int64_t wall_us = clock_wall_us();
    json_t *primary, *standbys = databases_json(h, wall_us, &primary);
    (void)r;
    out->status = v->serving ? 200 : 503;
    out->json = json_pack("{s:b, s:b, s:s, s:o, s:o}", "healthy", (int)v->healthy, "serving", (int)v->serving,
                          "state", health_state_name(failover_state(h, wall_us)), "primary", primary,
                          "standbys", standbys);
}

void failover_metrics(struct http *h, const struct request *r, struct reply *out)
{
    const struct takeover_counts *counts = &h->snapshot.counts;
    const struct takeover_histogram *took = &counts->of[TAKEOVER_TOOK];
    (void)r;
    out->status = 200;
    out->json = json_pack("{s:s, s:I, s:I, s:I, s:I, s:o, s:I, s:o}", "state",
                          health_state_name(failover_state(h, clock_wall_us())), "failovers",
                          (json_int_t)counts->failovers, "planned", (json_int_t)counts->planned, "recoveries",
                          (json_int_t)h->watch.recoveries, "healthCheckFailures",
                          (json_int_t)watch_failures(&h->watch), "averageDurationMs",
                          took->n > 0 ? json_integer((json_int_t)(took->sum_ms / took->n)) : json_null(),
                          "durationsKnown", (json_int_t)took->n, "lastFailover", last_json(failover_last(h)));
}

void failover_history(struct http *h, const struct request *r, struct reply *out)
{
    (void)r;
    out->status = 200;
    out->json = json_pack("{s:O}", "history", h->snapshot.history);
}

void failover_events(struct http *h, const struct request *r, struct reply *out)
{
    (void)r;
    out->status = 200;
    out->json = json_pack("{s:O}", "events", h->snapshot.events);
}

/* The member's own answer, with our age; what commands are signed on is nobody's business here. */
void failover_member(struct http *h, const struct request *r, struct reply *out)
{
    out->status = 200;
    out->json = json_copy(h->snapshot.status);
    json_object_del(out->json, "ballot");
    long long left = snapshot_lease_left_ms(&h->snapshot, r->now);
    if (strcmp(h->snapshot.view.self, h->snapshot.view.primary) == 0)
        json_object_set_new(out->json, "lease_left_ms", json_integer(left));
    struct view_estimate e;
    view_estimate(&h->snapshot.view, &e);
    json_object_set_new(out->json, "if_primary_died", view_estimate_json(&h->snapshot.view, &e));
    json_object_set_new(out->json, "age_ms", json_integer(snapshot_age_ms(&h->snapshot, r->now)));
    json_object_set_new(out->json, "state",
                        json_string(health_state_name(failover_state(h, clock_wall_us()))));
}
