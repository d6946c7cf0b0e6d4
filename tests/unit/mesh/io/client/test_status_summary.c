/* What "pgmesh status", "pgmesh history" and the page say of a member's answers. */
#include "mesh/io/client/first_start_summary.h"
#include "mesh/io/client/status_summary.h"
#include "tests/unit/support/suite.h"

#include <string.h>

/* Two databases and a witness, as wit1 sees them; the row's fields are merged over the whole, over db1 (the primary) and over db2. */
static json_t *answer_of(const char *whole, const char *db1, const char *db2)
{
    json_t *j = json_loads(
        "{\"cluster\":\"orders\",\"self\":\"wit1\",\"term\":3,\"primary\":\"db1\",\"healthy\":true,\"lease_ms\":600,"
        "\"durability\":\"sync\",\"sync\":{\"k\":1,\"members\":[\"db2\"]},\"voters\":[\"db1\",\"db2\",\"wit1\"],"
        "\"members\":["
        "{\"id\":1,\"name\":\"db1\",\"role\":\"database\",\"site\":\"fra\",\"state\":\"up\",\"heard_ms\":10,"
        "\"postgres\":\"primary\",\"ready\":true,\"vote\":true},"
        "{\"id\":2,\"name\":\"db2\",\"role\":\"database\",\"site\":\"ams\",\"state\":\"up\",\"heard_ms\":10,"
        "\"postgres\":\"recovery\",\"streaming\":true,\"vote\":true,\"lag_bytes\":2048,\"lag_ms\":20},"
        "{\"id\":3,\"name\":\"wit1\",\"role\":\"witness\",\"site\":\"lux\",\"state\":\"up\",\"heard_ms\":0,"
        "\"vote\":true,\"postgres\":\"none\"}]}",
        0, NULL);
    json_t *members = json_object_get(j, "members");
    json_t *c = json_loads(whole, 0, NULL), *one = json_loads(db1, 0, NULL), *two = json_loads(db2, 0, NULL);
    ck_assert_msg(c != NULL && one != NULL && two != NULL, "a row is no JSON");
    json_object_update(j, c);
    json_object_update(json_array_get(members, 0), one);
    json_object_update(json_array_get(members, 1), two);
    json_decref(c);
    json_decref(one);
    json_decref(two);
    return j;
}

static const struct row {
    const char *name, *whole, *db1, *db2;
    enum telling_state state;
    const char *sentence; /* its beginning */
    const char *db1_is, *db2_is;
} rows[] = {
    {"all is well", "{}", "{}", "{}", TELLING_HEALTHY,
     "If db1 died now: db2 takes over in about 0.7 s, 0 bytes", "primary", "standby · sync"},
    {"the standby's host is dead", "{\"healthy\":false}", "{}", "{\"state\":\"silent\",\"heard_ms\":60000}",
     TELLING_DEGRADED, "If db1 died now: no automatic failover; ", "primary", "was standby"},
    {"all stream, and none may take over", "{}", "{}", "{\"priority\":0}", TELLING_DEGRADED,
     "If db1 died now: no automatic failover; no standby is eligible for promotion", "primary",
     "standby · sync"},
    {"the primary fell silent a moment ago", "{\"healthy\":false}", "{\"state\":\"silent\",\"heard_ms\":900}",
     "{}", TELLING_NOT_SERVING, "db1 is not accepting writes; db2 is next", "was primary", "standby · sync"},
    {"too few voters are left", "{\"healthy\":false}", "{\"state\":\"silent\",\"heard_ms\":9000}",
     "{\"state\":\"silent\",\"heard_ms\":9000}", TELLING_NOT_SERVING,
     "db1 is not accepting writes, and there is no automatic failover: too few voters are left",
     "was primary", "was standby"},
    {"the new one is being promoted", "{\"healthy\":false}", "{\"postgres\":\"recovery\",\"ready\":false}",
     "{}", TELLING_NOT_SERVING, "db1 is taking over", "standby, not streaming", "standby · sync"},
    {"one that has given up its term is not", "{\"healthy\":false,\"verdict\":\"released\"}",
     "{\"postgres\":\"recovery\",\"ready\":false}", "{\"priority\":0}", TELLING_NOT_SERVING,
     "db1 is not accepting writes, and there is no automatic failover: no standby is eligible for promotion. "
     "If starting the missing servers does not help, run \"pgmesh failover",
     "standby, not streaming", "standby · sync"},
    {"a failover does not help a full disk", "{\"healthy\":false,\"verdict\":\"released\"}",
     "{\"postgres\":\"down\",\"ready\":false,\"preflight\":[\"disk_full\"]}",
     "{\"preflight\":[\"disk_full\"]}", TELLING_NOT_SERVING,
     "db1 is not accepting writes, and there is no automatic failover: no standby is eligible for promotion. "
     "Make room",
     "down", "standby · sync"},
    {"the primary's own trouble comes first", "{\"healthy\":false}",
     "{\"ready\":false,\"trouble\":\"no directory\"}", "{\"priority\":0}", TELLING_NOT_SERVING,
     "db1 is not accepting writes, and no standby can take over: no directory.", "primary, not ready",
     "standby · sync"},
    {"a newer member's word is shown as it is", "{\"healthy\":false}", "{}", "{\"postgres\":\"hibernating\"}",
     TELLING_DEGRADED, "If db1 died now: no automatic failover; ", "primary", "hibernating"},
    {"no primary yet", "{\"healthy\":false,\"primary\":null}", "{}", "{}", TELLING_NOT_SERVING,
     "The cluster has no", "primary, NOT ELECTED", "standby · sync"},
};

START_TEST(states)
{
    static struct view v;
    struct view_estimate e;
    const struct row *r = &rows[_i];
    json_t *answer = answer_of(r->whole, r->db1, r->db2);
    view_read(&v, answer);
    view_estimate(&v, &e);
    EXPECT_INT(summary_state(&v, &e), r->state, r);
    ck_assert_msg(strncmp(view_estimate_text(&v, &e), r->sentence, strlen(r->sentence)) == 0, "%s: %s",
                  r->name, view_estimate_text(&v, &e));
    ck_assert_str_eq(summary_postgres(&v, view_find(&v, "db1")), r->db1_is);
    ck_assert_str_eq(summary_postgres(&v, view_find(&v, "db2")), r->db2_is);
    json_decref(answer);
}
END_TEST

static const struct headline_row {
    const char *name, *whole, *db1, *headline, *vote;
} headline_rows[] = {
    {"a first start", "{\"term\":1,\"system_id\":null}", "{\"ready\":false}", "STARTING", "yes"},
    {"one that fails", "{\"term\":1,\"system_id\":null}", "{\"ready\":false,\"trouble\":\"initdb failed\"}",
     "NOT SERVING", "yes"},
    {"a later start", "{\"term\":1,\"system_id\":\"7\"}", "{\"ready\":false}", "NOT SERVING", "yes"},
    {"the first primary is dead", "{\"term\":1,\"system_id\":null}",
     "{\"ready\":false,\"state\":\"silent\",\"heard_ms\":9000}", "NOT SERVING", "no"},
};

START_TEST(headlines)
{
    static struct view v;
    const struct headline_row *row = &headline_rows[_i];
    json_t *answer = answer_of(row->whole, row->db1, "{}");
    view_read(&v, answer);
    EXPECT(strcmp(summary_state_text(&v, TELLING_NOT_SERVING), row->headline) == 0, row);
    EXPECT(strcmp(summary_vote(view_find(&v, "db1")), row->vote) == 0, row);
    json_decref(answer);
}
END_TEST

#define ABSENT  "{\"state\":\"silent\",\"heard_ms\":null,\"vote\":false,\"ready\":false}"
#define NO_FILE "{\"start_id\":\"07\",\"vote\":false,\"ready\":false}"
#define WAITING "{\"ready\":false}"
static const struct first_start_row {
    const char *name, *db1, *db2, *wit1, *says;
} first_start_rows[] = {
    {"the first primary is absent", ABSENT, WAITING, WAITING, "waits for db1, because only that server"},
    {"it is alone", WAITING, ABSENT, ABSENT, "waits for db2, wit1, because it needs a quorum of the voters."},
    {"its witness is an appliance", WAITING, ABSENT, NO_FILE,
     "waits for db2, because it needs a quorum of the voters, and wit1 cannot vote"},
    {"the appliance is alone", ABSENT, ABSENT, NO_FILE, "waits for db1, because only"},
    {"no member has a vote file", NO_FILE, NO_FILE, NO_FILE, "For a new cluster, run \"pgmesh start\""},
    {"only the first primary has one", WAITING, NO_FILE, NO_FILE, "For a new cluster, run \"pgmesh start\""},
    {"the command needs every member", NO_FILE, NO_FILE, ABSENT, "waits for wit1, because vote files"},
    {"a quorum waits for nobody", WAITING, WAITING, ABSENT, NULL},
    {"not even for the appliance's vote", WAITING, WAITING, NO_FILE, NULL},
};

START_TEST(a_first_start_says_for_whom_it_waits)
{
    static struct view v;
    const struct first_start_row *row = &first_start_rows[_i];
    json_t *answer = answer_of("{\"term\":1,\"system_id\":null,\"self\":\"app1\"}", row->db1, row->db2);
    json_object_update_new(json_array_get(json_object_get(answer, "members"), 2),
                           json_loads(row->wit1, 0, NULL));
    view_read(&v, answer);

    const char *said = first_start_summary_explain(&v);
    EXPECT(row->says == NULL ? said == NULL : said != NULL && strstr(said, row->says) != NULL, row);
    json_decref(answer);
}
END_TEST

static void add_line(void *list, enum tone tone, const char *line)
{
    json_array_append_new(list, json_pack("[i, s]", (int)tone, line));
}

START_TEST(lines_worst_first)
{
    static struct view v;
    json_t *answer = answer_of("{\"paused\":true,\"paused_why\":\"racks are moved\"}",
                               "{\"preflight\":[\"archive_late\"]}",
                               "{\"streaming\":false,\"trouble\":\"port 5432 is in use\"}");
    json_t *list = json_array();
    view_read(&v, answer);
    summary_lines(&v, add_line, list);
    char *said = json_dumps(list, JSON_COMPACT);
    ck_assert_str_eq(said, "[[5,\"commits are blocked: too few synchronous standbys are streaming\"],"
                           "[5,\"db2: port 5432 is in use\"],"
                           "[4,\"db1: WAL archiving is behind: archive_command fails or hangs\"],"
                           "[4,\"no automatic failover: paused, racks are moved\"]]");
    free(said);
    json_decref(list);
    json_decref(answer);
}
END_TEST

START_TEST(what_to_do_without_a_quorum)
{
    static struct view v;
    json_t *answer = answer_of("{\"healthy\":false}", "{\"state\":\"silent\"}", "{\"state\":\"silent\"}");
    json_t *list = json_array();
    view_read(&v, answer);
    summary_lines(&v, add_line, list);
    ck_assert_int_eq(json_array_size(list), 2);
    const char *line = json_string_value(json_array_get(json_array_get(list, 0), 1));
    ck_assert_msg(strncmp(line, "no quorum: only 1 of 3 voters are reach", 39) == 0, "%s", line);
    line = json_string_value(json_array_get(json_array_get(list, 1), 1));
    ck_assert_msg(strstr(line, "hears no other member") != NULL, "%s", line);
    json_decref(list);
    json_decref(answer);
}
END_TEST

static const struct past_row {
    const char *name, *row, *outage, *lost, *ready;
} past_rows[] = {
    {"a failover that an observer saw", "{\"outage_ms\":996,\"nothing_lost_proven\":true,\"ready_ms\":80}",
     "996 ms", "none (proven)", "80 ms"},
    {"nobody saw it", "{\"nothing_lost_proven\":false}", "–", "unknown", "–"},
    {"some was lost", "{\"outage_ms\":1500,\"nothing_lost_proven\":false,\"gap_bytes\":4096}", "1.5 s",
     "at least 4.0 kB", "–"},
    {"a gap of 0 proves nothing", "{\"nothing_lost_proven\":false,\"gap_bytes\":0}", "–", "unknown", "–"},
    {"waits were cancelled", "{\"nothing_lost_proven\":false,\"cancelled_waits\":2}", "–",
     "unknown (2 cancelled waits)", "–"},
    {"the former primary is back", "{\"nothing_lost_proven\":false,\"lost_bytes\":2048,\"lost_commits\":58}",
     "–", "up to 58 commits (2.0 kB)", "–"},
    {"no standby had acknowledged them",
     "{\"nothing_lost_proven\":false,\"acknowledged_kept\":true,\"lost_bytes\":2048,\"lost_commits\":1}", "–",
     "1 unacknowledged commit (2.0 kB)", "–"},
    {"no change of the primary", "{\"ready_ms\":80}", "–", "–", "80 ms"},
};

START_TEST(the_past)
{
    const struct past_row *r = &past_rows[_i];
    json_t *row = json_loads(r->row, 0, NULL);
    ck_assert_str_eq(summary_outage(row), r->outage);
    ck_assert_str_eq(summary_lost(row), r->lost);
    ck_assert_str_eq(summary_ready(row), r->ready);
    json_decref(row);
}
END_TEST

START_TEST(primary_is_not_its_own_standby)
{
    static struct view v;
    json_t *pair = answer_of("{\"sync\":{\"k\":1,\"members\":[\"db1\",\"db2\"]}}", "{}", "{}");
    json_t *alone =
        answer_of("{\"durability\":\"strict\",\"sync\":{\"k\":1,\"members\":[\"db1\"]}}", "{}", "{}");
    view_read(&v, pair);
    ck_assert_str_eq(summary_sync(&v), "sync ANY 1 (db2)");
    view_read(&v, alone);
    ck_assert_str_eq(summary_sync(&v), "strict ANY 1 (no standby)");
    json_decref(pair);
    json_decref(alone);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("telling");
    tcase_add_loop_test(suite_case(suite, "states"), states, 0, ROWS(rows));
    tcase_add_loop_test(suite_case(suite, "headlines"), headlines, 0, ROWS(headline_rows));
    tcase_add_loop_test(suite_case(suite, "first start"), a_first_start_says_for_whom_it_waits, 0,
                        ROWS(first_start_rows));
    tcase_add_test(suite_case(suite, "lines"), lines_worst_first);
    tcase_add_test(suite_case(suite, "quorum"), what_to_do_without_a_quorum);
    tcase_add_loop_test(suite_case(suite, "past"), the_past, 0, ROWS(past_rows));
    tcase_add_test(suite_case(suite, "sync"), primary_is_not_its_own_standby);
    return suite_run(suite);
}
