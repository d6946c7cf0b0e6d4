#include "mesh/http/api/patroni.h"

#include "mesh/io/client/spare.h"
#include "mesh/io/util/address.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/system/json_fields.h"

#include <string.h>

static const char ADDRESS_KEY[] = "pg_address";

/* ---- words --------------------------------------------------------------------------------------------------------------- */

static const char *state_of(const struct view_member *m)
{
    static const char *const words[PG_OTHER + 1] = {
        [PG_PRIMARY] = "running",   [PG_RECOVERY] = "running",  [PG_STARTING] = "starting",
        [PG_PROMOTING] = "running", [PG_STOPPING] = "stopping", [PG_BUSY] = "creating replica",
        [PG_ABSENT] = "stopped",    [PG_DOWN] = "stopped",      [PG_BROKEN] = "start failed"};
    return words[m->postgres] != NULL ? words[m->postgres] : "unknown";
}

static bool is_replica(const struct view_member *m)
{
    return m->is_database && m->postgres == PG_RECOVERY;
}

/* NULL: it is no running standby, or waits for both. */
static const char *replication_state(const struct view_member *m)
{
    if (!is_replica(m))
        return NULL;
    if (m->streaming)
        return "streaming";
    return m->findings & PREFLIGHT_RESTORE_SLOW ? "in archive recovery" : NULL;
}

/* "2026-11-21 12:44:04.673581+00:00" of "2026-11-21T12:44:04.673581Z"; null: not known. */
static json_t *time_of(const char *when)
{
    size_t n = strlen(when);
    if (n < 12 || when[10] != 'T' || when[n - 1] != 'Z')
        return json_null();
    return json_sprintf("%.10s %.*s+00:00", when, (int)(n - 12), when + 11);
}

/* ---- tags: what a standby is meant for ------------------------------------------------------------------------------------ */

static json_t *tags_of(const struct view_member *m)
{
    json_t *tags = json_pack("{s:s}", "site", m->site);
    long long priority = FIELD_NUMBER(m->json, priority, -1);
    if (priority == 0)
        json_object_set_new(tags, "nofailover", json_true());
    if (!m->takes_readers)
        json_object_set_new(tags, "noloadbalance", json_true());
    if (m->is_database && !m->confirms)
        json_object_set_new(tags, "nosync", json_true());
    if (priority >= 0)
        json_object_set_new(tags, "failover_priority", json_integer(priority));
    return tags;
}

/* As Patroni compares them: flags are "true", numbers are written out. */
static bool is_value(const json_t *tag, const char *wanted)
{
    char number[24];
    if (wanted == NULL || tag == NULL)
        return false;
    if (json_is_string(tag))
        return strcmp(json_string_value(tag), wanted) == 0;
    if (json_is_boolean(tag))
        return strcmp(json_is_true(tag) ? "true" : "false", wanted) == 0;
    snprintf(number, sizeof number, "%lld", (long long)json_integer_value(tag));
    return strcmp(number, wanted) == 0;
}

bool patroni_has_tags(const struct view *v, const char *name, const json_t *wanted)
{
    const struct view_member *m = view_find(v, name);
    const char *key;
    json_t *value, *tags = m != NULL ? tags_of(m) : json_object();
    bool has = true;
    json_object_foreach((json_t *)wanted, key, value)
        has = has && is_value(json_object_get(tags, key), json_string_value(value));
    json_decref(tags);
    return has;
}

/* ---- one member ------------------------------------------------------------------------------------------------------------ */

/* The primary's standbys, as pg_stat_replication has them. */
static json_t *replication_of(const struct view *v, const struct view_member *primary)
{
    json_t *list = json_array();
    for (int i = 0; i < v->n; i++) {
        const struct view_member *m = &v->members[i];
        struct address a = {.host = ""};
        const char *address = json_text(m->json, ADDRESS_KEY);
        if (!m->is_database || !m->streaming || strcmp(FIELD_TEXT(m->json, upstream), primary->name) != 0)
            continue;
        address_parse(&a, address, strlen(address), false);
        json_array_append_new(list,
                              json_pack("{s:s, s:s, s:o, s:s, s:s, s:i}", "usename", "pgmesh_replication",
                                        "application_name", m->name, "client_addr", json_text_or_null(a.host),
                                        "state", "streaming", "sync_state", m->in_sync ? "quorum" : "async",
                                        "sync_priority", (int)m->in_sync));
    }
    return list;
}

static json_t *wal_of(const struct view *v, const struct view_member *m, bool leads)
{
    const json_t *server = FIELD(v->json, server);
    bool paused = m->findings & PREFLIGHT_REPLAY_PAUSED;
    if (leads)
        return json_pack("{s:o}", "location", json_number_or_null(m->lsn));
    return json_pack("{s:o, s:o, s:o, s:b}", "received_location", json_number_or_null(m->lsn),
                     "replayed_location", json_number_or_null(view_lsn(FIELD_TEXT(m->json, replay_lsn))),
                     "replayed_timestamp", time_of(FIELD_TEXT(server, replayed_at)), "paused", (int)paused);
}

static void add_database(json_t *out, const struct view *v, const struct view_member *m, bool leads)
{
    const json_t *server = FIELD(v->json, server);
    const char *started = FIELD_TEXT(server, started_at), *id = FIELD_TEXT(server, system_identifier),
               *replication = replication_state(m);
    long long version = FIELD_NUMBER(server, version, 0);

    json_object_set_new(out, "timeline", json_number_or_null(m->timeline > 0 ? m->timeline : -1));
    json_object_set_new(out, "xlog", wal_of(v, m, leads));
    json_object_set_new(out, "tags", tags_of(m));

    if (*started != '\0')
        json_object_set_new(out, "postmaster_start_time", time_of(started));
    if (version > 0)
        json_object_set_new(out, "server_version", json_integer(version));
    if (*id != '\0')
        json_object_set_new(out, "database_system_identifier", json_string(id));
    if (FIELD_FLAG(server, pending_restart))
        json_object_set_new(out, "pending_restart", json_true());

    if (replication != NULL)
        json_object_set_new(out, "replication_state", json_string(replication));
    if (is_replica(m) && m->in_sync) { /* "ANY k (...)": synchronous, and a quorum */
        json_object_set_new(out, "sync_standby", json_true());
        json_object_set_new(out, "quorum_standby", json_true());
    }
    if (leads)
        json_object_set_new(out, "replication", replication_of(v, m));
}

/* Patroni's clients parse this as numbers to learn which fields and states to expect. This is the first version that reports
 * "streaming", as we do. */
#define PATRONI_VERSION "3.0.4"

static json_t *member_json(struct http *h, instant now)
{
    const struct view *v = &h->snapshot.view;
    const struct view_member *m = view_find(v, v->self);
    long long left = snapshot_lease_left_ms(&h->snapshot, now);
    if (m == NULL)
        return json_object();

    bool leads = health_is_primary(v, left);
    const char *other_role = m->is_database ? "replica" : m->role_text;
    json_t *out = json_pack("{s:s, s:s, s:{s:s, s:s, s:s}}", "state",
                            m->is_database ? state_of(m) : "running", "role", leads ? "primary" : other_role,
                            "patroni", "version", PATRONI_VERSION, "scope", v->cluster, "name", v->self);

    if (m->is_database)
        add_database(out, v, m, leads);
    if (!v->serving)
        json_object_set_new(out, "cluster_unlocked", json_true());
    if (v->paused)
        json_object_set_new(out, "pause", json_true());
    if (h->snapshot.quorum_us > 0)
        json_object_set_new(out, "dcs_last_seen", json_integer(h->snapshot.quorum_us / 1000000));

    json_object_set_new(out, "pgmesh",
                        json_pack("{s:s, s:I, s:o, s:o, s:b, s:b, s:I}", "version", PGMESH_VERSION, "term",
                                  (json_int_t)v->term, "primary", json_text_or_null(v->primary),
                                  "lease_left_ms", left > 0 ? json_integer(left) : json_null(), "ready",
                                  (int)m->ready, "sync", (int)m->in_sync, "age_ms",
                                  (json_int_t)snapshot_age_ms(&h->snapshot, now)));
    return out;
}

void patroni_member(struct http *h, const struct request *r, struct reply *out)
{
    out->status = 200;
    out->json = member_json(h, r->now);
}

void patroni_health(struct http *h, const struct request *r, struct reply *out)
{
    const struct view *v = &h->snapshot.view;
    bool good = health_good(r->check, v, snapshot_lease_left_ms(&h->snapshot, r->now), &r->limits) &&
                (r->tags == NULL || health_of_primary(r->check) || patroni_has_tags(v, v->self, r->tags));
    out->status = good ? 200 : 503;
    out->json = member_json(h, r->now);

    if (!good && r->check == HEALTH_READINESS && r->limits.whole)
        json_object_set_new(out->json, "not_whole",
                            json_pack("{s:s?, s:b}", "reason", health_explain_whole(v), "strict",
                                      (int)spare_is_barred_by_strict(v)));
}

/* ---- the cluster ----------------------------------------------------------------------------------------------------------- */

/* Where another member's pgmesh-http is asked: on its host, at the port that ours has. */
static json_t *api_url(const struct http *h, const char *host)
{
    const struct config *c = h->config;
    const char *bracket = strchr(host, ':') != NULL ? "[" : "";
    return json_sprintf("%s://%s%s%s:%d/patroni", h->tls ? "https" : "http", bracket, host,
                        *bracket ? "]" : "", c->n_http_listen > 0 ? c->http_listen[0].port : 8008);
}

static json_t *lag_json(long long bytes)
{
    return bytes < 0 ? json_string("unknown") : json_integer(bytes);
}

static void add_positions(json_t *out, const struct view *v, const struct view_member *m)
{
    const struct view_member *primary = view_find(v, v->primary);
    const char *replayed = FIELD_TEXT(m->json, replay_lsn);
    long long at = view_lsn(replayed);
    long long replay_lag = -1;
    if (m->heard && primary != NULL && primary->lsn >= 0 && at >= 0)
        replay_lag = primary->lsn > at ? primary->lsn - at : 0;

    json_object_set_new(out, "lag", lag_json(m->heard ? m->lag_bytes : -1));
    json_object_set_new(out, "receive_lag", lag_json(m->heard ? m->lag_bytes : -1));
    json_object_set_new(out, "receive_lsn", json_text_or_null(m->lsn_text));
    json_object_set_new(out, "replay_lag", lag_json(replay_lag));
    json_object_set_new(out, "replay_lsn", json_text_or_null(replayed));
}

/* What operators have ordered for later; NULL: nothing of that kind. */
static const json_t *planned_as(const struct view *v, const char *what)
{
    const json_t *planned = FIELD(v->json, planned);
    bool waits =
        strcmp(FIELD_TEXT(planned, what), what) == 0 && FIELD_IS(planned, state, WORD(planned, waits));
    return waits ? planned : NULL;
}

/* Alone, or as one of all. */
static void add_restart(json_t *out, const struct view *v, const struct view_member *m)
{
    const json_t *planned = planned_as(v, WORD(work, restart));
    const char *target = FIELD_TEXT(planned, target);
    if (m->pending_restart)
        json_object_set_new(out, "pending_restart", json_true());
    if (planned != NULL && (*target == '\0' || strcmp(target, m->name) == 0))
        json_object_set_new(out, "scheduled_restart", json_pack("{s:O}", "schedule", FIELD(planned, at)));
}

static json_t *database_json(const struct http *h, const struct view_member *m)
{
    const struct view *v = &h->snapshot.view;
    const char *address = json_text(m->json, ADDRESS_KEY);
    struct address a;

    const char *role = m->in_sync ? "sync_standby" : "replica";
    if (m->is_primary && m->ready)
        role = "leader";
    const char *state = "unknown";
    if (m->heard)
        state = m->streaming ? "streaming" : state_of(m);

    json_t *out = json_pack("{s:s, s:s, s:s, s:o, s:s, s:o}", "name", m->name, "role", role, "state", state,
                            "timeline", json_number_or_null(m->timeline > 0 ? m->timeline : -1), "site",
                            m->site, "tags", tags_of(m));

    if (address_parse(&a, address, strlen(address), false)) {
        json_object_set_new(out, "host", json_string(a.host));
        json_object_set_new(out, "port", json_integer(a.port));
        json_object_set_new(out, "api_url", api_url(h, a.host));
    }

    if (!m->is_primary)
        add_positions(out, v, m);
    json_object_set_new(out, "lsn", json_text_or_null(m->lsn_text));
    add_restart(out, v, m);
    return out;
}

void patroni_cluster(struct http *h, const struct request *r, struct reply *out)
{
    const struct view *v = &h->snapshot.view;
    json_t *members = json_array(), *voters = json_array();

    for (int i = 0; i < v->n; i++) {
        const struct view_member *m = &v->members[i];
        if (m->is_database)
            json_array_append_new(members, database_json(h, m));
        else
            json_array_append_new(voters, json_pack("{s:s, s:s, s:s, s:s, s:b}", "name", m->name, "role",
                                                    m->role_text, "site", m->site, "state", m->state_text,
                                                    "votes", (int)m->votes));
    }

    out->status = 200;
    out->json =
        json_pack("{s:s, s:s, s:o, s:o, s:b, s:I, s:o, s:I}", "scope", v->cluster, "cluster_id",
                  FIELD_TEXT(v->json, cluster_id), "members", members, "others", voters, "pause",
                  (int)v->paused, "term", (json_int_t)v->term, "primary", json_text_or_null(v->primary),
                  "age_ms", (json_int_t)snapshot_age_ms(&h->snapshot, r->now));

    const json_t *planned = planned_as(v, WORD(work, switchover));
    if (planned != NULL)
        json_object_set_new(out->json, "scheduled_switchover",
                            json_pack("{s:O, s:O?}", "at", FIELD(planned, at), "to", FIELD(planned, target)));
}

/* [timeline, LSN at which it begins, reason, time, new leader] */
void patroni_history(struct http *h, const struct request *r, struct reply *out)
{
    size_t i;
    json_t *row;
    (void)r;
    out->status = 200;
    out->json = json_array();
    json_array_foreach(h->snapshot.history, i, row)
        json_array_append_new(out->json, json_pack("[O?, o, O?, O?, O?]", FIELD(row, timeline),
                                                   json_number_or_null(view_lsn(FIELD_TEXT(row, lsn))),
                                                   FIELD(row, kind), FIELD(row, at), FIELD(row, primary)));
}

/* ---- metrics --------------------------------------------------------------------------------------------------------------- */

static double seconds_of(const char *when)
{
    int64_t us = *when != '\0' ? clock_parse(when) : -1;
    return us > 0 ? (double)us / 1e6 : 0;
}

void patroni_put_metrics(FILE *out, struct http *h, instant now)
{
    const struct view *v = &h->snapshot.view;
    const struct view_member *m = view_find(v, v->self);
    const json_t *server = FIELD(v->json, server);
    if (m == NULL || !m->is_database)
        return;

    bool leads = health_is_primary(v, snapshot_lease_left_ms(&h->snapshot, now)), replica = is_replica(m);
    const char *replication = replication_state(m);
    json_t *wal = wal_of(v, m, leads);

    const struct {
        const char *name, *help;
        double number;
    } rows[] = {{"postgres_running", "Whether the local PostgreSQL server is running.",
                 strcmp(state_of(m), "running") == 0},
                {"postmaster_start_time", "Unix time at which the local PostgreSQL server started.",
                 seconds_of(FIELD_TEXT(server, started_at))},
                {"primary", "Whether this member holds the lease and is in service as the primary.", leads},
                {"master", "Older name of patroni_primary.", leads},
                {"xlog_location", "End of the WAL of the primary; 0 on a standby.",
                 (double)FIELD_NUMBER(wal, location, 0)},
                {"standby_leader", "Always 0.", 0},
                {"replica", "Whether this is a running standby.", replica},
                {"sync_standby", "Whether this is a synchronous standby.", replica && m->in_sync},
                {"quorum_standby", "The same as patroni_sync_standby.", replica && m->in_sync},
                {"xlog_received_location", "End of the WAL that a standby received; 0 on the primary.",
                 (double)FIELD_NUMBER(wal, received_location, 0)},
                {"xlog_replayed_location", "End of the WAL that a standby replayed; 0 on the primary.",
                 (double)FIELD_NUMBER(wal, replayed_location, 0)},
                {"xlog_replayed_timestamp", "Time of the last transaction replayed, in seconds since 1970.",
                 replica ? seconds_of(FIELD_TEXT(server, replayed_at)) : 0},
                {"xlog_paused", "Whether replay is paused.", FIELD_FLAG(wal, paused)},
                {"postgres_streaming", "Whether this standby is streaming WAL.", replica && m->streaming},
                {"postgres_in_archive_recovery", "Whether this standby is restoring WAL from the archive.",
                 replication != NULL && !m->streaming},
                {"postgres_server_version",
                 "Version of the local PostgreSQL server, in the format of "
                 "server_version_num.",
                 (double)FIELD_NUMBER(server, version, 0)},
                {"cluster_unlocked", "Whether the cluster lacks a primary that is in service.", !v->serving},
                {"failsafe_mode_is_active", "Always 0.", 0},
                {"postgres_timeline", "Timeline of the local PostgreSQL server.",
                 m->timeline > 0 ? (double)m->timeline : 0},
                {"dcs_last_seen", "Unix time of the last contact with a quorum.",
                 (double)h->snapshot.quorum_us / 1e6},
                {"pending_restart", "Whether a changed parameter waits for a restart.",
                 FIELD_FLAG(server, pending_restart)},
                {"is_paused", "Whether automatic failover is paused.", v->paused}};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        fprintf(out,
                "# HELP patroni_%s %s\n# TYPE patroni_%s gauge\n"
                "patroni_%s{scope=\"%s\",name=\"%s\",cluster=\"%s\",member=\"%s\"} %.15g\n",
                rows[i].name, rows[i].help, rows[i].name, rows[i].name, v->cluster, m->name, v->cluster,
                m->name, rows[i].number);
    json_decref(wal);
}
