/* What is done about the server on our data directory, and what is said of it, for everything that it can show. */
// LINK: node/pg/plan/pg_sight.c
#include "node/pg/plan/pg_sight.h"
#include "node/pg/plan/pg_step.h"
#include "tests/unit/support/suite.h"

#include <string.h>

#define FOREIGN .is_foreign = true, .owner = OWNER_CLUSTER
#define STANDBY .has_standby_signal = true

static const struct {
    const char *name;
    struct pg_sight sight;
    enum pg_sight_step step;
    const char *words; /* NULL: nothing is said */
} rows[] = {
    {"a healthy primary", {GOAL_PRIMARY, STATUS_READY, .phase = PG_PRIMARY}, SIGHT_PURSUE_GOAL, NULL},
    {"a healthy standby",
     {GOAL_FOLLOW, STATUS_READY, STANDBY, .phase = PG_RECOVERY},
     SIGHT_PURSUE_GOAL,
     NULL},
    {"a long recovery", {GOAL_SEAL, STATUS_STARTING, STANDBY, .phase = PG_STARTING}, SIGHT_PURSUE_GOAL, NULL},

    {"a recovery stands still",
     {GOAL_SEAL, STATUS_STARTING, STANDBY, .phase = PG_STARTING, .standstill_ms = PG_SIGHT_STANDSTILL_MS},
     SIGHT_REPORT_STANDSTILL,
     "does not advance"},
    {"its shutdown gets time of its own",
     {GOAL_FOLLOW, STATUS_STOPPING, STANDBY, .phase = PG_STARTING, .standstill_ms = PG_SIGHT_STANDSTILL_MS},
     SIGHT_FINISH_SHUTDOWN,
     "outside pgmesh"},

    {"a standby is told to stop",
     {GOAL_FOLLOW, STATUS_STOPPING, STANDBY, .phase = PG_RECOVERY},
     SIGHT_FINISH_SHUTDOWN,
     "outside pgmesh"},
    {"a primary is told to stop",
     {GOAL_PRIMARY, STATUS_STOPPING, .phase = PG_PRIMARY},
     SIGHT_FINISH_SHUTDOWN,
     "outside pgmesh"},
    {"a server that has just been promoted is told to stop",
     {GOAL_PROMOTE, STATUS_STOPPING, .phase = PG_PRIMARY, .is_goal_reached = true},
     SIGHT_FINISH_SHUTDOWN,
     "outside"},
    {"a new agent finds a shutdown",
     {GOAL_KEEP, STATUS_STOPPING, .phase = PG_STARTING},
     SIGHT_FINISH_SHUTDOWN,
     "outside pgmesh"},
    {"a shutdown has advanced lately",
     {GOAL_PRIMARY, STATUS_STOPPING, .phase = PG_STOPPING, .standstill_ms = PG_SIGHT_STANDSTILL_MS - 1},
     SIGHT_FINISH_SHUTDOWN,
     "outside pgmesh"},
    {"a shutdown stands still",
     {GOAL_PRIMARY, STATUS_STOPPING, .phase = PG_STOPPING, .standstill_ms = PG_SIGHT_STANDSTILL_MS},
     SIGHT_KILL,
     "does not advance"},
    {"an election waits for a shutdown",
     {GOAL_SEAL, STATUS_STOPPING, STANDBY, .phase = PG_RECOVERY},
     SIGHT_KILL,
     "failover"},
    {"a promotion waits for a shutdown",
     {GOAL_PROMOTE, STATUS_STOPPING, STANDBY, .phase = PG_RECOVERY},
     SIGHT_KILL,
     "failover"},
    {"we want the shutdown too",
     {GOAL_SHUTDOWN, STATUS_STOPPING, .phase = PG_STOPPING, .standstill_ms = PG_SIGHT_STANDSTILL_MS},
     SIGHT_PURSUE_GOAL,
     NULL},

    {"standby.signal was removed",
     {GOAL_FOLLOW, STATUS_READY, .phase = PG_RECOVERY},
     SIGHT_MARK_STANDBY,
     NULL},
    {"our promotion has removed it",
     {GOAL_PROMOTE, STATUS_READY, .phase = PG_RECOVERY, .is_promotion_requested = true},
     SIGHT_PURSUE_GOAL,
     NULL},

    {"a clone waits for WAL",
     {GOAL_FOLLOW, STATUS_STARTING, STANDBY, .phase = PG_STARTING, .lacks_wal = true, .has_wal_source = true,
      .is_backup = true},
     SIGHT_PURSUE_GOAL,
     "needs more WAL from the primary"},
    {"a backup has no source of WAL",
     {GOAL_SEAL, STATUS_STARTING, STANDBY, .phase = PG_STARTING, .lacks_wal = true, .is_backup = true},
     SIGHT_PURSUE_GOAL,
     "a backup that cannot become consistent"},
    {"a standby has lost WAL",
     {GOAL_SEAL, STATUS_STARTING, STANDBY, .phase = PG_STARTING, .lacks_wal = true},
     SIGHT_PURSUE_GOAL,
     "pg_wal lacks WAL"},
    {"the WAL has arrived",
     {GOAL_FOLLOW, STATUS_READY, STANDBY, .phase = PG_RECOVERY, .lacks_wal = true},
     SIGHT_PURSUE_GOAL,
     NULL},

    {"a foreign primary",
     {GOAL_KEEP, STATUS_READY, FOREIGN, .is_in_production = true},
     SIGHT_FENCE_FOREIGN,
     "can accept writes"},
    {"one in crash recovery, or with recovery.signal",
     {GOAL_FOLLOW, STATUS_STARTING, FOREIGN},
     SIGHT_FENCE_FOREIGN,
     "can accept writes"},
    {"one in a smart shutdown",
     {GOAL_FOLLOW, STATUS_STOPPING, FOREIGN, .is_in_production = true},
     SIGHT_FENCE_FOREIGN,
     "can accept writes"},
    {"one that has got a standby.signal since its start",
     {GOAL_FOLLOW, STATUS_READY, STANDBY, FOREIGN, .is_in_production = true},
     SIGHT_FENCE_FOREIGN,
     "can accept writes"},
    {"a foreign standby",
     {GOAL_FOLLOW, STATUS_READY, STANDBY, FOREIGN},
     SIGHT_SPARE_FOREIGN,
     "runs as a standby"},
    {"a former primary that starts as one",
     {GOAL_FOLLOW, STATUS_STARTING, STANDBY, FOREIGN, .is_in_production = true},
     SIGHT_SPARE_FOREIGN,
     "as a standby"},
    {"one that is being promoted",
     {GOAL_FOLLOW, STATUS_READY, STANDBY, FOREIGN, .has_promote_file = true},
     SIGHT_FENCE_FOREIGN,
     "can accept writes"},
    {"one that an election needs",
     {GOAL_SEAL, STATUS_READY, STANDBY, FOREIGN},
     SIGHT_FENCE_FOREIGN,
     "keeps the cluster"},
    {"one with our settings",
     {GOAL_FOLLOW, STATUS_READY, STANDBY, FOREIGN, .has_our_settings = true},
     SIGHT_STOP_FOREIGN,
     "shut down"},
    {"a start that may yet fail on its configuration",
     {GOAL_KEEP, STATUS_NONE, FOREIGN},
     SIGHT_AWAIT_FOREIGN,
     NULL},
    {"the agent has not read the cluster state yet",
     {GOAL_KEEP, STATUS_READY, .is_foreign = true, .owner = OWNER_UNKNOWN},
     SIGHT_AWAIT_FOREIGN,
     NULL},
};

START_TEST(each_sight_has_its_step_and_its_words)
{
    const struct pg_sight_verdict v = pg_sight_judge(&rows[_i].sight);

    ck_assert_msg(v.step == rows[_i].step, "%s: step %d", rows[_i].name, v.step);
    ck_assert_msg(rows[_i].words != NULL ? strstr(v.text, rows[_i].words) != NULL : v.text[0] == '\0',
                  "%s: \"%s\"", rows[_i].name, v.text);
}
END_TEST

START_TEST(no_goal_spares_a_writable_server_or_touches_that_of_another_owner)
{
    for (enum pg_sight_status status = STATUS_STARTING; status <= STATUS_STOPPING; status++) {
        for (unsigned bits = 0; bits < 16; bits++) {
            struct pg_sight s = {.goal = (enum pg_goal_kind)_i,
                                 .status = status,
                                 FOREIGN,
                                 .has_standby_signal = (bits & 1) != 0,
                                 .has_promote_file = (bits & 2) != 0,
                                 .has_our_settings = (bits & 4) != 0,
                                 .is_in_production = (bits & 8) != 0};
            if (!s.has_standby_signal || (s.is_in_production && status != STATUS_STARTING))
                ck_assert_int_eq(pg_sight_judge(&s).step, SIGHT_FENCE_FOREIGN);

            s.owner = OWNER_OTHER;
            ck_assert_int_eq(pg_sight_judge(&s).step, SIGHT_SPARE_FOREIGN);
        }
    }
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_sight");
    TCase *table = suite_case(suite, "table");

    tcase_add_loop_test(table, each_sight_has_its_step_and_its_words, 0, ROWS(rows));
    tcase_add_loop_test(table, no_goal_spares_a_writable_server_or_touches_that_of_another_owner, 0,
                        GOAL_COUNT);
    return suite_run(suite);
}
