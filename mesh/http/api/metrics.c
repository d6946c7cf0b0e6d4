/* metrics.c: the text that Prometheus reads (text exposition format 0.0.4). */
#include "mesh/http/api/answer.h"

#include "mesh/http/api/patroni.h"
#include "mesh/io/client/backup_summary.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/system/json_fields.h"

#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* ---- text ------------------------------------------------------------------------------------------------------------ */

struct text {
    FILE *out;
    const char *name; /* of the family that is being written */
    char labels[160]; /* of every series: whose word it is */
};

static void family(struct text *t, const char *name, const char *type, const char *help)
{
    t->name = name;
    fprintf(t->out, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);
}

/* One series; `more`: further labels, such as `standby="db2"`, or "". */
static void put(struct text *t, double number, const char *suffix, const char *more)
{
    fprintf(t->out, "%s%s{%s%s%s} %.15g\n", t->name, suffix, t->labels, *more != '\0' ? "," : "", more,
            number);
}

static void value(struct text *t, double number, const char *suffix, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
static void value(struct text *t, double number, const char *suffix, const char *format, ...)
{
    char more[256];
    va_list args;
    va_start(args, format);
    vsnprintf(more, sizeof more, format, args);
    va_end(args);
    put(t, number, suffix, more);
}

static void gauge(struct text *t, const char *name, const char *help, double number)
{
    family(t, name, "gauge", help);
    put(t, number, "", "");
}

static void counter(struct text *t, const char *name, const char *help, double number)
{
    family(t, name, "counter", help);
    put(t, number, "", "");
}

/* ---- failovers --------------------------------------------------------------------------------------------------------- */

static void histogram(struct text *t, const struct takeover_histogram *h, const char *labels)
{
    const char *comma = *labels != '\0' ? "," : "";
    for (int b = 0; b < TAKEOVER_BOUNDS; b++)
        value(t, (double)h->within[b], "_bucket", "%s%sle=\"%g\"", labels, comma, takeover_bounds[b]);
    value(t, (double)h->n, "_bucket", "%s%sle=\"+Inf\"", labels, comma);
    put(t, (double)h->sum_ms / 1000, "_sum", labels);
    put(t, (double)h->n, "_count", labels);
}

static void put_state(struct text *t, const struct http *h, int64_t wall_us)
{
    enum health_state now = failover_state(h, wall_us);
    family(t, "failover_state", "gauge",
           "State of the cluster as this member sees it; 1 for the current state, otherwise 0.");
    for (int i = 0; i < STATE_COUNT; i++)
        value(t, i == (int)now, "", "state=\"%s\"", health_state_name((enum health_state)i));
    if (!h->keep.known)
        return;
    counter(t, "failover_recoveries_total", "Number of times that a database server became healthy again.",
            (double)h->watch.recoveries);
    counter(t, "failover_health_check_failures_total",
            "Failed health checks of database servers; a check runs every second.",
            (double)watch_failures(&h->watch));
}

/* Left out until the member has told its history: a counter that begins at 0 and then has its old value counts all over again. */
static void put_takeovers(struct text *t, const struct takeover_counts *c)
{
    counter(t, "failover_total",
            "Failovers that followed the loss of a primary, as counted by this "
            "member.",
            (double)c->failovers);
    counter(t, "pgmesh_handovers_total",
            "Switchovers and PostgreSQL crashes in which the primary gave up its lease.",
            (double)c->planned);
    counter(t, "pgmesh_unplanned_changes_total",
            "Changes of primary that nobody ordered, including those after a crash of PostgreSQL.",
            (double)(c->failovers + c->handovers));
    family(
        t, "pg_failover_time", "histogram",
        "Seconds from detecting the loss of the primary until the new one was ready.");
    histogram(t, &c->of[TAKEOVER_TOOK], "");
    family(t, "pgmesh_outage_seconds", "histogram",
           "Longest outage that an observer or a local port measured at each change of primary.");
    histogram(t, &c->of[TAKEOVER_OUTAGE], "");
    family(t, "pgmesh_failover_phase_seconds", "histogram",
           "Duration of each failover phase: waited (from lease expiry to the election), agreed (the "
           "election) and promoted (the promotion).");
    histogram(t, &c->of[TAKEOVER_WAITED], "phase=\"waited\"");
    histogram(t, &c->of[TAKEOVER_AGREED], "phase=\"agreed\"");
    histogram(t, &c->of[TAKEOVER_PROMOTED], "phase=\"promoted\"");
}

/* ---- databases ----------------------------------------------------------------------------------------------------------- */

enum standby_measure { LAG_SECONDS, LAG_BYTES, DELAY_SECONDS, CONFIRMS, TAKES_READERS, IS_HEALTHY };

/* Returns NAN if the value is not known. */
static double measure_standby(const struct view *v, const struct view_member *m, enum standby_measure what)
{
    switch (what) {
    case LAG_SECONDS: return m->lag_ms >= 0 ? (double)m->lag_ms / 1000 : (double)NAN;
    case LAG_BYTES: return m->lag_bytes >= 0 ? (double)m->lag_bytes : (double)NAN;
    case DELAY_SECONDS: return (double)m->delay_ms / 1000;
    case CONFIRMS: return m->confirms;
    case TAKES_READERS: return m->takes_readers;
    case IS_HEALTHY: return health_database(v, m);
    }
    return (double)NAN;
}

static void standbys(struct text *t, const struct view *v, const char *name, const char *help,
                     enum standby_measure what)
{
    family(t, name, "gauge", help);
    for (const struct view_member *m = v->members; m < v->members + v->n; m++)
        if (m->is_database && !m->is_primary && !isnan(measure_standby(v, m, what)))
            value(t, measure_standby(v, m, what), "", "standby=\"%s\"", m->name);
}

static void put_server(struct text *t, const struct view *v)
{
    const json_t *server = FIELD(v->json, server);
    const struct view_member *self = view_find(v, v->self);
    bool runs =
        self != NULL && (self->postgres == PG_PRIMARY || self->postgres == PG_RECOVERY);
    long long used = FIELD_NUMBER(server, connections, -1),
              most = FIELD_NUMBER(server, connections_max, -1);
    if (server == NULL)
        return;
    gauge(t, "pg_up", "Whether the local PostgreSQL server responds.", runs && FIELD_FLAG(server, answering));
    gauge(t, "pg_connection_pool_status",
          "Whether the local server can accept another connection.",
          runs && FIELD_FLAG(server, answering) && used >= 0 && used < most);
    if (used >= 0) {
        gauge(t, "pg_connections", "Client connections to the local server, counted every 5 seconds.", (double)used);
        gauge(t, "pg_connections_max", "The local server's max_connections.", (double)most);
    }
    const json_t *archive = FIELD(server, archive);
    if (json_is_object(archive)) {
        gauge(t, "pgmesh_archive_waiting_files", "WAL segments waiting to be archived.",
              (double)FIELD_NUMBER(archive, files, 0));
        gauge(t, "pgmesh_archive_waiting_seconds", "How long the oldest unarchived segment has waited on this primary.",
              (double)FIELD_NUMBER(archive, wait_s, 0));
        gauge(t, "pgmesh_archive_waiting_bytes", "Size of the unarchived WAL.",
              (double)FIELD_NUMBER(archive, bytes, 0));
        gauge(t, "pgmesh_archive_missing", "Whether the archive has a gap that the primary has not been able to fill.",
              json_is_array(FIELD(archive, missing)));
        int64_t archived_s = self ? clock_parse(FIELD_TEXT(self->json, archived_until)) / 1000000 : 0;
        if (archived_s > 0)
            gauge(t, "pgmesh_archived_until_seconds", "Unix time up to which commits are archived; absent if unknown.",
                  (double)archived_s);
        if (FIELD_NUMBER(archive, kept_bytes, 0) > 0)
            gauge(t, "pgmesh_archive_kept_bytes", "Maximum amount of unarchived WAL that standbys retain.",
                  (double)FIELD_NUMBER(archive, kept_bytes, 0));
    }
    gauge(t, "pgmesh_guard_late_seconds",
          "Longest scheduling delay of the guard in the last one to two hours; must stay below the fence "
          "setting.",
          (double)FIELD_NUMBER(server, guard_late_ms, 0) / 1000);
    int64_t until = clock_parse(FIELD_TEXT(server, certificate_until));
    if (until > 0)
        gauge(t, "pgmesh_postgres_certificate_end_seconds",
              "Unix time at which the first of PostgreSQL's TLS certificates expires.",
              (double)(until / 1000000));
    const struct view_member *own = view_find(v, v->self);
    if (own != NULL && FIELD_NUMBER(own->json, warm_percent, -1) >= 0)
        gauge(t, "pgmesh_cache_warm_ratio", "Share of the primary's buffered pages that this standby has cached; absent if unknown.",
              (double)FIELD_NUMBER(own->json, warm_percent, 0) / 100);
    if (json_is_boolean(FIELD(server, scrub_overdue))) {
        int64_t scrubbed_s = clock_parse(FIELD_TEXT(server, scrubbed_at)) / 1000000;
        gauge(t, "pgmesh_scrub_completed_seconds", "Unix time of the last complete scrub, or 0; absent if scrubs are off or impossible.",
              (double)scrubbed_s);
        gauge(t, "pgmesh_scrub_overdue", "Whether a scrub has been due for a week.", FIELD_FLAG(server, scrub_overdue));
    }
    const json_t *slot = FIELD(server, slot);
    gauge(t, "pgmesh_slot_wal_bytes",
          "Bytes of WAL retained by a replication slot; 0 unless the amount exceeds max_wal_size.",
          (double)FIELD_NUMBER(slot, wal_bytes, 0));
    gauge(t, "pgmesh_restart_pending", "Whether a changed parameter is waiting for a restart.",
          FIELD_FLAG(server, pending_restart));
    gauge(t, "pgmesh_flush_seconds", "Duration of the last test write and flush on the local server.",
          (double)FIELD_NUMBER(server, flush_us, 0) / 1e6);
    counter(t, "pgmesh_goal_failures_total",
            "Failed attempts by the agent to start, stop, promote or otherwise reconfigure PostgreSQL.",
            (double)FIELD_NUMBER(server, goal_failures, 0));
}

static void put_findings(struct text *t, const struct view *v)
{
    family(t, "pgmesh_finding", "gauge",
           "Whether a reachable member has a finding; see docs/reference/json.md#findings.");
    for (const struct view_member *m = v->members; m < v->members + v->n; m++)
        for (const struct finding_row *f = finding_rows; f->name != NULL && m->heard; f++)
            if (m->is_database || (f->effects & FINDING_ANY_ROLE))
                value(t, (m->findings & f->bit) != 0, "", "peer=\"%s\",finding=\"%s\"", m->name, f->name);
    family(t, "pgmesh_postgres_xid_age", "gauge",
           "Age of the oldest unfrozen transaction or multixact ID; writes stop at about 2.1 billion.");
    for (const struct view_member *m = v->members; m < v->members + v->n; m++)
        if (m->heard && FIELD_NUMBER(m->json, xid_age, 0) > 0)
            value(t, (double)FIELD_NUMBER(m->json, xid_age, 0), "", "peer=\"%s\"", m->name);
}

static void put_databases(struct text *t, const struct view *v)
{
    put_server(t, v);
    put_findings(t, v);
    standbys(t, v, "pg_replication_lag", "Lag of a standby in seconds; 0 when it has caught up.",
             LAG_SECONDS);
    standbys(t, v, "pgmesh_replication_lag_bytes", "Lag of a standby in bytes of WAL.", LAG_BYTES);
    standbys(t, v, "pgmesh_standby_delay_seconds", "Configured replay delay of a standby.",
             DELAY_SECONDS);
    standbys(t, v, "pgmesh_standby_confirms", "Whether a standby is allowed to be a synchronous standby.", CONFIRMS);
    standbys(t, v, "pgmesh_standby_readers", "Whether read-only connections may be routed to a standby.",
             TAKES_READERS);
    gauge(t, "failover_primary_healthy", "Whether a primary is in service, even if PostgreSQL refuses writes.", v->serving);
    standbys(t, v, "failover_standby_healthy", "Whether a standby is streaming.", IS_HEALTHY);
}

static const json_t *find_proven(const json_t *schedule)
{
    return FIELD(FIELD(schedule, restore_test), last_success);
}

static void put_backups(struct text *t, const struct view *v)
{
    const json_t *schedules = FIELD(FIELD(v->json, backup), schedules);
    size_t i;
    json_t *one;
    family(t, "pgmesh_backup_age_seconds", "gauge",
           "Time since a schedule's last successful backup finished; absent until there is one.");
    json_array_foreach(schedules, i, one) if (json_is_object(FIELD(one, last_success)))
        value(t, (double)FIELD_NUMBER(FIELD(one, last_success), age_s, 0), "", "schedule=\"%s\"",
              FIELD_TEXT(one, name));
    family(t, "pgmesh_backup_failed", "gauge", "Whether a schedule's last run failed or was interrupted.");
    json_array_foreach(schedules, i, one)
        value(t, backup_summary_has_failed(one), "", "schedule=\"%s\"", FIELD_TEXT(one, name));
    family(t, "pgmesh_backup_overdue", "gauge", "Whether a scheduled backup is overdue.");
    json_array_foreach(schedules, i, one)
        value(t, FIELD_FLAG(one, overdue), "", "schedule=\"%s\"", FIELD_TEXT(one, name));
    family(t, "pgmesh_restore_test_age_seconds", "gauge", "Time since a schedule's last successful test restore; absent until there is one.");
    json_array_foreach(schedules, i, one) if (json_is_object(find_proven(one)))
        value(t, (double)FIELD_NUMBER(find_proven(one), age_s, 0), "", "schedule=\"%s\"", FIELD_TEXT(one, name));
    family(t, "pgmesh_restore_test_duration_seconds", "gauge", "How long a schedule's last successful test restore took, at its limited rate.");
    json_array_foreach(schedules, i, one) if (json_is_object(find_proven(one)))
        value(t, (double)FIELD_NUMBER(find_proven(one), duration_s, 0), "", "schedule=\"%s\"", FIELD_TEXT(one, name));
    family(t, "pgmesh_restore_test_failing", "gauge", "Whether a schedule's last test restore failed, or none has succeeded for two intervals.");
    json_array_foreach(schedules, i, one) if (json_is_object(FIELD(one, restore_test)))
        value(t, FIELD_FLAG(FIELD(one, restore_test), overdue) ||
                     FIELD_IS(FIELD(FIELD(one, restore_test), last_run), state, WORD(backup, failed)), "", "schedule=\"%s\"", FIELD_TEXT(one, name));
    gauge(t, "pgmesh_backup_none_good", "Whether backups are scheduled, but none leads to the present data.",
          FIELD_FLAG(FIELD(v->json, backup), none_good));
}

/* ---- the mesh -------------------------------------------------------------------------------------------------------------- */

static void put_set(struct text *t, const char *name, const char *help, const char *label,
                    const char *const *words, size_t n, const char *now)
{
    family(t, name, "gauge", help);
    for (size_t i = 0; i < n; i++)
        value(t, strcmp(words[i], now) == 0, "", "%s=\"%s\"", label, words[i]);
}

static void put_lease(struct text *t, const struct http *h, instant now)
{
    const struct view *v = &h->snapshot.view;
    double left = (double)snapshot_lease_left_ms(&h->snapshot, now) / 1000;
    gauge(t, "pgmesh_primary", "Whether this member holds the lease and is in service as the primary.",
          health_is_primary(v, snapshot_lease_left_ms(&h->snapshot, now)));
    gauge(t, "pgmesh_lease_left_seconds", "Time left on this member's lease; 0 if none.", left);
    if (v->lease_ms >= 0)
        gauge(t, "pgmesh_lease_seconds", "Length of the lease that the primary requests.",
              (double)v->lease_ms / 1000);
    if (FIELD_NUMBER(v->json, grants, -1) >= 0)
        gauge(t, "pgmesh_lease_grants", "Number of voters that currently grant the lease to this primary.",
              (double)FIELD_NUMBER(v->json, grants, 0));
}

static double count_sync_standbys(const struct view *v)
{
    const json_t *names = FIELD(FIELD(v->json, sync), members);

    return (double)json_array_size(names) - (v->log.witness != NULL && view_is_listed(names, v->log.witness->name));
}

static void put_witness_log(struct text *t, const struct view *v)
{
    const json_t *log = v->log.json;

    if ((log == NULL && FIELD(v->json, keep_wal_bytes) == NULL) || FIELD_IS(log, obstacle, WORD(obstacle, unwanted)))
        return;

    gauge(t, "pgmesh_witness_log_usable", "Whether the witness can stand in for a standby; absent without keep_wal.",
          v->log.is_usable && !FIELD_FLAG(log, damaged));
    gauge(t, "pgmesh_witness_stands_in", "Whether the witness acknowledges commits.", v->log.stands_in);
    gauge(t, "pgmesh_witness_log_allows_failover", "Whether a standby could replay the witness log in a failover.",
          FIELD_FLAG(log, allows_failover));
    if (FIELD(log, size_bytes) == NULL)
        return;

    gauge(t, "pgmesh_witness_log_size_bytes", "Size of the witness log.", (double)FIELD_NUMBER(log, size_bytes, 0));
    gauge(t, "pgmesh_witness_log_used_bytes", "Space in use in the witness log.",
          (double)FIELD_NUMBER(log, used_bytes, 0));
    if (FIELD(log, left_s) != NULL)
        gauge(t, "pgmesh_witness_log_left_seconds", "Time until the witness log is full; absent if it does not grow.",
              (double)FIELD_NUMBER(log, left_s, 0));
}

static void put_cluster(struct text *t, const struct view *v)
{
    static const char *const verdicts[] = {"alive", "released", "unfenced", "gone", "unknown"};
    struct view_estimate e;
    int voters = 0, votes = 0;
    for (int i = 0; i < v->n; i++) {
        const struct view_member *m = &v->members[i];
        if (FIELD_FLAG(m->json, maintenance))
            continue; /* nobody is alarmed when it is away */
        voters += m->voter;
        votes += m->voter && m->votes && m->heard;
    }
    view_estimate(v, &e);
    gauge(t, "pgmesh_term", "Current term; increases with every change of primary.", (double)v->term);
    gauge(t, "pgmesh_members", "Members of the cluster.", v->n);
    family(t, "pgmesh_certificate_end_seconds", "gauge",
           "Unix time at which a member's certificate expires; absent if it never expires.");
    for (int i = 0; i < v->n; i++)
        if (v->members[i].expires_us >= 0)
            value(t, (double)(v->members[i].expires_us / 1000000), "", "peer=\"%s\"", v->members[i].name);
    gauge(t, "pgmesh_voters", "Number of voters, not counting those in maintenance mode.", voters);
    gauge(t, "pgmesh_votes", "Voters that are reachable and voting.", votes);
    gauge(t, "pgmesh_quorum", "Whether enough voters are reachable to form a quorum.", view_quorum(v));
    gauge(t, "pgmesh_healthy",
          "Whether the primary accepts writes, all voters vote and all standbys stream.", v->healthy);
    gauge(t, "pgmesh_paused", "Whether automatic failover is paused.", v->paused);
    gauge(t, "pgmesh_sync_standbys", "Number of synchronous standbys.",
          count_sync_standbys(v));
    gauge(t, "pgmesh_sync_needed", "Standbys that must acknowledge each commit.", (double)v->sync_k);
    if (v->sites_now > 0) {
        gauge(t, "pgmesh_commit_sites",
              "Number of sites guaranteed to have each commit; 2 means two or "
              "more.",
              (double)v->sites_now);
        gauge(t, "pgmesh_commit_sites_wanted", "Number of sites configured to have each commit.",
              (double)v->sites_wanted);
    }
    gauge(t, "pgmesh_commits_wait",
          "Whether commits are blocked, waiting for standbys.",
          view_commits_wait(v) != NULL);
    gauge(t, "pgmesh_takeover_possible",
          "Whether a standby would be promoted if the primary failed now.", e.who != NULL);
    if (e.who != NULL && e.bytes_at_risk >= 0)
        gauge(t, "pgmesh_bytes_at_risk", "WAL that a failover would lose now.", (double)e.bytes_at_risk);
    put_set(t, "pgmesh_durability", "Durability of the cluster; 1 for the current mode, otherwise 0.", "mode",
            durability_words, DURABILITY_STRICT + 1, v->durability_text);
    put_set(t, "pgmesh_verdict",
            "This member's assessment of the primary's health; 1 for the current assessment, otherwise 0.",
            "verdict", verdicts, sizeof verdicts / sizeof verdicts[0], v->verdict_text);
}

/* By site and state, never one for each: there may be thousands. */
static void put_hosts(struct text *t, const struct view *v)
{
    family(t, "pgmesh_hosts", "gauge",
           "Application hosts, by the state of their connections to the primary.");
    for (int i = 0; i < v->n_hosts; i++) {
        const struct view_hosts *h = &v->hosts[i];
        value(t, (double)h->connected, "", "site=\"%s\",state=\"connected\"", h->site);
        value(t, (double)h->stalled, "", "site=\"%s\",state=\"stalled\"", h->site);
        value(t, (double)h->connecting, "", "site=\"%s\",state=\"connecting\"", h->site);
        value(t, (double)(h->up - h->connected - h->stalled - h->connecting), "", "site=\"%s\",state=\"none\"", h->site);
    }
    json_t *relays = FIELD(v->json, relays), *relay;
    size_t at;
    family(t, "pgmesh_relay_up", "gauge", "Whether the relay of a member works.");
    json_array_foreach(relays, at, relay)
        value(t, FIELD_FLAG(relay, up), "", "peer=\"%s\"", FIELD_TEXT(relay, member));
    family(t, "pgmesh_relay_lost_hosts", "gauge",
           "Application hosts that vanished from the relay of a member in the last 15 minutes, and have not returned.");
    json_array_foreach(relays, at, relay)
        value(t, (double)FIELD_NUMBER(relay, lost_hosts, 0), "", "peer=\"%s\"", FIELD_TEXT(relay, member));
}

static void put_peers(struct text *t, const struct view *v)
{
    family(t, "pgmesh_member_up", "gauge", "Whether a member's heartbeats arrive in time.");
    for (int i = 0; i < v->n; i++)
        value(t, v->members[i].state == MEMBER_UP, "", "peer=\"%s\",role=\"%s\",site=\"%s\"",
              v->members[i].name, v->members[i].role_text, v->members[i].site);
    family(t, "pgmesh_member_maintenance", "gauge", "Whether a member is in maintenance mode.");
    for (int i = 0; i < v->n; i++)
        value(t, FIELD_FLAG(v->members[i].json, maintenance), "", "peer=\"%s\"", v->members[i].name);
    family(t, "pgmesh_heartbeat_age_seconds", "gauge",
           "Age of a member's last heartbeat, whether direct "
           "or relayed.");
    for (int i = 0; i < v->n; i++)
        if (v->members[i].heard_ms >= 0)
            value(t, (double)v->members[i].heard_ms / 1000, "", "peer=\"%s\"", v->members[i].name);
    family(t, "pgmesh_link_up", "gauge", "Whether the direct link to a member is up.");
    for (int i = 0; i < v->n; i++)
        if (!v->members[i].is_self)
            value(t, FIELD_FLAG(v->members[i].json, link), "", "peer=\"%s\"", v->members[i].name);
}

static void put_round_trips(struct text *t, const struct view *v)
{
    const struct view_member *self = view_find(v, v->self);
    size_t i;
    json_t *one;
    family(t, "pgmesh_round_trip_seconds", "gauge",
           "Round-trip time of the direct link to a member.");
    json_array_foreach(self != NULL ? FIELD(self->json, hears) : NULL, i,
                       one) if (FIELD_NUMBER(one, rtt_us, -1) >= 0)
        value(t, (double)FIELD_NUMBER(one, rtt_us, 0) / 1e6, "", "peer=\"%s\"", FIELD_TEXT(one, name));
}

static void put_frames(struct text *t, const struct view *v)
{
    const json_t *c = FIELD(v->json, counters), *rejected = FIELD(c, rejected);
    static const char *const refused[] = {KEY(refused_key), KEY(refused_rate), KEY(refused_size), KEY(refused_sender)};
    const char *reason;
    json_t *number;
    counter(t, "pgmesh_frames_received_total", "Messages received from other members.",
            (double)FIELD_NUMBER(c, received, 0));
    counter(t, "pgmesh_frames_sent_total", "Messages sent to other members.",
            (double)FIELD_NUMBER(c, sent, 0));
    counter(t, "pgmesh_frames_unsent_total", "Messages to other members that could not be sent.",
            (double)FIELD_NUMBER(c, send_failed, 0));
    counter(t, "pgmesh_links_rebuilt_total", "Connections to other members that were reopened after a timeout.",
            (double)FIELD_NUMBER(c, links_rebuilt, 0));
    family(t, "pgmesh_frames_refused_total", "counter",
           "Messages and connections that were refused.");
    json_object_foreach((json_t *)rejected, reason, number)
        value(t, (double)json_integer_value(number), "", "reason=\"%s\"", reason);
    for (size_t i = 0; i < sizeof refused / sizeof refused[0]; i++)
        value(t, (double)json_number(c, refused[i], 0), "", "reason=\"%s\"", refused[i]);
    family(t, "pgmesh_votes_refused_total", "counter",
           "Requests for a vote or a seal that this member refused; a few in each failover are normal.");
    json_object_foreach(FIELD(c, votes_refused), reason, number)
        value(t, (double)json_integer_value(number), "", "reason=\"%s\"", reason);
    gauge(t, "pgmesh_loop_late_seconds", "Longest delay of the event loop in the last few minutes.",
          (double)FIELD_NUMBER(c, loop_late_us, 0) / 1e6);
    gauge(t, "pgmesh_store_save_seconds", "Longest time taken to write a vote to disk.",
          (double)FIELD_NUMBER(c, store_us, 0) / 1e6);
}

/* ---- this program ---------------------------------------------------------------------------------------------------------- */

static void put_http(struct text *t, const struct http *h)
{
    const struct http_counters *c = &h->counters;
    counter(t, "pgmesh_http_requests_total", "HTTP requests.", (double)c->requests);
    family(t, "pgmesh_http_refused_total", "counter",
           "Requests and connections that were refused, by reason.");
    value(t, (double)c->refused_token, "", "reason=\"token\"");
    value(t, (double)c->refused_role, "", "reason=\"role\"");
    value(t, (double)c->not_found, "", "reason=\"path\"");
    value(t, (double)c->malformed, "", "reason=\"malformed\"");
    value(t, (double)c->too_large, "", "reason=\"size\"");
    value(t, (double)c->evicted, "", "reason=\"evicted\"");
    value(t, (double)c->late, "", "reason=\"late\"");
    value(t, (double)c->turned_away, "", "reason=\"full\"");
    if (h->tls_until > 0)
        gauge(t, "pgmesh_http_certificate_end_seconds",
              "Unix time at which the certificate chain that pgmesh-http serves expires; absent without TLS.",
              (double)h->tls_until);
    counter(t, "pgmesh_http_connections_total", "HTTP connections.", (double)c->connections);
    counter(t, "pgmesh_http_orders_total", "Commands received over HTTP.", (double)c->orders);
    counter(t, "pgmesh_http_orders_failed_total", "HTTP commands that were refused or failed.",
            (double)c->orders_failed);
    family(
        t, "pgmesh_http_joins_total", "counter",
        "Join requests, by result: given (succeeded), used (token already used), ended (token no longer "
        "valid), unknown (token not found) or limited (rate limit reached).");
    value(t, (double)c->joins, "", "result=\"given\"");
    value(t, (double)c->joins_used, "", "result=\"used\"");
    value(t, (double)c->joins_ended, "", "result=\"ended\"");
    value(t, (double)c->joins_unknown, "", "result=\"unknown\"");
    value(t, (double)c->joins_limited, "", "result=\"limited\"");
    counter(t, "pgmesh_webhooks_sent_total", "Webhook notifications delivered.",
            (double)atomic_load(&h->hooks.sent));
    family(t, "pgmesh_webhooks_failed_total", "counter",
           "Webhook notifications that were abandoned or dropped.");
    value(t, (double)atomic_load(&h->hooks.failed), "", "reason=\"refused\"");
    value(t, (double)atomic_load(&h->hooks.dropped), "", "reason=\"full\"");
    counter(t, "pgmesh_http_unanswered_total",
            "Status requests from pgmesh-http that the member did not answer; one request is sent every "
            "second.",
            (double)h->watch.unanswered);
}

void metrics_answer(struct http *h, const struct request *r, struct reply *out)
{
    size_t n = 0;
    const struct view *v = &h->snapshot.view;
    *out = (struct reply){.status = 200, .type = "text/plain; version=0.0.4; charset=utf-8"};
    struct text t = {.out = open_memstream(&out->own, &n)};
    if (t.out == NULL)
        return;
    snprintf(t.labels, sizeof t.labels, "cluster=\"%s\",member=\"%s\"", h->cluster->name, h->config->member);
    gauge(&t, "pgmesh_up", "Whether the member responds to pgmesh-http; if not, the member's other metrics "
                           "are absent.",
          h->snapshot.status != NULL);
    family(&t, "pgmesh_build_info", "gauge", "Version of pgmesh-http.");
    value(&t, 1, "", "version=\"%s\"", PGMESH_VERSION);
    put_state(&t, h, clock_wall_us());
    if (h->snapshot.history_known)
        put_takeovers(&t, &h->snapshot.counts);
    if (h->snapshot.status != NULL) {
        put_databases(&t, v);
        put_backups(&t, v);
        put_lease(&t, h, r->now);
        put_cluster(&t, v);
        put_witness_log(&t, v);
        put_peers(&t, v);
        put_hosts(&t, v);
        put_round_trips(&t, v);
        put_frames(&t, v);
        patroni_put_metrics(t.out, h, r->now);
    }
    put_http(&t, h);
    fclose(t.out);
}
