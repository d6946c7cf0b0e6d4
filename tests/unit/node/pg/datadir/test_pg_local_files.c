/* Which files of a data directory are a host's own: what may be a tablespace is left alone. */
// LINK: tests/unit/support/hand_path.c node/pg/datadir/pg_local_files.c node/pg/datadir/pg_host_only.c node/pg/server/pg_wal_status.c
#define _GNU_SOURCE
#include "node/pg/state/hand_state.h"
#include "node/pg/datadir/pg_local_files.h"
#include "node/pg/datadir/pg_dir.h"
#include "node/pg/server/pg_process.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

static struct config config;
static struct hand hand;

/* Of pg_process.c and pg_dir.c, which would bring all of the hand along. */
bool pg_process_remove_tree(const char *path)
{
    return path != NULL;
}

bool pg_dir_sync_file_system(const char *path)
{
    return path != NULL;
}

static void set_up(void)
{
    scratch_open();
    snprintf(config.state_dir, sizeof config.state_dir, "%s", scratch);
    hand = (struct hand){.config = &config, .uid = geteuid()};
    ck_assert_int_eq(mkdir(scratch_path("own"), 0700), 0);
    ck_assert_int_eq(mkdir(scratch_path("data"), 0700), 0);
}

static const struct folder_row {
    const char *name, *path; /* in the data directory; its top folder is looked at */
    bool stays;
} folder_rows[] = {
    {"a host's own", "certificates/old", false},
    {"hidden, and a host's own", ".certificates/.old", false},
    {"lines for pg_hba.conf to include", "pg_hba.d/applications", false},
    {"PostgreSQL's own", "pg_logical/snapshots", true},
    {"a tablespace", "spaces/PG_15_202209061", true},
    {"one far down", "spaces/a/b/c/d/e/f/g/PG_15_202209061", true},
    {"one in a hidden folder", "spaces/.fast/PG_15_202209061", true},
    {"deeper than is looked", "spaces/1/2/3/4/5/6/7/8/9/a/b/c/d/e/f/g/h/i/j/k/l/m/n/o/p/q/r/s/t/u/v/w/x/y/z",
     true},
};

START_TEST(what_may_be_a_tablespace_stays)
{
    const struct folder_row *row = &folder_rows[_i];
    char path[256], data[128];
    snprintf(path, sizeof path, "%s/%s/", scratch_path("data"), row->path);
    snprintf(data, sizeof data, "%s", scratch_path("data"));
    for (char *slash = strchr(path + strlen(data) + 1, '/'); slash; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        ck_assert_int_eq(mkdir(path, 0700), 0);
        *slash = '/';
    }
    EXPECT(pg_local_files_restore(&hand, data), row);
    EXPECT_INT(access(path, F_OK) == 0, row->stays, row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_own");
    TCase *folders = suite_case(suite, "folders");
    tcase_add_checked_fixture(folders, set_up, scratch_close);
    tcase_add_loop_test(folders, what_may_be_a_tablespace_stays, 0, ROWS(folder_rows));
    return suite_run(suite);
}
