/* The target that a client proposes for a switchover. */
#include "mesh/io/client/view.h"
#include "tests/unit/support/suite.h"

#include <string.h>

/* The row's fields are merged over db2, which is as good as db3 and has the lower id. */
static const struct row {
    const char *name, *db2, *target;
} rows[] = {
    {"the lower id", "{}", "db2"},
    {"the WAL position does not count", "{\"lsn\":\"0/08FF0000\"}", "db2"},
    {"unless it lacks megabytes", "{\"lsn\":\"0/08C00000\",\"site\":\"a\"}", "db3"},
    {"or the primary would refuse it", "{\"lsn\":\"0/01000000\"}", "db3"},
    {"one that does not stream", "{\"streaming\":false}", "db3"},
    {"one with much to replay", "{\"replay_lsn\":\"0/01000000\"}", "db3"},
    {"one that has just started", "{\"quarantine_ms\":900}", "db3"},
    {"one with a closed port", "{\"site\":\"a\",\"preflight\":[\"unreachable\"]}", "db3"},
    {"one that confirms nothing", "{\"site\":\"a\",\"confirms\":false}", "db3"},
    {"the priority", "{\"priority\":50}", "db3"},
    {"the site before the priority", "{\"priority\":50,\"site\":\"a\"}", "db2"},
};

static json_t *make_server(int id, const char *site, const char *postgres)
{
    return json_pack("{s:i,s:o,s:s,s:s,s:s,s:s,s:s,s:i,s:b,s:b,s:b}", "id", id, "name",
                     json_sprintf("db%d", id), "role", "database", "site", site, "state", "up", "postgres",
                     postgres, "lsn", "0/09000000", "priority", 100, "vote", true, "ready", id == 1,
                     "streaming", id != 1);
}

START_TEST(target)
{
    static struct view v;
    const struct row *row = &rows[_i];
    json_auto_t *change = json_loads(row->db2, 0, NULL);
    json_t *db2 = make_server(2, "b", "recovery");
    struct view_estimate e;

    ck_assert_int_eq(json_object_update(db2, change), 0);
    json_auto_t *reply =
        json_pack("{s:s,s:s,s:[s,s,s],s:{s:i,s:[s,s]},s:[o,o,o]}", "self", "db1", "primary", "db1", "voters",
                  "db1", "db2", "db3", "sync", "k", 1, "members", "db2", "db3", "members",
                  make_server(1, "a", "primary"), db2, make_server(3, "b", "recovery"));
    view_read(&v, reply);
    view_choose_successor(&v, &e);
    EXPECT(e.who != NULL, row);
    EXPECT_TEXT(e.who->name, row->target, row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("view_estimate");
    tcase_add_loop_test(suite_case(suite, "switchover"), target, 0, ROWS(rows));
    return suite_run(suite);
}
