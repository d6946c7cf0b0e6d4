/* What Prometheus reads, out of a member's status. */
// LINK: mesh/http/api/metrics.c mesh/http/api/patroni.c mesh/http/api/failover.c mesh/http/model/health.c mesh/http/model/watch.c
#include "mesh/http/api/answer.h"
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
    (void)s, (void)now;
    return 0;
}

/* The page of a member with that in its status, to be freed. */
static char *page_with(const char *key, const char *value)
{
    static struct cluster cluster = {.name = "orders"};
    static struct config config = {.member = "db2"};
    static struct http h = {.cluster = &cluster, .config = &config};
    struct request q = {.now = instant_never()};
    struct reply out = {0};
    json_t *status =
        json_pack("{s:s, s:s, s:o}", "cluster", "orders", "self", "db2", key, json_loads(value, 0, NULL));
    h.snapshot.status = status;
    view_read(&h.snapshot.view, status);
    metrics_answer(&h, &q, &out);
    json_decref(status);
    return out.own;
}

static char *page_of(const char *counters)
{
    return page_with("counters", counters);
}

#define OF_DB2(name, reason) "\n" name "{cluster=\"orders\",member=\"db2\",reason=\"" reason "\"} "
#define FRAMES               "pgmesh_frames_refused_total"
#define VOTES                "pgmesh_votes_refused_total"

static const struct row {
    const char *name, *counters, *there, *not_there;
} rows[] = {
    {"a frame that was refused", "{\"rejected\": {\"stale\": 5}}", OF_DB2(FRAMES, "stale") "5\n",
     OF_DB2(VOTES, "stale")},
    {"a vote that was refused", "{\"votes_refused\": {\"grant_runs\": 2}}", OF_DB2(VOTES, "grant_runs") "2\n",
     OF_DB2(FRAMES, "grant_runs")},
    {"another one", "{\"votes_refused\": {\"grant_runs\": 2, \"verdict\": 7}}",
     OF_DB2(VOTES, "verdict") "7\n", OF_DB2(FRAMES, "verdict")},
    {"none", "{\"votes_refused\": {}}", "\n# TYPE " VOTES " counter\n", "\n" VOTES "{"},
    {"a member that tells of none", "{}", "\n# TYPE " VOTES " counter\n", "\n" VOTES "{"},
};

START_TEST(what_was_refused_is_told_by_reason)
{
    const struct row *row = &rows[_i];
    char *page = page_of(row->counters);
    EXPECT(strstr(page, row->there) != NULL, row);
    EXPECT(strstr(page, row->not_there) == NULL, row);
    free(page);
}
END_TEST

START_TEST(goals_that_failed_are_counted)
{
    char *page = page_with("server", "{\"goal_failures\": 7}");
    ck_assert(strstr(page, "\npgmesh_goal_failures_total{cluster=\"orders\",member=\"db2\"} 7\n") != NULL);
    free(page);
}
END_TEST

START_TEST(application_hosts_are_told_by_site)
{
    char *page = page_with("hosts", "[{\"site\": \"fra\", \"up\": 20, \"connected\": 12, \"stalled\": 3, \"connecting\": 1}]");
    ck_assert(strstr(page, "\npgmesh_hosts{cluster=\"orders\",member=\"db2\",site=\"fra\",state=\"stalled\"} 3\n") != NULL);
    ck_assert(strstr(page, "\npgmesh_hosts{cluster=\"orders\",member=\"db2\",site=\"fra\",state=\"none\"} 4\n") != NULL);
    free(page);
}
END_TEST

START_TEST(a_late_guard_is_told)
{
    char *page = page_with("server", "{\"guard_late_ms\": 40}");
    ck_assert(strstr(page, "\npgmesh_guard_late_seconds{cluster=\"orders\",member=\"db2\"} 0.04\n") != NULL);
    free(page);
}
END_TEST

START_TEST(what_waits_for_the_archive_is_told_where_there_is_one)
{
    char *page = page_with("server", "{\"archive\": {\"files\": 3, \"wait_s\": 75}}");
    ck_assert(strstr(page, "\npgmesh_archive_waiting_files{cluster=\"orders\",member=\"db2\"} 3\n") != NULL);
    ck_assert(strstr(page, "\npgmesh_archive_waiting_seconds{cluster=\"orders\",member=\"db2\"} 75\n") !=
              NULL);
    ck_assert(strstr(page, "\npgmesh_archive_missing{cluster=\"orders\",member=\"db2\"} 0\n") != NULL);
    ck_assert(strstr(page, "pgmesh_archive_kept_bytes") == NULL);
    free(page);
    page = page_with("server", "{\"archive\": {\"files\": 3, \"wait_s\": 75, \"bytes\": 50331648, \"kept_bytes\": 64,"
                               " \"missing\": [\"000000010000000000000003\", \"000000010000000000000004\"]}}");
    ck_assert(strstr(page, "\npgmesh_archive_missing{cluster=\"orders\",member=\"db2\"} 1\n") != NULL);
    ck_assert(strstr(page, "\npgmesh_archive_kept_bytes{cluster=\"orders\",member=\"db2\"} 64\n") != NULL);
    ck_assert(strstr(page, "\npgmesh_archive_waiting_bytes{cluster=\"orders\",member=\"db2\"} 50331648\n") != NULL);
    free(page);
    page = page_with("server", "{\"archive\": null}");
    ck_assert(strstr(page, "pgmesh_archive") == NULL);
    free(page);
}
END_TEST

/* A counter that began at 0 and then had its old value would count all over again. */
START_TEST(failovers_are_left_out_until_they_are_known)
{
    static struct cluster cluster = {.name = "orders"};
    static struct config config = {.member = "db2"};
    static struct http h = {.cluster = &cluster, .config = &config};
    struct request q = {.now = instant_never()};
    struct reply out = {0};
    metrics_answer(&h, &q, &out);
    ck_assert(strstr(out.own, "\nfailover_state{") != NULL);
    ck_assert(strstr(out.own, "failover_total") == NULL);
    ck_assert(strstr(out.own, "pgmesh_handovers_total") == NULL);
    ck_assert(strstr(out.own, "_bucket") == NULL);
    free(out.own);
    h.snapshot.history_known = true;
    h.snapshot.counts.failovers = 4;
    h.snapshot.counts.of[TAKEOVER_TOOK] =
        (struct takeover_histogram){.within = {[4] = 3}, .n = 4, .sum_ms = 6500};
    metrics_answer(&h, &q, &out);
    ck_assert(strstr(out.own, "\nfailover_total{cluster=\"orders\",member=\"db2\"} 4\n") != NULL);
    ck_assert(strstr(out.own, "\npg_failover_time_bucket{cluster=\"orders\",member=\"db2\",le=\"2\"} 3\n") !=
              NULL);
    ck_assert(strstr(out.own, "\npg_failover_time_sum{cluster=\"orders\",member=\"db2\"} 6.5\n") != NULL);
    free(out.own);
}
END_TEST

START_TEST(backups_are_reported_by_schedule)
{
    char *page = page_with("backup", "{\"schedules\": [{\"name\": \"diff\", \"last_success\": {\"age_s\": 90}},"
                                     " {\"name\": \"full\", \"overdue\": true, \"last_success\": null,"
                                     " \"last_run\": {\"state\": \"failed\"}}]}");
#define OF_SCHEDULE(name, schedule) "\n" name "{cluster=\"orders\",member=\"db2\",schedule=\"" schedule "\"} "
    ck_assert_ptr_nonnull(strstr(page, OF_SCHEDULE("pgmesh_backup_age_seconds", "diff") "90\n"));
    ck_assert_ptr_null(strstr(page, OF_SCHEDULE("pgmesh_backup_age_seconds", "full")));
    ck_assert_ptr_nonnull(strstr(page, OF_SCHEDULE("pgmesh_backup_failed", "diff") "0\n"));
    ck_assert_ptr_nonnull(strstr(page, OF_SCHEDULE("pgmesh_backup_failed", "full") "1\n"));
    ck_assert_ptr_nonnull(strstr(page, OF_SCHEDULE("pgmesh_backup_overdue", "full") "1\n"));
    free(page);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("metrics");
    TCase *t = suite_case(s, "metrics");
    tcase_add_loop_test(t, what_was_refused_is_told_by_reason, 0, ROWS(rows));
    tcase_add_test(t, goals_that_failed_are_counted);
    tcase_add_test(t, failovers_are_left_out_until_they_are_known);
    tcase_add_test(t, what_waits_for_the_archive_is_told_where_there_is_one);
    tcase_add_test(t, a_late_guard_is_told);
    tcase_add_test(t, application_hosts_are_told_by_site);
    tcase_add_test(suite_case(s, "backups"), backups_are_reported_by_schedule);
    return suite_run(s);
}
