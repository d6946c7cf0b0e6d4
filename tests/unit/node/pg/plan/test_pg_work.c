/* A slow server is seen to work, and one with a dead disk never is. */
// LINK: node/pg/plan/pg_work.c
#include "node/pg/plan/pg_work.h"
#include "tests/unit/support/suite.h"

enum { WINDOW_MS = 250, KB = 1024 };

/* What a disk did during the window. */
#define QUICK(operations_, writes_, kb) \
    {.operations = (operations_), .writes = (writes_), .bytes = UINT64_C(kb) * KB, .tests = 1}
#define READING(n, backlog) {.operations = (n), .reads = (n), .is_tested = true, .is_backlogged = (backlog)}
#define STUCK(operations_, writes_, kb) \
    {.operations = (operations_), .writes = (writes_), .bytes = UINT64_C(kb) * KB, .is_tested = true}

static const struct row {
    const char *name;
    enum pg_late late;
    bool works;
    struct pg_work_reading growth;
} rows[] = {
    {"100 IOPS", PG_LATE_WRITE, true, {.disks = {STUCK(25, 25, 100)}}},
    {"2 MB/s", PG_LATE_WRITE, true, {.disks = {STUCK(2, 2, 500)}}},
    {"a write among many reads", PG_LATE_WRITE, true, {.disks = {STUCK(25, 1, 200)}}},
    {"a dead disk", PG_LATE_WRITE, false, {.disks = {STUCK(0, 0, 0)}, .awaits_disk = true}},
    {"a dead disk under load",
     PG_LATE_WRITE,
     false,
     {.disks = {STUCK(0, 0, 0)}, .queued_us = 250000, .is_crowded = true}},
    {"a frozen file system is read", PG_LATE_WRITE, false, {.disks = {STUCK(900, 0, 9000)}}},
    {"only the WAL's disk is dead",
     PG_LATE_WRITE,
     false,
     {.disks = {STUCK(0, 0, 0), {.operations = 900, .writes = 900}}, .awaits_disk = true}},
    {"only the data's disk is dead",
     PG_LATE_WRITE,
     false,
     {.disks = {QUICK(900, 900, 9000), STUCK(0, 0, 0)}, .awaits_disk = true}},
    {"writes fail",
     PG_LATE_WRITE,
     false,
     {.disks = {{.operations = 900, .writes = 900, .tests = 1, .has_failed = true}}, .awaits_disk = true}},
    {"it reads, and completes no write", PG_LATE_WRITE, false, {.disks = {READING(25, true)}}},
    {"only our own test", PG_LATE_WRITE, false, {.disks = {QUICK(6, 6, 48)}, .awaits_disk = true}},
    {"it waits for a quick disk", PG_LATE_WRITE, true, {.disks = {QUICK(90, 90, 9000)}, .awaits_disk = true}},
    {"a hang beside other traffic", PG_LATE_WRITE, false, {.disks = {QUICK(90, 90, 9000)}}},
    {"processes queue", PG_LATE_WRITE, true, {.disks = {QUICK(2, 2, 8)}, .queued_us = 200000}},
    {"they hardly queue", PG_LATE_WRITE, false, {.disks = {QUICK(2, 2, 8)}, .queued_us = 20000}},
    {"a quota", PG_LATE_WRITE, true, {.disks = {QUICK(2, 2, 8)}, .throttled_us = 200000}},
    {"many are runnable", PG_LATE_WRITE, true, {.disks = {QUICK(2, 2, 8)}, .is_crowded = true}},
    {"a hang beside a query", PG_LATE_WRITE, false, {.disks = {QUICK(2, 2, 8)}, .run_us = 250000}},
    {"recovery advances", PG_LATE_START, true, {.disks = {QUICK(2, 2, 8)}, .run_us = 100000}},
    {"recovery stands", PG_LATE_START, false, {.disks = {QUICK(2, 2, 8)}, .run_us = 1000}},
    {"a storm of logins", PG_LATE_LOGIN, true, {.disks = {QUICK(2, 2, 8)}, .queued_us = 250000}},
    {"a hung postmaster beside commits",
     PG_LATE_LOGIN,
     false,
     {.disks = {QUICK(90, 90, 900)}, .awaits_disk = true}},
    {"a suspended postmaster", PG_LATE_LOGIN, false, {.queued_us = 250000, .is_suspended = true}},
    {"no counters", PG_LATE_WRITE, true, {.disks = {{.is_tested = true, .is_unmetered = true}}}},
    {"nothing is late", PG_LATE_NOTHING, false, {.queued_us = 250000}},
};

START_TEST(work_is_seen)
{
    const struct row *row = &rows[_i];
    struct pg_work_reading before = {0}, after = row->growth;
    for (int i = 0; i < PG_WORK_DISKS; i++) {
        before.disks[i].operations = 1000;
        after.disks[i].operations += 1000;
    }
    EXPECT_INT(pg_work_is_seen(row->late, &before, &after, WINDOW_MS), row->works, row);
}
END_TEST

START_TEST(the_first_counters_of_a_device_are_no_work)
{
    const struct pg_work_reading unknown = {0}, first = {.disks = {STUCK(90000, 90000, 900000)}};
    ck_assert(!pg_work_is_seen(PG_LATE_WRITE, &unknown, &first, WINDOW_MS));
    ck_assert(!pg_work_is_seen(PG_LATE_WRITE, &first, &unknown, WINDOW_MS));
}
END_TEST

START_TEST(the_traffic_of_a_host_does_not_hide_a_hung_device)
{
    const struct pg_work_reading before = {
        .disks = {{.operations = 1, .n_queues = 2, .queues = {{"sda", 50}, {"sdb", 70}}}}};
    struct pg_work_reading after = {.disks = {STUCK(900, 900, 9000)}};

    after.disks[0].n_queues = 1;
    after.disks[0].queues[0] = (struct pg_work_queue){"sdb", 70};
    ck_assert(!pg_work_is_seen(PG_LATE_WRITE, &before, &after, WINDOW_MS));

    after.disks[0].queues[0].operations++;
    ck_assert(pg_work_is_seen(PG_LATE_WRITE, &before, &after, WINDOW_MS));
}
END_TEST

static const struct load_row {
    const char *name;
    bool is_load;
    struct pg_work_reading growth;
} load_rows[] = {
    {"25 MB/s", true, {.disks = {STUCK(25, 25, 6250)}}},
    {"300 IOPS", true, {.disks = {STUCK(75, 75, 600)}}},
    {"3 MB/s", false, {.disks = {STUCK(9, 9, 750)}}},
    {"100 IOPS", false, {.disks = {STUCK(25, 25, 400)}}},
    {"100 reads a second", true, {.disks = {READING(25, true)}}},
    {"a few reads beside slow flushes", false, {.disks = {READING(25, false)}}},
    {"a backlog that hardly moves", false, {.disks = {READING(2, true)}}},
    {"a slow disk beside one that reads", false, {.disks = {STUCK(9, 9, 750), READING(25, true)}}},
    {"a slow disk beside a fast one", false, {.disks = {QUICK(900, 900, 9000), STUCK(9, 9, 750)}}},
    {"a slow disk beside busy processors", false, {.disks = {STUCK(9, 9, 750)}, .is_crowded = true}},
    {"busy processors", true, {.disks = {QUICK(2, 2, 8)}, .is_crowded = true}},
    {"no counters", true, {.disks = {{.is_tested = true, .is_unmetered = true}}}},
};

START_TEST(a_load_is_told_from_a_limping_disk)
{
    const struct load_row *row = &load_rows[_i];
    const struct pg_work_reading before = {0};
    bool is_load = pg_work_is_load(&before, &row->growth, WINDOW_MS) ||
                   pg_work_is_read_load(&before, &row->growth, WINDOW_MS);
    EXPECT_INT(is_load, row->is_load, row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_work");
    TCase *tcase = suite_case(suite, "work");
    tcase_add_loop_test(tcase, work_is_seen, 0, ROWS(rows));
    tcase_add_test(tcase, the_first_counters_of_a_device_are_no_work);
    tcase_add_loop_test(tcase, a_load_is_told_from_a_limping_disk, 0, ROWS(load_rows));
    tcase_add_test(tcase, the_traffic_of_a_host_does_not_hide_a_hung_device);
    return suite_run(suite);
}
