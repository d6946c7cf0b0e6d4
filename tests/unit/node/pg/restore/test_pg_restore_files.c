/* What a restore does to the files of its copy, and how it finds the end of the archive. */
// LINK: node/pg/*.c node/pg/*/*.c node/connect/*.c node/fence/fence.c node/fence/fence_page.c
#define _GNU_SOURCE
#include "node/pg/restore/pg_restore_files.h"

#include "node/pg/restore/pg_restore_archive.h"
#include "node/pg/restore/pg_restore_links.h"
#include "node/pg/state/hand_state.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#define V15 "PG_15_202209061"

static struct config config;
static struct hand hand;
static struct pg_restore_job job;

/* Runs shell commands in the scratch directory. */
static bool run_shell(const char *commands)
{
    char line[2048];

    snprintf(line, sizeof line, "set -e; cd '%s'; %s", scratch, commands);
    return system(line) == 0; /* NOLINT(*-command-processor): the rows below are the only input */
}

static void set_up(void)
{
    scratch_open();
    ck_assert(run_shell(
        "mkdir state s; for d in data data.new; do mkdir -p $d/base/5 $d/global $d/pg_wal $d/pg_tblspc;"
        "echo 15 >$d/PG_VERSION; done"));
    snprintf(config.data_dir, sizeof config.data_dir, "%s", scratch_path("data"));
    snprintf(config.state_dir, sizeof config.state_dir, "%s", scratch_path("state"));
    hand = (struct hand){.config = &config, .lock = PTHREAD_MUTEX_INITIALIZER, .wake = -1, .end = -1};
    job = (struct pg_restore_job){.h = &hand, .from = ""};
    snprintf(job.copy.root, sizeof job.copy.root, "%s", scratch_path("data"));
    snprintf(job.copy.fresh, sizeof job.copy.fresh, "%s", scratch_path("data.new"));
}

#define LIVE_LINK   "ln -s $PWD/s data/pg_tblspc/7;"
#define COPY_LINK   "ln -s $PWD/s data.new/pg_tblspc/7;"
#define BESIDE_LINK "mkdir -p data.beside/pg_tblspc; ln -s $PWD/s data.beside/pg_tblspc/8;"
#define FILES       "mkdir s/" V15 ";"
/* A file's creation time advances in ticks of up to 10 ms. */
#define REPLAY      "sleep 0.05;" COPY_LINK FILES

static const struct check_row {
    const char *name, *files, *error;
} check_rows[] = {
    {"a tablespace of its own", COPY_LINK FILES, ""},
    {"a live tablespace", LIVE_LINK COPY_LINK, "which is in use"},
    {"one of a running copy", BESIDE_LINK COPY_LINK, "which is in use"},
    {"the live WAL", "rmdir data.new/pg_wal; ln -s ../data/pg_wal data.new", "which is in use"},
    {"a map that leads to a live one",
     LIVE_LINK "mkdir data.new/pg_tblspc/9; echo 9 $PWD/s >data.new/tablespace_map", "which is in use"},
    {"a damaged map", "echo ../x y >data.new/tablespace_map", "invalid line"},
    {"a live tablespace that the backup lacks", LIVE_LINK FILES, "is newer than the backup"},
    {"the same, emptied", LIVE_LINK, ""},
    {"a hard link", "touch a; ln a data.new/base/5/1", "would change the backup"},
    {"one in a tablespace", COPY_LINK FILES "mkdir s/" V15 "/5; touch a; ln a s/" V15 "/5/1",
     "would change the backup"},
    {"one of another version", COPY_LINK "mkdir -p s/PG_17_1/5; touch a; ln a s/PG_17_1/5/1", ""},
    {"a link to a file", "touch a; ln -s $PWD/a data.new/global/pg_control", "would change the backup"},
};

START_TEST(links_are_checked)
{
    const struct check_row *row = &check_rows[_i];

    EXPECT(run_shell(row->files), row);
    bool is_prepared = pg_restore_files_prepare(&job, "");
    ck_assert_msg(is_prepared == !row->error[0] && strstr(job.why, row->error), "%s: %s", row->name, job.why);
    EXPECT_INT(access(scratch_path("data.new/recovery.signal"), F_OK) == 0, is_prepared, row);
}
END_TEST

/* `before` happens before the copy is checked, and `after` during a replay that fails. */
static const struct removal_row {
    const char *name, *before, *after;
    uint32_t timeline;
    bool stays;
} removal_rows[] = {
    {"a tablespace that the replay has made", ":", REPLAY, 1, false},
    {"one of the backup", COPY_LINK FILES, ":", 1, true},
    {"another server's", FILES "sleep 0.05", COPY_LINK, 1, true},
    {"one that the server has made meanwhile", ":", REPLAY LIVE_LINK, 1, true},
    {"one that a running copy has made meanwhile", ":", REPLAY BESIDE_LINK, 1, true},
    {"one in a location that was emptied for a new cluster", LIVE_LINK, REPLAY, 0, false},
    {"old data that were moved back there", LIVE_LINK "mkdir " V15 "; sleep 0.05", COPY_LINK "mv " V15 " s",
     0, true},
};

START_TEST(only_replayed_tablespaces_are_removed)
{
    const struct removal_row *row = &removal_rows[_i];

    job.timeline = row->timeline;
    EXPECT(run_shell(row->before) && pg_restore_files_prepare(&job, "") && run_shell(row->after), row);
    pg_restore_links_cut(&hand, &job.copy);
    EXPECT_INT(access(scratch_path("s/" V15), F_OK) == 0, row->stays, row);
}
END_TEST

START_TEST(unlogged_relations_survive_recovery)
{
    ck_assert(run_shell(COPY_LINK "mkdir -p s/" V15 "/5; for d in data.new/base/5 s/" V15 "/5; do "
                                  "for f in 1 10 10.1 10_vm 10_init; do echo $f >$d/$f; done; done"));
    ck_assert(pg_restore_files_move_unlogged(&job, true));

    /* The undo is interrupted after a recovery, and repeated. */
    ck_assert(
        run_shell("for d in data.new/base/5 s/" V15 "/5; do rm $d/10 $d/10.1 $d/10_vm; touch $d/10; done"));
    ck_assert(pg_restore_files_move_unlogged(&job, true) && pg_restore_files_move_unlogged(&job, false));
    ck_assert(run_shell("for d in data.new/base/5 s/" V15 "/5; do [ $(ls $d | wc -l) = 5 ];"
                        "for f in 1 10 10.1 10_vm 10_init; do grep -qx $f $d/$f; done; done"));
}
END_TEST

static uint64_t archive_end, gap_start, gap_length;
static int questions;

static bool has_segment(uint64_t segment)
{
    questions++;
    return segment <= archive_end && (segment < gap_start || segment >= gap_start + gap_length);
}

START_TEST(the_last_segment_is_found_behind_a_gap)
{
    for (archive_end = 2; archive_end < 70; archive_end++)
        for (gap_length = 0; gap_length <= 7; gap_length++)
            for (gap_start = 2; gap_start + gap_length <= archive_end; gap_start++)
                if (pg_restore_archive_search(1, has_segment) != archive_end)
                    ck_abort_msg("end %d, gap of %d at %d", (int)archive_end, (int)gap_length,
                                 (int)gap_start);

    archive_end = 1000000, gap_length = 0, questions = 0;
    ck_assert_uint_eq(pg_restore_archive_search(1, has_segment), archive_end);
    ck_assert_int_lt(questions, 60);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_restore_files");
    TCase *files = suite_case(suite, "files");

    tcase_set_timeout(files, 60);
    tcase_add_checked_fixture(files, set_up, scratch_close);
    tcase_add_loop_test(files, links_are_checked, 0, ROWS(check_rows));
    tcase_add_loop_test(files, only_replayed_tablespaces_are_removed, 0, ROWS(removal_rows));
    tcase_add_test(files, unlogged_relations_survive_recovery);
    tcase_add_test(suite_case(suite, "archive"), the_last_segment_is_found_behind_a_gap);
    return suite_run(suite);
}
