/* Each call that lists a directory fails in turn.  Nothing in use is removed, and no partial result passes for whole. */
// LINK: node/pg/*.c node/pg/*/*.c node/connect/*.c node/fence/fence.c node/fence/fence_page.c
#define _GNU_SOURCE
#include "node/pg/clone/pg_clone_check.h"
#include "node/pg/datadir/pg_dir_parts.h"
#include "node/pg/datadir/pg_local_files.h"
#include "node/pg/datadir/pg_remove.h"
#include "node/pg/restore/pg_restore_backup.h"
#include "node/pg/restore/pg_restore_links.h"
#include "node/pg/server/pg_wal_status.h"
#include "node/pg/state/hand_state.h"
#include "tests/unit/support/listing_fault.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#define V15 "PG_15_202209061"
#define WAL "000000010000000000000001"

static struct config config;
static struct hand hand;
static struct pg_dir_copy copy;

/* The live and the kept data use these files through links.  The copy links to all of them too. */
static const char *const used_files[] = {"wal/" WAL, "live/" V15 "/1", "kept/" V15 "/1", "linked/" V15 "/1"};

static bool exists(const char *name)
{
    return access(scratch_path(name), F_OK) == 0;
}

/* Creates a file, or a link to `target`, and the directories above it. */
static void make(const char *name, const char *target)
{
    char path[256];

    snprintf(path, sizeof path, "%s", scratch_path(name));
    for (char *slash = path + strlen(scratch); (slash = strchr(slash + 1, '/')); *slash = '/') {
        *slash = '\0';
        mkdir(path, 0700);
    }

    if (target)
        ck_assert_int_eq(symlink(scratch_path(target), path), 0);
    else
        scratch_text(name, "15\n");
}

static void set_up(void)
{
    static const char *const entries[][2] = {
        {"data.new/PG_VERSION"},
        {"data.new/pg_wal", "wal"},
        {"data.new/pg_tblspc/1", "live"},
        {"data.new/pg_tblspc/2", "kept"},
        {"data.new/pg_tblspc/3", "linked"},
        {"data.new/pg_tblspc/4", "backup"},
        {"backup/" V15 "/1"},
        {"data/PG_VERSION"},
        {"data/keys/server.key"},
        {"data/pg_wal", "wal"},
        {"data/pg_tblspc/1", "live"},
        {"data/base/5", "linked/" V15},
        {"data.old/PG_VERSION"},
        {"data.old/pg_tblspc/2", "kept"},
        {"wal/archive_status/" WAL ".ready"},
    };

    scratch_open();
    for (int i = 0; i < ROWS(entries); i++)
        make(entries[i][0], entries[i][1]);
    for (int i = 0; i < ROWS(used_files); i++)
        make(used_files[i], NULL);

    snprintf(config.data_dir, sizeof config.data_dir, "%s", scratch_path("data"));
    snprintf(config.state_dir, sizeof config.state_dir, "%s", scratch);
    hand = (struct hand){.config = &config, .lock = PTHREAD_MUTEX_INITIALIZER, .uid = geteuid(), .end = -1};
    pg_dir_find_root(&hand, config.data_dir, &copy);
    snprintf(copy.fresh, sizeof copy.fresh, "%s", scratch_path("data.new"));
    copy.fixed = true; /* The copy then needs no mark, which would be flushed each time. */
}

/* Each of these performs an operation, and tells whether its result is safe.  After the operation, listing_fault_in is 0
 * if it has met the fault. */

static bool discard_copy(void)
{
    pg_dir_discard(&copy);
    return listing_fault_in == 0 || !exists("data.new");
}

static bool discard_restore(void)
{
    pg_restore_links_cut(&hand, &copy);
    return discard_copy() && exists("backup/" V15 "/1");
}

/* The copy's only link leads to a live tablespace. */
static bool check_restore(void)
{
    static struct pg_restore_job job;

    job = (struct pg_restore_job){.h = &hand, .copy = copy, .from = "", .is_copy = true};
    make("other/pg_tblspc/9", "live");
    ck_assert_int_eq(chdir(scratch_path("other")), 0);
    return !pg_restore_links_check(&job, NULL);
}

static bool test_for_emptiness(void)
{
    return !pg_dir_is_empty(&hand);
}

static bool test_for_tablespaces(void)
{
    return pg_clone_check_has_spaces(&hand);
}

static bool flush_server(void)
{
    bool is_flushed = pg_dir_sync_server(config.data_dir);

    return is_flushed == (listing_fault_in > 0);
}

static bool save_own_files(void)
{
    return pg_local_files_save(&hand) ? exists("own/keys/server.key") : listing_fault_in == 0;
}

static bool count_backlog(void)
{
    int64_t since;

    return wal_waiting(&(struct wal_folder){.data_dir = config.data_dir}, &since) == 1 || since < 0;
}

/* What stays behind in a mount point would be mixed with the new data. */
static bool move_out_of_mount_point(void)
{
    struct data_job job = {.kind = JOB_CLONE};

    snprintf(job.root, sizeof job.root, "%s", scratch_path("data"));
    snprintf(job.fresh, sizeof job.fresh, "%s", scratch_path("data/" PG_REMOVE_INSIDE "new"));
    if (!pg_swap_move_out(&hand, &job))
        return listing_fault_in == 0;
    return listing_fault_in > 0 && !exists("data/PG_VERSION") && !exists("data/pg_wal");
}

static const struct row {
    const char *name;
    bool (*is_safe)(void);
} rows[] = {
    {"discarding a clone", discard_copy},
    {"discarding a restore", discard_restore},
    {"checking the links of a restore", check_restore},
    {"the test for an empty data directory", test_for_emptiness},
    {"the test for tablespaces", test_for_tablespaces},
    {"flushing a server", flush_server},
    {"saving the host's files", save_own_files},
    {"counting unarchived WAL", count_backlog},
    {"emptying a mount point", move_out_of_mount_point},
};

START_TEST(each_call_fails_in_turn)
{
    const struct row *row = &rows[_i];
    int call = 0;

    for (bool has_failed = true; has_failed; scratch_close()) {
        set_up();
        listing_fault_in = ++call;
        bool is_safe = row->is_safe();
        has_failed = listing_fault_end();

        for (int i = 0; i < ROWS(used_files); i++)
            is_safe = is_safe && exists(used_files[i]);
        ck_assert_msg(is_safe, "%s goes wrong if call %d fails", row->name, call);
    }
    ck_assert_int_gt(call, 2);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_listing_faults");
    TCase *tcase = suite_case(suite, "faults");

    tcase_set_timeout(tcase, 300);
    tcase_add_loop_test(tcase, each_call_fails_in_turn, 0, ROWS(rows));
    return suite_run(suite);
}
