/* The last hour, as the page shows it. */
// LINK: mesh/http/model/last_hour.c
#include "mesh/http/model/last_hour.h"
#include "mesh/io/system/json.h"
#include "tests/unit/support/suite.h"

enum { LAST = COURSE_STEPS - 1 };
static const int64_t S = 1000000, NOON = 1800000000LL * 1000000; /* a step begins there */

static struct course course;

/* db1 serves with its WAL at `lsn` (0: it is silent), db2 is so far behind. */
static void look(int64_t at_us, unsigned lsn, int lag, int connections)
{
    static struct view v;
    char position[24];
    snprintf(position, sizeof position, "0/%X", lsn);
    json_t *answer =
        json_pack("{s:s, s:s, s:[{s:s, s:s, s:s, s:b, s:s, s:i}, {s:s, s:s, s:s, s:i}]}", "self", "db2",
                  "primary", "db1", "members", "name", "db1", "role", "database", "state",
                  lsn != 0 ? "up" : "silent", "ready", 1, "lsn", position, "connections", connections, "name",
                  "db2", "role", "database", "state", "up", "lag_bytes", lag);
    view_read(&v, answer);
    last_hour_look(&course, &v, at_us);
    json_decref(answer);
}

/* The value of a step, -1 for null. */
static long long told(const json_t *hour, const char *database, const char *key, size_t step)
{
    const json_t *of = hour, *one;
    size_t i;
    json_array_foreach(json_object_get(hour, "databases"), i, one)
        if (database != NULL && strcmp(json_text(one, "name"), database) == 0)
            of = one;
    const json_t *value = json_array_get(json_object_get(of, key), step);
    ck_assert_ptr_nonnull(value);
    return json_is_null(value) ? -1 : json_integer_value(value);
}

static void forget(void)
{
    course = (struct course){0};
}

START_TEST(the_worst_of_a_step_is_kept)
{
    look(NOON, 0x1000, 10, 5);
    look(NOON + S, 0x1800, 9000, 80);
    look(NOON + 2 * S, 0x2000, 20, 6);
    json_t *hour = last_hour_json(&course, NOON + 3 * S);
    ck_assert_int_eq(told(hour, "db2", "lag_bytes", LAST), 9000);
    ck_assert_int_eq(told(hour, "db1", "connections", LAST), 80);
    ck_assert_int_eq(told(hour, "db2", "connections", LAST), -1);
    ck_assert_int_eq(told(hour, NULL, "wal_bytes", LAST), 0x1000);
    ck_assert_int_eq(told(hour, NULL, "unserved_s", LAST), 0);
    ck_assert_int_eq(told(hour, NULL, "wal_bytes", LAST - 1), -1);
    json_decref(hour);
}
END_TEST

START_TEST(a_failover_between_two_looks_is_an_outage)
{
    static struct view v = {
        .serving = true, .term = 1, .primary = "db1", .n = 1, .n_all = 1, .members = {{.name = "db1"}}};

    last_hour_look(&course, &v, NOON);
    v.term++;
    last_hour_look(&course, &v, NOON + S);
    last_hour_look(&course, &v, NOON + 2 * S);

    json_auto_t *hour = last_hour_json(&course, NOON + 3 * S);
    ck_assert_int_eq(told(hour, NULL, "unserved_s", LAST), 1);
}
END_TEST

START_TEST(an_outage_is_seen_for_an_hour)
{
    look(NOON, 0x1000, 0, 5);
    look(NOON + S, 0, 0, 0);
    look(NOON + 2 * S, 0, 0, 0);
    json_t *hour = last_hour_json(&course, NOON + S * (LAST * COURSE_STEP_S + 29));
    ck_assert_int_eq(told(hour, NULL, "unserved_s", 0), 2);
    json_decref(hour);
    hour = last_hour_json(&course, NOON + S * COURSE_STEPS * COURSE_STEP_S);
    for (size_t i = 0; i < COURSE_STEPS; i++)
        ck_assert_int_eq(told(hour, NULL, "unserved_s", i), -1);
    json_decref(hour);
}
END_TEST

/* Nobody knows when it was written, and a peak would frighten. */
START_TEST(wal_of_a_time_without_looks_belongs_to_no_step)
{
    look(NOON, 0x1000, 0, 5);
    look(NOON + 600 * S, 0x90000000, 0, 5);
    json_t *hour = last_hour_json(&course, NOON + 600 * S);
    ck_assert_int_eq(told(hour, NULL, "wal_bytes", LAST), 0);
    json_decref(hour);
}
END_TEST

START_TEST(the_next_start_goes_on_with_it)
{
    look(NOON, 0x1000, 70, 5);
    json_t *kept = last_hour_json(&course, NOON + S);
    forget();
    look(NOON + 60 * S, 0x1000, 30, 6);
    last_hour_resume(&course, kept, NOON + 61 * S);
    json_t *hour = last_hour_json(&course, NOON + 62 * S);
    ck_assert_int_eq(told(hour, "db2", "lag_bytes", LAST), 30);
    ck_assert_int_eq(told(hour, "db2", "lag_bytes", LAST - 1), -1);
    ck_assert_int_eq(told(hour, "db2", "lag_bytes", LAST - 2), 70);
    json_decref(hour);
    forget();
    last_hour_resume(&course, kept, NOON + 3700 * S); /* older than an hour */
    ck_assert_int_eq(course.n, 0);
    json_decref(kept);
}
END_TEST

/* Only this database is there. */
static void look_at(int64_t at_us, int number)
{
    static struct view v;
    char name[16];
    snprintf(name, sizeof name, "db%d", number);
    json_t *answer = json_pack("{s:s, s:[{s:s, s:s, s:s, s:i}]}", "self", "wit1", "members", "name", name,
                               "role", "database", "state", "up", "connections", number);
    view_read(&v, answer);
    last_hour_look(&course, &v, at_us);
    json_decref(answer);
}

START_TEST(one_that_has_left_makes_room_after_an_hour)
{
    for (int i = 1; i <= DATABASES_MAX + 1; i++)
        look_at(NOON, i);
    json_t *hour = last_hour_json(&course, NOON);
    ck_assert_int_eq(json_array_size(json_object_get(hour, "databases")), DATABASES_MAX);
    json_decref(hour);
    look_at(NOON + S * 3600, DATABASES_MAX + 1);
    hour = last_hour_json(&course, NOON + S * 3600);
    ck_assert_int_eq(json_array_size(json_object_get(hour, "databases")), 1);
    ck_assert_int_eq(told(hour, "db13", "connections", LAST), 13);
    json_decref(hour);
}
END_TEST

START_TEST(what_is_no_course_changes_nothing)
{
    static const char *const texts[] = {
        "{}",
        "[]",
        "{\"step_s\":30}",
        "{\"step_s\":30,\"from_s\":-5,\"unserved_s\":[1]}",
        "{\"step_s\":7,\"from_s\":1800000000,\"unserved_s\":[1]}",
        "{\"step_s\":30,\"from_s\":1800000000,\"unserved_s\":[\"x\",-3,null],\"databases\":7}"};
    json_t *kept = json_loads(texts[_i], 0, NULL);
    last_hour_resume(&course, kept, NOON);
    last_hour_resume(&course, NULL, NOON);
    for (int i = 0; i < COURSE_STEPS; i++)
        ck_assert_int_eq(course.steps[i].number, 0);
    json_decref(kept);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("course");
    TCase *hour = suite_case(suite, "hour");
    tcase_add_checked_fixture(hour, forget, NULL);
    tcase_add_test(hour, the_worst_of_a_step_is_kept);
    tcase_add_test(hour, a_failover_between_two_looks_is_an_outage);
    tcase_add_test(hour, an_outage_is_seen_for_an_hour);
    tcase_add_test(hour, wal_of_a_time_without_looks_belongs_to_no_step);
    tcase_add_test(hour, the_next_start_goes_on_with_it);
    tcase_add_test(hour, one_that_has_left_makes_room_after_an_hour);
    tcase_add_loop_test(hour, what_is_no_course_changes_nothing, 0, 6);
    return suite_run(suite);
}
