/* A parameter is in force only on a positive answer, and the states of all parameters fit into a heartbeat. */
// LINK: node/pg/plan/pg_parameter_verdict.c
#include "node/pg/plan/pg_parameter_verdict.h"
#include "tests/unit/support/suite.h"

#define RUNNING .is_applied = true, .source = PG_SOURCE_ENTRY

static const struct row {
    enum parameter_state state;
    struct pg_parameter_facts facts;
} rows[] = {
    {PARAMETER_IN_FORCE, {.entry = "1", RUNNING}},
    {PARAMETER_IN_FORCE, {.entry = "1", .own = "2", .is_altered = true, RUNNING}},
    {PARAMETER_IN_FORCE, {.name = "restore_command", .entry = "filter 1", RUNNING}},
    {PARAMETER_MANAGED, {.name = "restore_command", .entry = "filter 2", RUNNING}},
    {PARAMETER_UNKNOWN, {.entry = NULL}},
    {PARAMETER_UNKNOWN, {.entry = "1", .is_applied = true}},
    {PARAMETER_UNKNOWN, {.entry = "1", .source = PG_SOURCE_ENTRY}},
    {PARAMETER_UNLOADED, {.entry = "1", .is_applied = true, .source = PG_SOURCE_UNLOADED}},
    {PARAMETER_ALTERED, {.entry = "3", .own = "2", .is_altered = true, RUNNING}},
    {PARAMETER_OWN, {.entry = "2", .own = "2", RUNNING}},
    {PARAMETER_PRIMARY, {.entry = "2", .follows_primary = true, RUNNING}},
    {PARAMETER_MANAGED, {.entry = "2", RUNNING}},
    {PARAMETER_RESTART, {.entry = "1", .has_error = true, .needs_restart = true}},
    {PARAMETER_REFUSED, {.entry = "1", .has_error = true, .source = PG_SOURCE_ENTRY}},
    {PARAMETER_REFUSED, {.failed_dry_run = true}},
};

START_TEST(verdicts)
{
    struct pg_parameter_facts facts = rows[_i].facts;
    facts.name = facts.name != NULL ? facts.name : "any";
    facts.wanted = "1";
    ck_assert_int_eq(pg_parameter_verdict_reach(&facts), rows[_i].state);
}
END_TEST

START_TEST(every_position_keeps_its_state)
{
    enum { ALL = PARAMETER_GROUPS_MAX * PARAMETER_GROUP_STATES };
    struct parameter_states states = {0};
    ck_assert_int_eq(parameter_states_get(&states, 0), PARAMETER_UNKNOWN);

    for (unsigned i = 0; i <= ALL; i++)
        parameter_states_set(&states, i, (enum parameter_state)(i % PARAMETER_OTHER));
    for (unsigned i = 0; i < ALL; i++)
        ck_assert_int_eq(parameter_states_get(&states, i), i % PARAMETER_OTHER);
    ck_assert_int_eq(parameter_states_get(&states, ALL), PARAMETER_UNKNOWN);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_parameter_verdict");
    TCase *tcase = suite_case(suite, "states");
    tcase_add_loop_test(tcase, verdicts, 0, ROWS(rows));
    tcase_add_test(tcase, every_position_keeps_its_state);
    return suite_run(suite);
}
