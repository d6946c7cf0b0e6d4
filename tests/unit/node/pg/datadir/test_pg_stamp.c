/* A data directory that went back in time is noticed, and one that was only moved or is not mounted is not accused. */
// LINK: tests/unit/support/hand_path.c node/pg/datadir/pg_stamp.c node/pg/datadir/pg_remove.c
#define _GNU_SOURCE
#include "node/pg/datadir/pg_stamp.h"

#include "node/pg/state/hand_state.h"
#include "node/pg/datadir/pg_remove.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

enum { DIR_ID = 7 };
static struct hand h;
static struct config config;

static void run_shell(const char *commands)
{
    char line[1024];
    snprintf(line, sizeof line, "set -e; cd '%s'; %s", scratch_path("."), commands);
    ck_assert_int_eq(system(line), 0); /* NOLINT(*-command-processor): the rows below are the only input */
}

static void set_up(void)
{
    scratch_open();
    h.config = &config;
    snprintf(config.data_dir, sizeof config.data_dir, "%s", scratch_path("data"));
    snprintf(config.state_dir, sizeof config.state_dir, "%s", scratch_path("state"));
    run_shell("mkdir -p state data/global data/pg_wal; touch data/global/pg_control "
              "data/pg_wal/000000010000000000000001");
}

#define STAMP   "data/pg_wal/" PG_STAMP_FILE
#define COPY    "sleep 0.02; cp -a data copy"
#define RESTORE "rm -r data; mv copy data"

/* `before` runs between two stamps, and `after` after the second. */
static const struct row {
    const char *name, *before, *after;
    bool running, stale, unknown, needs_birth;
} rows[] = {
    {"untouched after a crash", ":", ":", .running = true},
    {"untouched after a stop", ":", ":", .running = false},
    {"an older copy", COPY, RESTORE, .stale = true},
    {"older blocks in the same files", COPY, "cat copy/pg_wal/" PG_STAMP_FILE " >" STAMP, .running = true,
     .stale = true},
    {"only the WAL is older", COPY, "rm -r data/pg_wal; ln -s ../copy/pg_wal data/pg_wal", .stale = true},
    {"a base backup, which has no stamp", ":", "rm " STAMP, .stale = true},
    {"a copy taken after the last stamp of a running server", ":", COPY ";" RESTORE, .running = true,
     .stale = true, .needs_birth = true},
    {"moved to another disk after a stop", ":", COPY ";" RESTORE, .running = false},
    {"a crash between the two writes", "cp state/hand.stamp kept", "cp kept state/hand.stamp",
     .running = true},
    {"the data volume is not mounted", ":", "mv data away; mkdir data", .unknown = true},
    {"the WAL volume is not mounted", ":", "mv data/pg_wal away; mkdir data/pg_wal", .unknown = true},
    {"a member from a version without stamps", ":", "rm " STAMP " state/hand.stamp", .running = true},
};

START_TEST(finds)
{
    const struct row *row = &rows[_i];
    ck_assert(pg_stamp_write(&h, DIR_ID, true));
    run_shell(row->before);
    ck_assert(pg_stamp_write(&h, DIR_ID, row->running));
    run_shell(row->after);
    struct pg_stamp_finding f = pg_stamp_check(&h);
    bool can_tell = !row->needs_birth || pg_remove_read_birth(config.data_dir) != 0;
    EXPECT_INT(f.stale, row->stale && can_tell, row);
    EXPECT_INT(f.unknown, row->unknown, row);
    if (f.stale) {
        EXPECT_INT(f.dir, DIR_ID, row);
        ck_assert(pg_stamp_write(&h, DIR_ID + 1, true));
        EXPECT_INT(pg_stamp_check(&h).stale, false, row);
    }
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_stamp");
    TCase *all = suite_case(suite, "pg_stamp");
    tcase_add_checked_fixture(all, set_up, scratch_close);
    tcase_add_loop_test(all, finds, 0, ROWS(rows));
    return suite_run(suite);
}
