/* Which sick disks prevent a switchover, and what --force changes. */
// LINK: tests/unit/support/rig.c tests/unit/support/rig_word.c
#include "mesh/core/commands/switchover.h"
#include "tests/unit/support/rig.h"
#include "tests/unit/support/suite.h"

#include <stdio.h>

static const struct force_row {
    const char *name;
    uint64_t target_has;
    uint32_t target_disk_ms;
    uint64_t primary_has;
    bool is_forced, is_async, begins, kills, is_named, has_option;
} force_rows[] = {
    {"not forced", .begins = true},
    {"forced", .is_forced = true, .begins = true, .kills = true},
    {"a failover would lose commits", .is_forced = true, .is_async = true, .begins = true},
    {"a full log disk", PREFLIGHT_LOG_UNWRITABLE, .begins = true},
    {"a stalled log disk", PREFLIGHT_LOG_DISK, .begins = false},
    {"no virtual address", PREFLIGHT_NO_VIRTUAL_ADDRESS, .begins = false},
    {"no virtual address, but named", PREFLIGHT_NO_VIRTUAL_ADDRESS, .is_named = true, .begins = true},
    {"named, but its virtual address fails", PREFLIGHT_NO_VIRTUAL_ADDRESS, .is_named = true,
     .has_option = true},
    {"named, but its log disk is stalled", PREFLIGHT_LOG_DISK, .is_named = true},
    {"no virtual address, forced", PREFLIGHT_NO_VIRTUAL_ADDRESS, .is_forced = true, .begins = true,
     .kills = true},
    {"neither has the virtual address", PREFLIGHT_NO_VIRTUAL_ADDRESS,
     .primary_has = PREFLIGHT_NO_VIRTUAL_ADDRESS, .begins = true},
    {"a stalled target, forced", PREFLIGHT_DATA_DISK, 5000, .is_forced = true, .begins = true},
};

START_TEST(only_force_ends_an_endless_checkpoint_with_a_kill)
{
    const struct force_row *row = &force_rows[_i];
    struct rig *r = rig_running(DB1);
    if (row->is_async) {
        struct command async = rig_command(r, COMMAND_ASYNC, MEMBER_NONE);
        rig_submit(r, &async);
        rig_wait(r, 1000);
        EXPECT_INT(decided(r->core)->durability, DURABILITY_ASYNC, row);
    }
    r->beat[DB2].pg.preflight = r->beat[DB3].pg.preflight = row->target_has;
    r->beat[DB2].disk_ms = r->beat[DB3].disk_ms = row->target_disk_ms;
    r->beat[DB2].has_virtual_address = row->has_option;
    r->pg.preflight = row->primary_has;
    r->pg.progress = PG_GOAL_RUNNING;
    rig_wait(r, 100);

    struct command m = rig_command(r, COMMAND_SWITCHOVER, DB2);
    snprintf(m.why, sizeof m.why, "%s", row->is_forced ? SWITCHOVER_FORCED_WHY : "");
    if (row->is_named)
        snprintf(m.why, sizeof m.why, SWITCHOVER_NAMED_WHY);
    rig_submit(r, &m);
    EXPECT_INT(r->core->operation.phase == OPERATION_CHECKPOINT, row->begins, row);

    for (uint32_t ms = 0; ms <= r->core->set.switchover_timeout_ms; ms += 500) {
        r->n_sent = r->handled = 0;
        rig_wait(r, 500);
    }
    EXPECT_INT(r->core->goal.kind, row->kills ? GOAL_DOWN : GOAL_PRIMARY, row);
}
END_TEST

static const struct ailing_row {
    const char *name;
    enum pg_phase phase; /* after the order to stop */
    lsn_t lag_bytes;
    bool is_async, kills;
} ailing_rows[] = {
    {"the stop hangs", PG_STOPPING, .kills = true},
    {"it still commits", PG_PRIMARY, .kills = false},
    {"async, and the target has everything", PG_STOPPING, .is_async = true, .kills = true},
    {"async, and the target lacks a commit", PG_STOPPING, 100, .is_async = true},
};

START_TEST(an_ailing_primary_that_cannot_stop_is_killed_if_nothing_is_lost)
{
    const struct ailing_row *row = &ailing_rows[_i];
    struct rig *r = rig_running(DB1);
    if (row->is_async) {
        struct command async = rig_command(r, COMMAND_ASYNC, MEMBER_NONE);
        rig_submit(r, &async);
        rig_wait(r, 1000);
    }

    /* This spares the test a minute of trouble. */
    struct command m = rig_command(r, COMMAND_SWITCHOVER, DB2);
    snprintf(m.why, sizeof m.why, "%s", SWITCHOVER_AILING_WHY);
    rig_submit(r, &m);
    r->core->operation.command.who = DB1;

    r->pg.lsn += row->lag_bytes;
    r->pg.progress = PG_GOAL_REACHED;
    rig_wait(r, 600);
    EXPECT_INT(r->core->goal.kind, GOAL_SHUTDOWN, row);

    r->pg.phase = row->phase;
    for (uint32_t ms = 0; ms <= r->core->set.switchover_timeout_ms; ms += 500) {
        r->n_sent = r->handled = 0;
        rig_wait(r, 500);
    }
    EXPECT_INT(r->core->hold.failing != NULL, row->kills, row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("forced switchover");
    TCase *tcase = suite_case(suite, "force");
    tcase_add_loop_test(tcase, only_force_ends_an_endless_checkpoint_with_a_kill, 0, ROWS(force_rows));
    tcase_add_loop_test(tcase, an_ailing_primary_that_cannot_stop_is_killed_if_nothing_is_lost, 0,
                        ROWS(ailing_rows));
    return suite_run(suite);
}
