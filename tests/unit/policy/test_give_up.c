/* The rule that decides whether the primary's PostgreSQL is stopped, case by case. */
#include "policy/give_up.h"
#include "tests/unit/support/suite.h"

enum { PATIENCE = 3000, LONG = 1000000 };
enum { ALONE, SUCCESSOR };

// clang-format off
static const struct row {
    const char *name;
    enum trouble trouble;
    int64_t lasted_ms, idle_ms, own_disk_ms;
    int successor;
    unsigned repeats;
    enum remedy remedy;
} rows[] = {
    {"unfit",                           TROUBLE_UNFIT,    0,      0,    0,    ALONE,     0, REMEDY_KILL},
    {"halted, with a successor",        TROUBLE_HALTED,   0,      LONG, LONG, SUCCESSOR, 0, REMEDY_KILL},
    {"halted, alone",                   TROUBLE_HALTED,   LONG,   LONG, LONG, ALONE,     0, REMEDY_WAIT},
    {"silent within the patience",      TROUBLE_SILENT,   3000,   LONG, 0,    SUCCESSOR, 0, REMEDY_WAIT},
    {"silent on a dead disk",           TROUBLE_SILENT,   3001,   LONG, 0,    SUCCESSOR, 0, REMEDY_KILL},
    {"silent, and working",             TROUBLE_SILENT,   60000,  2900, 0,    SUCCESSOR, 0, REMEDY_WAIT},
    {"silent and working for too long", TROUBLE_SILENT,   60001,  0,    0,    SUCCESSOR, 0, REMEDY_KILL},
    {"the only copy works",             TROUBLE_SILENT,   LONG,   0,    LONG, ALONE,     0, REMEDY_WAIT},
    {"the only copy's disk is stalled", TROUBLE_SILENT,   LONG,   LONG, 0,    ALONE,     0, REMEDY_WAIT},
    {"its disk has just come back",     TROUBLE_SILENT,   LONG,   LONG, 500,  ALONE,     0, REMEDY_WAIT},
    {"the only copy hangs briefly",     TROUBLE_SILENT,   60000,  LONG, LONG, ALONE,     0, REMEDY_WAIT},
    {"the only copy hangs",             TROUBLE_SILENT,   60001,  LONG, LONG, ALONE,     0, REMEDY_KILL},
    {"a repeat, within the patience",   TROUBLE_SILENT,   6000,   LONG, 0,    SUCCESSOR, 1, REMEDY_WAIT},
    {"a repeat",                        TROUBLE_SILENT,   6001,   LONG, 0,    SUCCESSOR, 1, REMEDY_KILL},
    {"a second repeat",                 TROUBLE_SILENT,   12000,  LONG, 0,    SUCCESSOR, 2, REMEDY_WAIT},
    {"damping has a limit",             TROUBLE_SILENT,   60001,  LONG, 0,    SUCCESSOR, 99, REMEDY_KILL},
    {"a load follows the primary",      TROUBLE_SILENT,   LONG,   0,    0,    SUCCESSOR, 1, REMEDY_WAIT},
    {"a slow start, with a successor",  TROUBLE_STARTING, 3001,   0,    0,    SUCCESSOR, 0, REMEDY_KILL},
    {"the only copy recovers",          TROUBLE_STARTING, LONG,   0,    LONG, ALONE,     0, REMEDY_WAIT},
    {"its start hangs",                 TROUBLE_STARTING, 3001,   LONG, LONG, ALONE,     0, REMEDY_KILL},
    {"no lease",                        TROUBLE_NO_LEASE, 9999,   LONG, LONG, SUCCESSOR, 0, REMEDY_WAIT},
    {"no lease for too long",           TROUBLE_NO_LEASE, 10000,  LONG, LONG, ALONE,     0, REMEDY_KILL},
};
// clang-format on

static struct trouble_facts make_facts(const struct row *row)
{
    return (struct trouble_facts){.trouble = row->trouble,
                                  .lasted_ms = row->lasted_ms,
                                  .patience_ms = PATIENCE,
                                  .idle_ms = row->idle_ms,
                                  .own_disk_ms = row->own_disk_ms,
                                  .has_successor = row->successor == SUCCESSOR,
                                  .is_successor_fit = true,
                                  .repeats = row->repeats};
}

START_TEST(each_trouble_has_its_remedy)
{
    struct trouble_facts f = make_facts(&rows[_i]);
    ck_assert_msg(give_up_choose_remedy(&f) == rows[_i].remedy, "%s", rows[_i].name);
}
END_TEST

START_TEST(nothing_is_killed_for_an_election_that_would_not_follow)
{
    struct trouble_facts f = make_facts(&rows[_i]);
    f.needs_order = true;
    bool is_exempt = f.trouble == TROUBLE_UNFIT || f.trouble == TROUBLE_NO_LEASE;
    ck_assert_msg(give_up_choose_remedy(&f) == (is_exempt ? rows[_i].remedy : REMEDY_WAIT), "%s",
                  rows[_i].name);
}
END_TEST

START_TEST(a_server_whose_voters_were_shut_down_is_shut_down)
{
    struct trouble_facts f = {
        .trouble = TROUBLE_NO_LEASE, .lasted_ms = GIVE_UP_FROZEN_MS, .voters_left = true};
    ck_assert_int_eq(give_up_choose_remedy(&f), REMEDY_SHUT_DOWN);
}
END_TEST

START_TEST(a_slow_disk_is_better_than_a_dead_one)
{
    ck_assert(give_up_disk_is_quick(1000, 0, PATIENCE));
    ck_assert(!give_up_disk_is_quick(2000, PATIENCE, PATIENCE));
    ck_assert(give_up_disk_is_quick(2000, 6000, PATIENCE));
    ck_assert(!give_up_disk_is_quick(LONG - 1000, LONG, PATIENCE));
}
END_TEST

START_TEST(a_slow_disk_is_awaited_if_the_successor_would_need_it_too)
{
    struct trouble_facts f = {.trouble = TROUBLE_SILENT,
                              .lasted_ms = GIVE_UP_SILENT_MS,
                              .patience_ms = PATIENCE,
                              .idle_ms = LONG,
                              .has_successor = true,
                              .is_successor_fit = true,
                              .is_needed_as_standby = true};
    ck_assert_int_eq(give_up_choose_remedy(&f), REMEDY_WAIT);
    f.lasted_ms++;
    ck_assert_int_eq(give_up_choose_remedy(&f), REMEDY_KILL);

    /* A server that hangs on a working disk rejoins at once. */
    f.lasted_ms = PATIENCE + 1;
    f.own_disk_ms = LONG;
    ck_assert_int_eq(give_up_choose_remedy(&f), REMEDY_KILL);
}
END_TEST

START_TEST(async_mode_kills_only_a_primary_that_commits_nothing)
{
    struct trouble_facts f = {.trouble = TROUBLE_SILENT,
                              .lasted_ms = LONG,
                              .patience_ms = PATIENCE,
                              .idle_ms = LONG,
                              .unsent_ms = PATIENCE,
                              .uncommitted_ms = PATIENCE,
                              .limped_ms = LONG,
                              .has_successor = true,
                              .is_successor_fit = true,
                              .is_async = true};

    ck_assert_int_eq(give_up_choose_remedy(&f), REMEDY_WAIT);

    /* Only the test writes arrive. */
    f.uncommitted_ms++;
    ck_assert_int_eq(give_up_choose_remedy(&f), REMEDY_KILL);
    f.is_used = true;
    ck_assert_int_eq(give_up_choose_remedy(&f), REMEDY_WAIT);
    f.unsent_ms++;
    ck_assert_int_eq(give_up_choose_remedy(&f), REMEDY_KILL);

    /* It has completed a late write a moment ago. */
    f.limped_ms = PATIENCE + 1;
    f.is_used = false;
    ck_assert_int_eq(give_up_choose_remedy(&f), REMEDY_WAIT);
    f.unwritten_ms = GIVE_UP_SILENT_MS + 1;
    ck_assert_int_eq(give_up_choose_remedy(&f), REMEDY_KILL);
}
END_TEST

START_TEST(a_hung_data_disk_is_tolerated_while_applications_commit)
{
    struct trouble_facts f = {.trouble = TROUBLE_STALLED,
                              .lasted_ms = LONG,
                              .patience_ms = PATIENCE,
                              .idle_ms = LONG,
                              .uncommitted_ms = 15000,
                              .has_sound_successor = true,
                              .data_disk_hangs = true};
    ck_assert_int_eq(give_up_choose_remedy(&f), REMEDY_WAIT);
    f.uncommitted_ms++;
    ck_assert_int_eq(give_up_choose_remedy(&f), REMEDY_KILL);
}
END_TEST

START_TEST(a_primary_that_commits_is_switched_over_at_most_once)
{
    struct trouble_facts f = {.trouble = _i == 0 ? TROUBLE_STALLED : TROUBLE_LIMPING,
                              .lasted_ms = LONG,
                              .patience_ms = PATIENCE,
                              .idle_ms = LONG,
                              .late_percent = 100,
                              .has_sound_successor = true,
                              .is_successor_fit = true,
                              .is_async = true};
    ck_assert_int_eq(give_up_choose_remedy(&f), REMEDY_WAIT);
    f.can_switch_over = true;
    ck_assert_int_eq(give_up_choose_remedy(&f), REMEDY_SWITCH_OVER);
    f.has_switched_over = true;
    f.blocked_ms = LONG;
    ck_assert_int_eq(give_up_choose_remedy(&f), REMEDY_WAIT);

    f.is_async = false;
    ck_assert_int_eq(give_up_choose_remedy(&f), REMEDY_KILL);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("give up");
    TCase *t = suite_case(s, "rule");
    int n = (int)(sizeof rows / sizeof *rows);
    tcase_add_loop_test(t, each_trouble_has_its_remedy, 0, n);
    tcase_add_loop_test(t, nothing_is_killed_for_an_election_that_would_not_follow, 0, n);
    tcase_add_test(t, a_server_whose_voters_were_shut_down_is_shut_down);
    tcase_add_test(t, a_slow_disk_is_better_than_a_dead_one);
    tcase_add_test(t, a_slow_disk_is_awaited_if_the_successor_would_need_it_too);
    tcase_add_test(t, async_mode_kills_only_a_primary_that_commits_nothing);
    tcase_add_test(t, a_hung_data_disk_is_tolerated_while_applications_commit);
    tcase_add_loop_test(t, a_primary_that_commits_is_switched_over_at_most_once, 0, 2);
    return suite_run(s);
}
