/* Which findings outlast a change of PostgreSQL's phase, and which results of a test end them. */
// LINK: node/pg/*.c node/pg/*/*.c node/connect/*.c node/fence/fence.c node/fence/fence_page.c
#include "node/pg/state/hand_state.h"
#include "tests/unit/support/suite.h"

static const uint64_t DAMAGE = PREFLIGHT_CHECKSUM | PREFLIGHT_WAL_DISTRUSTED | PREFLIGHT_WAL_DIVERGED |
                               PREFLIGHT_ARCHIVE_GAP | PREFLIGHT_CLONE_ABANDONED | PREFLIGHT_COLLATION;
static const uint64_t BARS_OF_A_RUN =
    PREFLIGHT_PARAMETERS | PREFLIGHT_RECOVERY_TARGET | PREFLIGHT_DELAYED | PREFLIGHT_RELOAD;

static const struct row {
    const char *name;
    enum pg_phase phase;
    bool runs;
} rows[] = {
    {"standby", PG_RECOVERY, true},   {"promoting", PG_PROMOTING, true}, {"primary", PG_PRIMARY, true},
    {"stopping", PG_STOPPING, false}, {"down", PG_DOWN, false},          {"starting", PG_STARTING, false},
    {"broken", PG_BROKEN, false},     {"cloning", PG_BUSY, false},       {"absent", PG_ABSENT, false},
};

static struct hand hand = {.lock = PTHREAD_MUTEX_INITIALIZER};

static void enter_with_all_findings(enum pg_phase phase)
{
    hand.sample.phase = PG_RECOVERY;
    hand_note_findings(&hand, UINT64_MAX, UINT64_MAX);
    hand.sample.phase = phase;
    hand_note_findings(&hand, 0, 0);
}

START_TEST(a_stop_ends_only_what_describes_the_run)
{
    const struct row *row = &rows[_i];
    hand_edit(&hand);
    enter_with_all_findings(row->phase);

    EXPECT_INT(hand.sample.preflight & DAMAGE, DAMAGE, row);
    EXPECT_INT(hand.sample.preflight & PREFLIGHT_DISK_FULL, PREFLIGHT_DISK_FULL, row);
    EXPECT_INT(hand.sample.preflight & BARS_OF_A_RUN, row->runs ? BARS_OF_A_RUN : 0, row);

    /* The answer of a server that has stopped meanwhile must not bar it. */
    EXPECT_INT(hand_note_findings(&hand, BARS_OF_A_RUN, BARS_OF_A_RUN), false, row);
    pthread_mutex_unlock(&hand.lock);
}
END_TEST

START_TEST(a_test_ends_its_own_finding_in_every_phase)
{
    const struct row *row = &rows[_i];
    hand_edit(&hand);

    for (const struct finding_row *f = finding_rows; f->name != NULL; f++) {
        enter_with_all_findings(row->phase);
        uint64_t before = hand.sample.preflight;
        EXPECT_INT(hand_note_findings(&hand, f->bit, 0), (before & f->bit) != 0, row);
        EXPECT_INT(hand.sample.preflight, before & ~f->bit, row);
    }
    pthread_mutex_unlock(&hand.lock);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("hand_state");
    TCase *tcase = suite_case(suite, "findings");

    tcase_add_loop_test(tcase, a_stop_ends_only_what_describes_the_run, 0, sizeof rows / sizeof *rows);
    tcase_add_loop_test(tcase, a_test_ends_its_own_finding_in_every_phase, 0, sizeof rows / sizeof *rows);
    return suite_run(suite);
}
