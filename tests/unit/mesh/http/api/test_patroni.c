/* What balancers, scripts and exporters for Patroni read, out of a member's status. */
// LINK: mesh/http/api/patroni.c mesh/http/model/health.c
#define _GNU_SOURCE
#include "mesh/http/api/patroni.h"
#include "mesh/io/system/json.h"
#include "tests/unit/support/suite.h"

#include <stdlib.h>
#include <string.h>

/* In place of snapshot.c, which asks a member over its socket: the status is of this moment. */
int64_t snapshot_age_ms(const struct snapshot *s, instant now)
{
    (void)s, (void)now;
    return 0;
}
int64_t snapshot_lease_left_ms(const struct snapshot *s, instant now)
{
    (void)now;
    return s->view.lease_left_ms > 0 && strcmp(s->view.self, s->view.primary) == 0 ? s->view.lease_left_ms
                                                                                   : 0;
}

static const char status_text[] =
    "{'cluster':'orders','cluster_id':'ab','term':3,'primary':'db1','verdict':'alive','healthy':true,"
    "'lease_left_ms':400,'paused':false,"
    "'sync':{'k':1,'members':['db2']},'voters':['db1','db2','db3'],'server':{'answering':true,'version':150018,"
    "'started_at':'2026-11-21T12:44:04.673581Z','replayed_at':'2026-11-21T12:45:00.000001Z',"
    "'system_identifier':'7268616322854375442','pending_restart':true},'members':["
    "{'id':1,'name':'db1','role':'database','site':'fra','state':'up','heard_ms':10,'vote':true,'postgres':'primary',"
    "'ready':true,'timeline':3,'lsn':'0/4046378','priority':100,'pg_address':'10.0.1.1:5432'},"
    "{'id':2,'name':'db2','role':'database','site':'ams','state':'up','heard_ms':10,'vote':true,'postgres':'recovery',"
    "'streaming':true,'upstream':'db1','lag_bytes':0,'timeline':3,'lsn':'0/4046378','replay_lsn':'0/4046000',"
    "'priority':0,'pg_address':'10.0.2.1:5433'},"
    "{'id':3,'name':'db3','role':'database','site':'ams','state':'up','heard_ms':10,'vote':true,'postgres':'recovery',"
    "'streaming':false,'lag_bytes':null,'timeline':3,'lsn':'0/4000000','replay_lsn':'0/4000000','priority':50,'confirms':false,'readers':false,"
    "'preflight':['restore_slow','replay_paused'],'pg_address':'[fd00::3]:5432'}]}";

static struct http http;

/* The status as `self` tells it. */
static void see_as(const char *self)
{
    static struct cluster cluster = {.name = "orders"};
    static struct config config = {.member = "db", .n_http_listen = 1, .http_listen = {{"10.0.1.1", 8009}}};
    static char text[sizeof status_text];
    strcpy(text, status_text);
    for (char *p = text; *p; p++)
        if (*p == '\'')
            *p = '"';
    json_t *status = json_loads(text, 0, NULL);
    ck_assert_ptr_nonnull(status);
    json_object_set_new(status, "self", json_string(self));
    http = (struct http){.cluster = &cluster, .config = &config};
    http.snapshot.status = status;
    http.snapshot.quorum_us = 1795265044673581;
    view_read(&http.snapshot.view, status);
}

static void forget(void)
{
    json_decref(http.snapshot.status);
    json_decref(http.snapshot.history);
    http = (struct http){0};
}

static json_t *told(route_answer *answer)
{
    static const struct request request = {.limits = {.lag_bytes = -1, .lag_ms = -1}};
    struct reply reply = {0};
    answer(&http, &request, &reply);
    ck_assert_uint_eq(reply.status, 200);
    return reply.json;
}

/* A field by its path, with dots between the names, as JSON. */
static const char *field(const json_t *j, const char *path)
{
    static char text[512];
    char name[64];
    while (*path != '\0') {
        size_t n = strcspn(path, ".");
        snprintf(name, sizeof name, "%.*s", (int)n, path);
        j = json_is_array(j) ? json_array_get(j, (size_t)atoi(name)) : json_object_get(j, name);
        path += n + (path[n] == '.');
    }
    char *out = json_dumps(j, JSON_ENCODE_ANY | JSON_COMPACT);
    snprintf(text, sizeof text, "%s", out != NULL ? out : "missing");
    free(out);
    return text;
}

static const struct field_row {
    const char *name, *self, *path, *value;
} member_rows[] = {
    {"state", "db1", "state", "\"running\""},
    {"role of the primary", "db1", "role", "\"primary\""},
    {"role of a standby", "db2", "role", "\"replica\""},
    {"version", "db1", "server_version", "150018"},
    {"start", "db1", "postmaster_start_time", "\"2026-11-21 12:44:04.673581+00:00\""},
    {"identifier", "db1", "database_system_identifier", "\"7268616322854375442\""},
    {"a restart is wanted", "db1", "pending_restart", "true"},
    {"position of the primary", "db1", "xlog.location", "67396472"},
    {"received", "db2", "xlog.received_location", "67396472"},
    {"replayed", "db2", "xlog.replayed_location", "67395584"},
    {"replayed at", "db2", "xlog.replayed_timestamp", "\"2026-11-21 12:45:00.000001+00:00\""},
    {"not paused", "db2", "xlog.paused", "false"},
    {"paused", "db3", "xlog.paused", "true"},
    {"streams", "db2", "replication_state", "\"streaming\""},
    {"reads the archive", "db3", "replication_state", "\"in archive recovery\""},
    {"a primary does neither", "db1", "replication_state", "missing"},
    {"confirms", "db2", "sync_standby", "true"},
    {"as one of several", "db2", "quorum_standby", "true"},
    {"does not confirm", "db3", "sync_standby", "missing"},
    {"its standbys", "db1", "replication",
     "[{\"usename\":\"pgmesh_replication\",\"application_name\":\"db2\",\"client_addr\":\"10.0.2.1\","
     "\"state\":\"streaming\",\"sync_state\":\"quorum\",\"sync_priority\":1}]"},
    {"enough voters were heard", "db1", "dcs_last_seen", "1795265044"},
    {"tags", "db2", "tags", "{\"site\":\"ams\",\"nofailover\":true,\"failover_priority\":0}"},
    {"a version that clients can parse", "db2", "patroni.version", "\"3.0.4\""},
    {"name", "db2", "patroni.name", "\"db2\""},
};

START_TEST(member)
{
    const struct field_row *row = &member_rows[_i];
    see_as(row->self);
    json_t *j = told(patroni_member);
    EXPECT_TEXT(field(j, row->path), row->value, row);
    json_decref(j);
}
END_TEST

static const struct field_row cluster_rows[] = {
    {"the primary", "db1", "members.0.role", "\"leader\""},
    {"where it is asked", "db1", "members.1.api_url", "\"http://10.0.2.1:8009/patroni\""},
    {"the same, IPv6", "db1", "members.2.api_url", "\"http://[fd00::3]:8009/patroni\""},
    {"behind", "db1", "members.1.lag", "0"},
    {"behind with replay", "db1", "members.1.replay_lag", "888"},
    {"behind with receiving", "db1", "members.1.receive_lag", "0"},
    {"not known", "db1", "members.2.lag", "\"unknown\""},
    {"position", "db1", "members.0.lsn", "\"0/4046378\""},
    {"tags", "db1", "members.2.tags",
     "{\"site\":\"ams\",\"noloadbalance\":true,\"nosync\":true,\"failover_priority\":50}"},
};

START_TEST(cluster)
{
    const struct field_row *row = &cluster_rows[_i];
    see_as(row->self);
    json_t *j = told(patroni_cluster);
    EXPECT_TEXT(field(j, row->path), row->value, row);
    json_decref(j);
}
END_TEST

/* As operators have ordered it for later. */
static json_t *planned(const char *text)
{
    see_as("db1");
    json_object_set_new(http.snapshot.status, "planned", json_loads(text, 0, NULL));
    return told(patroni_cluster);
}

START_TEST(what_is_planned)
{
    static const char at[] = "2026-12-24T01:00:00.000000Z";
    json_t *j = planned(
        "{\"what\":\"switchover\",\"state\":\"waits\",\"at\":\"2026-12-24T01:00:00.000000Z\",\"target\":null}");
    ck_assert_str_eq(json_text(json_object_get(j, "scheduled_switchover"), "at"), at);
    json_decref(j);
    forget();
    j = planned(
        "{\"what\":\"restart\",\"state\":\"waits\",\"at\":\"2026-12-24T01:00:00.000000Z\",\"target\":\"db2\"}");
    const json_t *members = json_object_get(j, "members");
    ck_assert_ptr_null(json_object_get(j, "scheduled_switchover"));
    ck_assert_ptr_null(json_object_get(json_array_get(members, 0), "scheduled_restart"));
    ck_assert_str_eq(json_text(json_object_get(json_array_get(members, 1), "scheduled_restart"), "schedule"),
                     at);
    json_decref(j);
    forget();
    j = planned(
        "{\"what\":\"switchover\",\"state\":\"stopped\",\"at\":\"2026-12-24T01:00:00.000000Z\",\"target\":null}");
    ck_assert_ptr_null(json_object_get(j, "scheduled_switchover"));
    json_decref(j);
}
END_TEST

START_TEST(history)
{
    see_as("db1");
    http.snapshot.history = json_pack("[{s:i, s:s, s:s, s:s, s:s}, {s:i, s:s, s:n, s:s}]", "timeline", 2,
                                      "lsn", "0/186F8D8", "kind", "failover", "at", "then", "primary", "db2",
                                      "timeline", 3, "kind", "change", "at", "primary", "db1");
    json_t *j = told(patroni_history);
    ck_assert_str_eq(field(j, "0"), "[2,25622744,\"failover\",\"then\",\"db2\"]");
    ck_assert_str_eq(field(j, "1"), "[3,null,\"change\",null,\"db1\"]");
    json_decref(j);
}
END_TEST

static const struct tag_row {
    const char *name, *self, *wanted;
    bool has;
} tag_rows[] = {
    {"its site", "db2", "{\"site\":\"ams\"}", true},
    {"another site", "db1", "{\"site\":\"ams\"}", false},
    {"a flag", "db2", "{\"nofailover\":\"true\"}", true},
    {"a flag that it has not", "db1", "{\"nofailover\":\"false\"}", false},
    {"a number", "db3", "{\"failover_priority\":\"50\"}", true},
    {"a tag that nobody has", "db2", "{\"zone\":\"ams\"}", false},
    {"two, of which one is wrong", "db2", "{\"site\":\"ams\",\"zone\":\"b\"}", false},
    {"no value", "db2", "{\"site\":null}", false},
    {"a member that is none", "db9", "{\"site\":\"ams\"}", false},
};

START_TEST(tags)
{
    const struct tag_row *row = &tag_rows[_i];
    json_t *wanted = json_loads(row->wanted, 0, NULL);
    see_as("db1");
    EXPECT(patroni_has_tags(&http.snapshot.view, row->self, wanted) == row->has, row);
    json_decref(wanted);
}
END_TEST

/* A balancer's question for the primary is not narrowed by tags; one for readers is. */
START_TEST(tags_narrow_readers_only)
{
    static const struct {
        enum health_check check;
        const char *self;
        unsigned status;
    } rows[] = {{HEALTH_PRIMARY, "db1", 200}, {HEALTH_READ_ONLY, "db1", 503}, {HEALTH_REPLICA, "db2", 200}};
    json_t *wanted = json_pack("{s:s}", "site", "ams");
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct request request = {
            .limits = {.lag_bytes = -1, .lag_ms = -1}, .tags = wanted, .check = rows[i].check};
        struct reply reply = {0};
        see_as(rows[i].self);
        patroni_health(&http, &request, &reply);
        ck_assert_uint_eq(reply.status, rows[i].status);
        json_decref(reply.json);
        forget();
    }
    json_decref(wanted);
}
END_TEST

static const struct field_row metric_rows[] = {
    {"the primary", "db1", "patroni_primary", "1"},
    {"a standby", "db2", "patroni_primary", "0"},
    {"running", "db1", "patroni_postgres_running", "1"},
    {"started", "db1", "patroni_postmaster_start_time", "1795265044.67358"},
    {"position", "db1", "patroni_xlog_location", "67396472"},
    {"replayed", "db2", "patroni_xlog_replayed_location", "67395584"},
    {"paused", "db3", "patroni_xlog_paused", "1"},
    {"archive", "db3", "patroni_postgres_in_archive_recovery", "1"},
    {"version", "db1", "patroni_postgres_server_version", "150018"},
    {"restart", "db1", "patroni_pending_restart", "1"},
};

START_TEST(metrics)
{
    const struct field_row *row = &metric_rows[_i];
    char *text = NULL, wanted[160];
    size_t n;
    FILE *out = open_memstream(&text, &n);
    see_as(row->self);
    patroni_put_metrics(out, &http, instant_never());
    fclose(out);
    snprintf(wanted, sizeof wanted,
             "\n%s{scope=\"orders\",name=\"%s\",cluster=\"orders\",member=\"%s\"} %s\n", row->path, row->self,
             row->self, row->value);
    EXPECT(strstr(text, wanted) != NULL, row);
    free(text);
}
END_TEST

static TCase *case_of(Suite *suite, const char *name)
{
    TCase *t = suite_case(suite, name);
    tcase_add_checked_fixture(t, NULL, forget);
    return t;
}

int main(void)
{
    Suite *suite = suite_create("patroni");
    tcase_add_loop_test(case_of(suite, "member"), member, 0, ROWS(member_rows));
    tcase_add_loop_test(case_of(suite, "cluster"), cluster, 0, ROWS(cluster_rows));
    tcase_add_test(case_of(suite, "planned"), what_is_planned);
    tcase_add_test(case_of(suite, "history"), history);
    tcase_add_loop_test(case_of(suite, "tags"), tags, 0, ROWS(tag_rows));
    tcase_add_test(case_of(suite, "balancers"), tags_narrow_readers_only);
    tcase_add_loop_test(case_of(suite, "metrics"), metrics, 0, ROWS(metric_rows));
    return suite_run(suite);
}
