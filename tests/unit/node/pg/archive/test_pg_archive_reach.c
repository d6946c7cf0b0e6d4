/* A witness log must begin early enough to leave no gap after the archive, even across a fork. */
// LINK: node/pg/archive/pg_archive_reach.c node/pg/archive/pg_archive_rule.c node/pg/wal/pg_wal_reader.c
// LINK: node/pg/server/pg_wal_status.c
#include "node/pg/archive/pg_archive_reach.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

enum { SEGMENT = 1 << 20 };

/* The WAL ends in segment 7 of timeline 2.  Each text has a letter for segments 4 to 7 or for the history file: 'd' if the
 * file is marked as done, 'n' if it is not, and '-' if it is missing. */
static const struct {
    const char *name, *first, *second, *history, *fork;
    uint32_t own;
    struct archive_answer answer;
    unsigned reach;
} rows[] = {
    {"all is archived", "ddn-", "--dn", "d", "0/600100", 2, {0}, 7},
    {"the fork is not archived", "ddn-", "--nn", "d", "0/600100", 2, {0}, 6},
    {"only the lost primary's version of it is", "dddd", "--nn", "d", "0/600100", 2, {0}, 6},
    {"an earlier segment is in doubt", "ndn-", "--dn", "d", "0/600100", 2, {0}, 4},
    {"the history file is not archived", "ddn-", "--dn", "n", "0/600100", 2, {0}, 6},
    {"the same, with a fork between two segments", "dd--", "--dn", "n", "0/600000", 2, {0}, 5},
    {"the same, and that WAL is gone", "----", "--dn", "n", "0/600000", 2, {0}, 0},
    {"a standby's marks prove nothing", "ddd-", "--dn", "d", "0/600100", 0, {2, 5, ""}, 5},
    {"the archive is ahead of the standby", "ddd-", "--dn", "d", "0/600100", 0, {2, 9, ""}, 7},
    {"the standby lacks unarchived WAL", "ddd-", "--dn", "d", "0/600100", 0, {2, 3, ""}, 0},
    {"the answer is an earlier primary's", "ddd-", "--dn", "d", "0/600100", 0, {1, 9, ""}, 6},
    {"the same, and the WAL since then is gone", "----", "---n", "d", "0/600100", 0, {1, 9, ""}, 0},
    {"there is no answer", "ddd-", "--dn", "d", "0/600100", 0, {0}, 0},
    {"we were the earlier primary", "ddn-", "--dn", "d", "0/600100", 1, {0}, 6},
    {"the primary owes the history file", "ddd-", "--dn", "d", "0/600100", 0, {2, 7, "00000002.history"}, 6},
    {"the primary has a gap", "ddd-", "--dn", "d", "0/600100", 0, {2, 7, PG_ARCHIVE_LACKS "1-2"}, 0},
    {"a backup has passed it",
     "ddd-",
     "--dn",
     "d",
     "0/600100",
     0,
     {2, 7, PG_ARCHIVE_LACKS "1-2-passed-9"},
     7},
};

static void make_segments(const struct wal_folder *wal, unsigned timeline, const char *letters)
{
    char name[64];

    for (unsigned i = 0; letters[i]; i++) {
        if (letters[i] == '-')
            continue;
        snprintf(name, sizeof name, "pg_wal/%08X%016X", timeline, 4 + i);
        scratch_text(name, "");
        ck_assert_int_eq(truncate(scratch_path(name), SEGMENT), 0);
        ck_assert(letters[i] != 'd' || wal_status_set(wal, name + strlen("pg_wal/"), WAL_STATUS_DONE));
    }
}

START_TEST(the_reach_leaves_no_gap)
{
    const struct wal_folder wal = {.data_dir = scratch, .uid = (uid_t)-1};
    char history[64];

    ck_assert_int_eq(mkdir(scratch_path("pg_wal"), 0700), 0);
    ck_assert_int_eq(mkdir(scratch_path("pg_wal/archive_status"), 0700), 0);
    make_segments(&wal, 1, rows[_i].first);
    make_segments(&wal, 2, rows[_i].second);
    snprintf(history, sizeof history, "1\t%s\tpromoted\n", rows[_i].fork);
    scratch_text("pg_wal/00000002.history", history);
    ck_assert(rows[_i].history[0] != 'd' || wal_status_set(&wal, "00000002.history", WAL_STATUS_DONE));

    lsn_t reach = pg_archive_reach_find(&wal, 2, 7 * SEGMENT + 800, rows[_i].own, &rows[_i].answer);
    ck_assert_msg(reach == (lsn_t)rows[_i].reach * SEGMENT, "%s: %X", rows[_i].name, (unsigned)reach);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_archive_reach");
    TCase *files = suite_case(suite, "files");

    tcase_add_checked_fixture(files, scratch_open, scratch_close);
    tcase_add_loop_test(files, the_reach_leaves_no_gap, 0, sizeof rows / sizeof *rows);
    return suite_run(suite);
}
