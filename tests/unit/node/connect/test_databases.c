/* The list of database servers that only grows, and the count that tells when it must begin anew. */
// LINK: node/connect/databases.c
#include "node/connect/databases.h"
#include "tests/unit/support/suite.h"

START_TEST(a_server_without_a_place_is_noticed)
{
    static struct hand_member list[MEMBERS_MAX], now[2] = {{.id = 1}};
    struct hand_member_tally tally = {0};
    uint8_t n = 0;
    for (int replacement = 2; replacement <= MEMBERS_MAX + 1; replacement++) {
        now[1].id = (member_id)replacement;
        hand_member_add(list, &n, now, 2);
        bool has_place = hand_member_find(list, n, now[1].id) != NULL;
        ck_assert_int_eq(has_place, replacement <= MEMBERS_MAX);
        ck_assert_int_eq(hand_member_count(&tally, now, 2), has_place);
    }
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("databases");
    tcase_add_test(suite_case(suite, "places"), a_server_without_a_place_is_noticed);
    return suite_run(suite);
}
