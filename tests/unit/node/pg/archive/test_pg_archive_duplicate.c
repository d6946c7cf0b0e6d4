/* What a former primary has archived is known after a rewind, which brings another server's notes. */
// LINK: tests/unit/support/hand_path.c node/fence/fence_page.c node/pg/archive/pg_archive_duplicate.c node/pg/archive/pg_archive_places.c node/pg/archive/pg_archive_rule.c node/pg/state/pg_restore_filter.c node/pg/server/pg_archive_mark.c node/pg/server/pg_wal_status.c
#define _GNU_SOURCE /* nftw */
#include "node/pg/archive/pg_archive_duplicate.h"

#include "node/pg/state/hand_state.h"
#include "node/pg/server/pg_archive_mark.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_wal_status.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#include <stdlib.h>

/* max_slot_wal_keep_size and wal_keep_size are 8 and 1 GB unless somebody sets them. */
enum { SEGMENT_MB = 4, FILES = 9 * 1024 / SEGMENT_MB };

static const char *name_of(int i)
{
    static char name[WAL_NAME_SIZE];
    snprintf(name, sizeof name, "00000001%08X%08X", (unsigned)i / 1024, (unsigned)i % 1024);
    return name;
}

START_TEST(all_that_is_kept_is_remembered)
{
    static struct config config;
    static struct hand hand = {.config = &config};
    struct wal_folder wal = {.data_dir = config.data_dir, .uid = (uid_t)-1};
    char path[64];
    strcpy(config.data_dir, scratch);
    ck_assert_int_eq(mkdir(scratch_path("pg_wal"), 0700), 0);
    ck_assert_int_eq(mkdir(scratch_path("pg_wal/archive_status"), 0700), 0);
    for (int i = 0; i < FILES; i++) {
        snprintf(path, sizeof path, "pg_wal/%s", name_of(i));
        scratch_text(path, "");
        ck_assert(wal_status_set(&wal, name_of(i), WAL_STATUS_DONE));
    }
    pg_archive_duplicate_save(&hand);
    for (int i = 0; i < FILES; i++)
        wal_status_set(&wal, name_of(i), WAL_STATUS_NONE);
    pg_archive_duplicate_restore(&hand);
    for (int i = 0; i < FILES; i++)
        ck_assert_msg(wal_status(&wal, name_of(i)) == WAL_STATUS_DONE, "%s is forgotten", name_of(i));
}
END_TEST

START_TEST(the_marks_of_a_clone_are_not_remembered)
{
    static struct config config;
    static struct hand hand = {.config = &config};
    struct wal_folder wal = {.data_dir = config.data_dir, .uid = (uid_t)-1};
    strcpy(config.data_dir, scratch);
    ck_assert(!pg_archive_mark_replace(&hand, WAL_ARCHIVED, WAL_ARCHIVED_NONE));
    ck_assert_int_eq(mkdir(scratch_path("pg_wal"), 0700), 0);
    ck_assert_int_eq(mkdir(scratch_path("pg_wal/archive_status"), 0700), 0);
    scratch_text("pg_wal/000000010000000000000003", "");
    scratch_text("pg_wal/archive_status/000000010000000000000003.done", "");
    scratch_text("pg_wal/" WAL_ARCHIVED "000000010000000000000004", "");
    ck_assert(pg_archive_mark_replace(&hand, WAL_ARCHIVED, WAL_ARCHIVED_NONE));
    ck_assert_int_ne(access(scratch_path("pg_wal/" WAL_ARCHIVED "000000010000000000000004"), F_OK), 0);
    pg_archive_duplicate_save(&hand);
    ck_assert(wal_status_set(&wal, name_of(3), WAL_STATUS_NONE));
    pg_archive_duplicate_restore(&hand);
    ck_assert_int_eq(wal_status(&wal, name_of(3)), WAL_STATUS_NONE);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("archive known");
    TCase *rewound = suite_case(suite, "rewound");
    tcase_add_checked_fixture(rewound, scratch_open, scratch_close);
    tcase_add_test(rewound, all_that_is_kept_is_remembered);
    tcase_add_test(rewound, the_marks_of_a_clone_are_not_remembered);
    return suite_run(suite);
}

/* ---- not called here ------------------------------------------------------------------------------------------------------ */

#define NEVER(declaration) \
    declaration \
    { \
        abort(); \
    }
// clang-format off
#pragma GCC diagnostic ignored "-Wunused-parameter"
NEVER(int64_t hand_ms_since(instant t))
NEVER(PGconn *pg_conn_open(struct hand *h, enum pg_conn_kind kind, const struct hand_member *to, int timeout_ms, bool worker, enum pg_conn_trouble *trouble, char *why, size_t why_size))
NEVER(PGresult *pg_conn_query(struct hand *h, PGconn *c, const char *sql, int timeout_ms, bool worker))
NEVER(const char *pg_conn_text(const PGresult *r, int row, const char *column))
NEVER(struct pg_sample hand_sample(struct hand *h))
NEVER(enum archive_found pg_archive_get_compare(struct archive_source *s, const char *name))
