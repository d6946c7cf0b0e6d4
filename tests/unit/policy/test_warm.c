/* When a server warms its cache, and how fast. */
// LINK: node/pg/plan/pg_pace.c
#include "node/pg/plan/pg_pace.h"
#include "policy/warm.h"
#include "tests/unit/support/suite.h"

START_TEST(a_report_survives_packing)
{
    for (int percent = -1; percent <= 100; percent++) {
        struct warm_report sent = {(enum warm_state)_i, percent, UINT16_MAX};
        struct warm_report got = warm_unpack_report(warm_pack_report(sent));
        ck_assert(got.state == sent.state && got.percent == percent && got.list == sent.list);
    }
}
END_TEST

START_TEST(other_versions_report_nothing_known)
{
    struct warm_report older = warm_unpack_report(0), newer = warm_unpack_report(UINT32_MAX);
    ck_assert(older.state == WARM_OFF && older.percent == -1 && older.list == 0);
    ck_assert(newer.state == WARM_IDLE && newer.percent == -1);
}
END_TEST

START_TEST(it_yields_to_elections_flushes_and_replay)
{
    ck_assert(warm_may_read(&(struct warm_facts){true, 99, (16 << 20) - 1}));
    ck_assert(!warm_may_read(&(struct warm_facts){false, 0, 0}));
    ck_assert(!warm_may_read(&(struct warm_facts){true, 100, 0}));
    ck_assert(!warm_may_read(&(struct warm_facts){true, 0, 16 << 20}));
}
END_TEST

START_TEST(the_stricter_of_rate_and_disk_time_sets_the_pace)
{
    ck_assert_int_eq(pg_pace_find_rest_ms(100, 1 << 20, 20), 51);
    ck_assert_int_eq(pg_pace_find_rest_ms(10000, 1 << 20, 20), 190);
    ck_assert_int_eq(pg_pace_find_rest_ms(60000000, 1 << 20, 20), 10000);
}
END_TEST

START_TEST(a_percentage_refers_to_the_present_list)
{
    const struct warm_report warm = {WARM_IDLE, 100, 0}, cold = {WARM_READING, 20, 0};

    ck_assert(warm_is_current(warm, 7, 0));
    ck_assert(warm_is_current(warm, 8, 2000));
    ck_assert(!warm_is_current(warm, 8, 60000));
    ck_assert(!warm_is_current(warm, 0, 0));
    ck_assert(!warm_is_current((struct warm_report){WARM_READING, 95, 0}, 8, 60000));
    ck_assert(warm_is_current(cold, 8, 60000));
    ck_assert(!warm_is_current(cold, 0, 0));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("warm");
    TCase *t = suite_case(suite, "warm");
    tcase_add_loop_test(t, a_report_survives_packing, WARM_OFF, WARM_READING + 1);
    tcase_add_test(t, other_versions_report_nothing_known);
    tcase_add_test(t, it_yields_to_elections_flushes_and_replay);
    tcase_add_test(t, the_stricter_of_rate_and_disk_time_sets_the_pace);
    tcase_add_test(t, a_percentage_refers_to_the_present_list);
    return suite_run(suite);
}
