/* What cannot be read is not taken for empty.  A link to itself is unreadable even for root. */
// LINK: node/pg/*.c node/pg/*/*.c node/connect/*.c node/fence/fence.c node/fence/fence_page.c
#define _GNU_SOURCE
#include "node/pg/datadir/pg_old_data.h"
#include "node/pg/datadir/pg_slot_file.h"
#include "node/pg/replication/pg_slots.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/settings/pg_file_findings.h"
#include "node/pg/settings/pg_requirements.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/upgrade/pg_upgrade_end.h"
#include "node/pg/wal/pg_diverged.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

static struct config config;
static struct fence_page page;
static struct hand hand;
static struct pg_run run;
static struct problem why;

static void ignore_sample(void *arg, const struct pg_sample *sample)
{
    (void)arg;
    (void)sample;
}

static void make_directory(const char *name)
{
    ck_assert_int_eq(mkdir(scratch_path(name), 0700), 0);
}

static void make_unreadable(const char *name)
{
    ck_assert_int_eq(symlink(scratch_path(name), scratch_path(name)), 0);
}

static void set_up(void)
{
    scratch_open();
    make_directory("data");
    snprintf(config.data_dir, sizeof config.data_dir, "%s", scratch_path("data"));
    snprintf(config.bin_dir, sizeof config.bin_dir, "%s", scratch);
    hand = (struct hand){.config = &config,
                         .lock = PTHREAD_MUTEX_INITIALIZER,
                         .setup = {.page = &page, .post = ignore_sample},
                         .uid = geteuid(),
                         .gid = getegid(),
                         .end = -1,
                         .sample.phase = PG_PRIMARY};
}

START_TEST(timelines_are_not_guessed)
{
    uint32_t top = 7;
    make_unreadable("data/pg_wal");
    ck_assert(!pg_process_timeline_max(&hand, &top));
    ck_assert_uint_eq(top, 7);

    struct pg_fork fork;
    ck_assert(!pg_diverged_fork(&hand, NULL, &(struct pg_control){0}, &fork, why.fact, sizeof why.fact));
    ck_assert_ptr_nonnull(strstr(why.fact, "pg_wal"));
}
END_TEST

START_TEST(a_truncated_slot_is_not_absent)
{
    struct pg_slot_files slots;
    make_directory("data/pg_replslot");
    make_directory("data/pg_replslot/orders");
    scratch_text("data/pg_replslot/stray", "");
    ck_assert(pg_slot_files_count(config.data_dir, &slots, &why) && slots.all == 0);
    ck_assert(pg_slots_leave(&hand));

    scratch_text("data/pg_replslot/orders/state", "short");
    ck_assert(!pg_slot_files_count(config.data_dir, &slots, &why));
    ck_assert(!pg_slots_leave(&hand));
}
END_TEST

START_TEST(prepared_transactions_must_be_counted)
{
    ck_assert(pg_requirements_check_data(&hand, scratch, &run, &why));
    make_unreadable("data/pg_twophase");
    ck_assert(!pg_requirements_check_data(&hand, scratch, &run, &why));
}
END_TEST

START_TEST(a_killed_check_has_not_passed)
{
    static const char rejects[] = "#!/bin/sh\nexit 1\n", dies[] = "#!/bin/sh\nkill -KILL $$\n";
    scratch_write("postgres", rejects, strlen(rejects), 0700);
    ck_assert(pg_requirements_check(&hand, scratch, &run, &why));

    scratch_write("postgres", dies, strlen(dies), 0700);
    ck_assert(!pg_requirements_check(&hand, scratch, &run, &why));
    ck_assert(!pg_requirements_check_memory(&hand, scratch, true, &run, &why));
}
END_TEST

START_TEST(the_end_of_old_data_may_be_in_an_unreadable_file)
{
    struct pg_upgrade_end end;
    make_directory("data/pg_wal");
    ck_assert(pg_upgrade_end_read(&hand, 7, &end, &why) && end.lsn == 0);

    make_unreadable("data/pg_wal/00000002.history");
    ck_assert(!pg_upgrade_end_read(&hand, 7, &end, &why));

    scratch_text("data/pg_wal/00000003.history", "# system 7 ended on timeline 1 at 0/28\n");
    ck_assert(pg_upgrade_end_read(&hand, 7, &end, &why) && end.lsn == 0x28);
}
END_TEST

START_TEST(old_data_are_not_forgotten)
{
    ck_assert(!pg_old_data_has_unmarked(&hand, true));
    ck_assert_int_eq(rmdir(config.data_dir), 0);
    ck_assert(pg_old_data_has_unmarked(&hand, true));
}
END_TEST

START_TEST(unlogged_tables_are_assumed)
{
    (_i == 0 ? make_directory : make_unreadable)("data/base");
    pg_file_findings_watch(&hand, &(struct pg_file_findings){.knows_guard = true});
    ck_assert_int_eq(hand_has_finding(&hand, PREFLIGHT_UNLOGGED), _i);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_unreadable");
    TCase *tcase = suite_case(suite, "unreadable");
    tcase_add_checked_fixture(tcase, set_up, scratch_close);
    tcase_add_test(tcase, timelines_are_not_guessed);
    tcase_add_test(tcase, a_truncated_slot_is_not_absent);
    tcase_add_test(tcase, prepared_transactions_must_be_counted);
    tcase_add_test(tcase, a_killed_check_has_not_passed);
    tcase_add_test(tcase, the_end_of_old_data_may_be_in_an_unreadable_file);
    tcase_add_test(tcase, old_data_are_not_forgotten);
    tcase_add_loop_test(tcase, unlogged_tables_are_assumed, 0, 2);
    return suite_run(suite);
}
