/* The record of the data directory on disk: damage, failed and competing writes, and the files of earlier releases. */
// LINK: node/pg/state/pg_record*.c node/pg/state/pg_note.c node/pg/plan/*.c
#define _GNU_SOURCE
#include "node/pg/state/pg_record.h"

#include <errno.h>

#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

static bool exists(const char *name)
{
    return access(scratch_path(name), F_OK) == 0;
}

static const struct data_record FULL = {
    .is_created = true,
    .is_adopted = true,
    .has_followed = true,
    .owes_roles = true,
    .cutover = {true, 1, 2, true},
    .id = UINT64_MAX,
    .is_promoted_by_hand = true,
    .distrusted = 3,
    .saved = {4, 5, 6},
    .wal_end = {7, 8, 9, 10},
    .stranded = {true, 11, 12, true},
    .job = {JOB_BACK, JOB_MOVING_IN, 13, 14, true, "/a b/data", "/a b/data.new", "id 5 %s"}};

START_TEST(keeps_every_field)
{
    struct data_record r = FULL, back;
    scratch_open();
    ck_assert(pg_record_write(scratch, &r));
    ck_assert_int_eq(pg_record_read(scratch, &back), RECORD_READ);
    ck_assert(back.generation == 1 && back.id == UINT64_MAX && back.distrusted == 3 &&
              back.wal_end.end == 10);
    ck_assert(back.saved.control == 6 && back.stranded.fork == 12 && back.job.system_id == 14 &&
              back.job.id == 13);
    ck_assert(back.job.kind == JOB_BACK && back.job.step == JOB_MOVING_IN && pg_record_is_same(&r, &back));
    ck_assert_str_eq(back.job.fresh, "/a b/data.new");
    ck_assert_str_eq(back.job.details, "id 5 %s");
    scratch_close();
}
END_TEST

START_TEST(assumes_the_worst_of_a_damaged_file)
{
    char text[1024];
    size_t n;
    struct data_record r = FULL;
    scratch_open();
    ck_assert(pg_record_write(scratch, &r));
    snprintf(text, sizeof text, "%s", scratch_read(PG_RECORD_FILE, &n));
    for (size_t i = 0; i < n; i++) {
        text[i] = (char)(text[i] ^ _i); /* The first round truncates the file instead. */
        scratch_write(PG_RECORD_FILE, text, _i ? n : i, 0600);
        ck_assert_int_eq(pg_record_read(scratch, &r), RECORD_DAMAGED);
        ck_assert(r.is_torn && r.is_only_copy && r.is_created && r.job.kind == JOB_NONE);
        text[i] = (char)(text[i] ^ _i);
    }
    scratch_close();
}
END_TEST

START_TEST(does_not_take_unreadable_for_absent)
{
    struct data_record r;
    scratch_open();
    ck_assert_int_eq(mkdir(scratch_path(_i ? PG_RECORD_FILE : "hand.rewinding"), 0700), 0);
    ck_assert_int_eq(pg_record_read(scratch, &r), RECORD_UNREADABLE);
    r = pg_record_get(scratch);
    ck_assert_int_eq(rmdir(scratch_path(_i ? PG_RECORD_FILE : "hand.rewinding")), 0);
    ck_assert(r.is_adopted && !r.has_followed && !pg_record_write(scratch, &r));
    scratch_close();
}
END_TEST

START_TEST(refuses_a_write_that_would_undo_another)
{
    scratch_open();
    struct data_record agent = pg_record_get(scratch), command = agent;
    agent.is_torn = true;
    command.job.kind = JOB_RESTORE;
    ck_assert(pg_record_write(scratch, &agent));
    ck_assert(!pg_record_write(scratch, &command) && errno == EAGAIN && pg_record_get(scratch).is_torn);
    scratch_close();
}
END_TEST

/* Each row has the files that release 0.3, or an earlier one, leaves beside "directory", which holds ab. */
static const struct old_row {
    const char *name, *files[2][2];
    struct data_record record;
} old_rows[] = {
    {"a rewind that has ended", {{"hand.rewinding", "for 00000000000000ab\n"}}, {.is_torn = false}},
    {"an interrupted rewind", {{"hand.rewinding", "for 00000000000000ac\n"}}, {.is_torn = true}},
    {"a rewind of 0.3, which names its source", {{"hand.rewinding", "db2"}}, {.is_torn = true}},
    {"the only copy",
     {{"hand.keep_old", "its WAL was not put aside\n"}, {"hand.unique", "1\n"}},
     {.is_only_copy = true, .is_unique = true}},
    {"a kept directory", {{"hand.keep_old", "DATA.old is the operator's\n"}}, {.is_only_copy = false}},
    {"saved WAL",
     {{"hand.wal_saved", "12 0000000003000028 0000000002000060\n"},
      {"hand.wal_end", "0000000000000007 00000002 0000000000000028 0000000000000090\n"}},
     {.saved = {12, 0x3000028, 0x2000060}, .wal_end = {7, 2, 0x28, 0x90}}},
    {"doubts",
     {{"hand.distrusted", "00000000000000cd 00000000000000ab\n"}, {"hand.promoted", "00000000000000ab\n"}},
     {.distrusted = 0xcd, .is_promoted_by_hand = true}},
    {"doubts about an earlier directory",
     {{"hand.distrusted", "00000000000000cd 00000000000000aa\n"}, {"hand.promoted", "00000000000000aa\n"}},
     {.distrusted = 0}},
    {"a relink's swap",
     {{"hand.relink", "1\n"}, {"hand.swap", "out 0 00000000000000ac\n/d/data\n/d/data.new\n"}},
     {.job = {JOB_RELINK, JOB_MOVING_OUT, 0xac, .root = "/d/data", .fresh = "/d/data.new"}}},
    {"an upgrade's swap without paths",
     {{"hand.upgrade", "link 1 7001 00000000000000ee 40 no-rollback\n"},
      {"hand.swap", "in 1 0000000000000000\n"}},
     {.job = {JOB_UPGRADE_LINK, JOB_MOVING_IN, 0xee, 7001, true, .details = "40 no-rollback"}}},
    {"an interrupted rollback",
     {{"hand.upgrade", "back 2 7001 00000000000000ee /d e/data.old\n"}},
     {.job = {JOB_BACK, JOB_BEGUN, 0xee, 7001, .details = "/d e/data.old"}}},
    {"a cutover",
     {{"hand.cutover", "1 3 5000028 1\n"}, {"hand.owes_roles", "1\n"}},
     {.cutover = {true, 3, 0x5000028, true}, .owes_roles = true}},
};

START_TEST(imports_the_files_of_earlier_releases)
{
    const struct old_row *row = &old_rows[_i];
    struct data_record wanted = row->record, r;
    wanted.id = 0xab;
    scratch_open();
    scratch_text("hand.directory", "00000000000000ab\n");
    for (int i = 0; i < 2 && row->files[i][0]; i++)
        scratch_text(row->files[i][0], row->files[i][1]);
    r = pg_record_get(scratch);
    EXPECT(pg_record_is_same(&r, &wanted), row);
    /* None of the files may bring back what a later write has cleared. */
    wanted = (struct data_record){.id = 0xad};
    EXPECT(pg_record_write(scratch, &wanted), row);
    r = pg_record_get(scratch);
    EXPECT(pg_record_is_same(&r, &wanted), row);
    scratch_close();
}
END_TEST

START_TEST(survives_a_downgrade)
{
    size_t n;
    struct data_record r = {
        .id = 0xab, .is_created = true, .is_torn = true, .job = {JOB_CLONE, .keeps_old = true}};
    scratch_open();
    ck_assert(pg_record_write(scratch, &r) && exists("hand.initialised") && exists("hand.keep_old"));
    ck_assert_str_eq(scratch_read("hand.directory", &n), "00000000000000ab\n");
    /* The earlier release finds the directory torn, and clones it. */
    ck_assert_int_eq(unlink(scratch_path("hand.rewinding")), 0);
    scratch_text("hand.directory", "00000000000000ac\n");
    r = pg_record_get(scratch);
    ck_assert(r.id == 0xac && !r.is_torn && r.job.kind == JOB_NONE && r.is_created);
    scratch_close();
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_record");
    TCase *all = suite_case(suite, "pg_record");
    tcase_add_test(all, keeps_every_field);
    tcase_add_loop_test(all, assumes_the_worst_of_a_damaged_file, 0, 2);
    tcase_add_loop_test(all, does_not_take_unreadable_for_absent, 0, 2);
    tcase_add_test(all, refuses_a_write_that_would_undo_another);
    tcase_add_loop_test(all, imports_the_files_of_earlier_releases, 0, ROWS(old_rows));
    tcase_add_test(all, survives_a_downgrade);
    return suite_run(suite);
}
