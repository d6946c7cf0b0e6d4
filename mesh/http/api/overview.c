/* overview.c: what the page at "/" shows of this cluster, in the words of "pgmesh status" and "pgmesh history" (mesh/io/client/status_summary.h). */
#include "mesh/http/api/answer.h"

#include "mesh/http/model/last_hour.h"
#include "mesh/io/client/archive_summary.h"
#include "mesh/io/client/backup_summary.h"
#include "mesh/io/client/status_fault.h"
#include "mesh/io/client/status_warnings.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/io/client/status_summary.h"

enum { CHANGES_MAX = 20, EVENTS_SHOWN = 40 };

/* ---- the whole ------------------------------------------------------------------------------------------------------------ */

static void add_line(void *list, enum tone tone, const char *line)
{
    json_array_append_new(list,
                          json_pack("{s:s, s:o}", "tone", tone_name(tone), "text", json_text_or_null(line)));
}

static json_t *headline_json(const struct view *v)
{
    static const char *const names[] = {[TELLING_HEALTHY] = "healthy",
                                        [TELLING_DEGRADED] = "degraded",
                                        [TELLING_NOT_SERVING] = "not_serving"};
    struct view_estimate e;
    json_t *lines = json_array();
    view_estimate(v, &e);
    enum telling_state state = summary_state(v, &e);
    summary_lines(v, add_line, lines);
    return json_pack("{s:s, s:s, s:s, s:o, s:s, s:o, s:o, s:b}", "level", names[state], "headline",
                     summary_state_text(v, state), "tone", tone_name(summary_state_tone(state)), "sentence",
                     json_text_or_null(view_estimate_text(v, &e)), "sentence_tone",
                     tone_name(e.who != NULL ? TONE_PLAIN : TONE_WARN), "lines", lines, "writes",
                     json_text_or_null(status_fault_describe_writes(v)), "failover_possible", e.who != NULL);
}

static void add_facts(json_t *out, const struct view *v)
{
    const struct view_member *primary = v->serving ? view_find(v, v->primary) : NULL;
    struct view_side up;
    view_side(v, view_up(v), &up);

    json_object_set_new(out, "primary", json_text_or_null(primary != NULL ? v->primary : ""));
    json_object_set_new(out, "site", json_text_or_null(primary != NULL ? primary->site : ""));
    json_object_set_new(out, "term", json_integer((json_int_t)v->term));
    json_object_set_new(out, "paused", json_boolean(v->paused));
    json_object_set_new(out, "confirms", json_text_or_null(summary_sync(v)));
    json_object_set_new(out, "votes", json_integer(up.votes));
    json_object_set_new(out, "voters", json_integer(up.voters));
    json_object_set_new(out, "quorum", json_boolean(up.quorum));

    json_object_set_new(out, "connections", json_number_or_null(primary != NULL ? primary->connections : -1));
    json_object_set_new(out, "connections_max",
                        json_number_or_null(primary != NULL ? primary->connections_max : -1));
    json_object_set_new(out, "archive", json_text_or_null(archive_summary_describe_age(primary)));
    json_object_set_new(out, "archived_until", json_text_or_null(archive_summary_describe_time(primary)));
    json_object_set_new(out, "backup", json_text_or_null(backup_summary_describe_last(v)));
    json_object_set_new(out, "fault", json_text_or_null(status_fault_describe(v)));
    json_object_set_new(out, "lease_ms", json_number_or_null(v->lease_ms));
}

/* Application hosts, a line for each site. */
static json_t *hosts_json(const struct view *v)
{
    json_t *list = json_array();
    for (int i = 0; i < v->n_hosts; i++)
        json_array_append_new(list, json_pack("{s:s, s:s, s:s}", "site", v->hosts[i].site, "text",
                                              summary_hosts(&v->hosts[i]), "tone",
                                              tone_name(summary_hosts_tone(&v->hosts[i]))));
    return list;
}

/* ---- members -------------------------------------------------------------------------------------------------------------- */

static json_t *member_json(const struct view *v, const struct view_member *m)
{
    json_t *hears = FIELD(m->json, hears);
    const char *heard = "";
    if (!m->is_self)
        heard = m->heard_ms < 0 ? "never" : text("%s ago", text_duration(m->heard_ms));

    json_t *out =
        json_pack("{s:s, s:s, s:s, s:s, s:s, s:b, s:b, s:b}", "name", m->name, "role", m->role_text, "site",
                  m->site, "state", m->state_text, "tone", tone_name(summary_member_tone(m)), "is_primary",
                  (int)m->is_primary, "is_self", (int)m->is_self, "heard", (int)m->heard);
    json_object_set_new(out, "postgres", json_text_or_null(m->is_database ? summary_postgres(v, m) : ""));
    json_object_set_new(out, "lag", json_text_or_null(m->heard ? summary_lag(m) : ""));
    json_object_set_new(out, "vote", json_text_or_null(m->voter ? summary_vote(m) : ""));
    json_object_set_new(out, "last_heard", json_text_or_null(heard));
    json_object_set_new(out, "trouble", json_text_or_null(m->heard ? status_warnings_find_cause(m) : ""));
    json_object_set_new(out, "hears", hears != NULL ? json_incref(hears) : json_array());
    return out;
}

static json_t *members_json(const struct view *v)
{
    json_t *list = json_array();
    for (int i = 0; i < v->n; i++)
        if (*v->members[i].name != '\0')
            json_array_append_new(list, member_json(v, &v->members[i]));
    return list;
}

/* ---- the past ------------------------------------------------------------------------------------------------------------- */

static json_t *change_json(const json_t *row)
{
    return json_pack("{s:O?, s:O?, s:O?, s:O?, s:O?, s:O?, s:s, s:s, s:s}", "at", FIELD(row, at), "term",
                     FIELD(row, term), "kind", FIELD(row, kind), "from", FIELD(row, from), "to",
                     FIELD(row, primary), "reason", FIELD(row, reason), "outage", summary_outage(row), "lost",
                     summary_lost(row), "ready", summary_ready(row));
}

static json_t *event_json(const json_t *event)
{
    return json_pack("{s:O?, s:O?, s:o}", "at", FIELD(event, at), "name", FIELD(event, name), "text",
                     json_string(json_message(event)));
}

/* Newest first. */
static json_t *list_newest(const json_t *rows, size_t most, json_t *(*tell)(const json_t *))
{
    json_t *list = json_array();
    size_t n = json_array_size(rows);
    for (size_t i = 0; i < n && i < most; i++)
        json_array_append_new(list, tell(json_array_get(rows, n - 1 - i)));
    return list;
}

/* ---- documents ------------------------------------------------------------------------------------------------------------ */

void overview_answer(struct http *h, const struct request *r, struct reply *out)
{
    const struct snapshot *s = &h->snapshot;
    out->status = 200;
    out->json = headline_json(&s->view);
    json_object_set_new(out->json, "cluster", json_text_or_null(s->view.cluster));
    json_object_set_new(out->json, "cluster_id", json_text_or_null(FIELD_TEXT(s->status, cluster_id)));
    json_object_set_new(out->json, "member", json_text_or_null(s->view.self));
    json_object_set_new(out->json, "age_ms", json_integer(snapshot_age_ms(s, r->now)));
    add_facts(out->json, &s->view);
    json_object_set_new(out->json, "members", members_json(&s->view));
    json_object_set_new(out->json, "hosts", hosts_json(&s->view));
    json_object_set_new(out->json, "changes", list_newest(s->history, CHANGES_MAX, change_json));
    json_object_set_new(out->json, "events", list_newest(s->events, EVENTS_SHOWN, event_json));
}

void overview_course(struct http *h, const struct request *r, struct reply *out)
{
    (void)r;
    out->status = 200;
    out->json = last_hour_json(&h->course, clock_wall_us());
}
