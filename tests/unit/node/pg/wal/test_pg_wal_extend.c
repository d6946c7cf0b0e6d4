/* Copied WAL is written only if it continues ours, and a copy can be repeated from wherever it stopped. */
// LINK: node/pg/wal/pg_wal_extend.c node/pg/wal/pg_wal_write.c node/pg/wal/pg_wal_reader.c node/pg/wal/pg_wal_end.c
// LINK: node/pg/server/pg_wal_status.c
#include "node/pg/server/pg_wal_status.h"
#include "node/pg/wal/pg_wal_extend.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"
#include "tests/unit/support/wal_records.h"

enum { PIECE = 30001 };

static struct wal_extension copy;
static struct pg_lineage lineage;
static struct problem why;
static lsn_t own_end;
static int writes;

static void count_write(void *arg)
{
    (void)arg;
    writes++;
}

static void receive(lsn_t from, lsn_t to)
{
    ck_assert(
        wal_write_segments(scratch, SEGMENT, (struct wal_bytes){1, from, to, wal + (from - FIRST)}, &why));
}

static void make_standby(void)
{
    scratch_open();
    ck_assert_int_eq(mkdir(scratch_path("pg_wal"), 0700), 0);
    begin_wal(false);
    put_transactions(FIRST + 3 * PAGE);
    own_end = position;
    receive(FIRST, own_end);
}

static void remove_standby(void)
{
    wal_extend_close(&copy);
    scratch_close();
}

static struct wal_point find_readable_end(void)
{
    struct wal_reader *r = wal_reader_open(scratch, 1);
    lsn_t end = wal_reader_walk(r, FIRST, UINT64_MAX);
    struct wal_point point = {wal_reader_find_timeline(r, end), end};

    wal_reader_close(r);
    return point;
}

static void begin_copy(uint32_t timeline, lsn_t target)
{
    wal_extend_close(&copy);
    copy = (struct wal_extension){.data_dir = scratch,
                                  .lineage = &lineage,
                                  .start = find_readable_end(),
                                  .target = {timeline, target},
                                  .before_write = count_write};
    ck_assert(wal_extend_begin(&copy, &why));
}

static bool stream(uint32_t timeline, lsn_t from, lsn_t to)
{
    for (; from < to; from += PIECE) {
        struct wal_bytes piece = {timeline, from, from + PIECE < to ? from + PIECE : to,
                                  wal + (from - FIRST)};

        if (!wal_extend_add(&copy, piece, &why))
            return false;
    }
    return true;
}

static void expect_end(uint32_t timeline, lsn_t end)
{
    ck_assert_msg(wal_extend_finish(&copy, &why), "%s", why.fact);
    ck_assert_uint_eq(find_readable_end().timeline, timeline);
    ck_assert_uint_eq(find_readable_end().lsn, end);
}

static void expect_refusal(bool is_taken, const char *words)
{
    ck_assert(!is_taken);
    ck_assert_msg(strstr(why.fact, words), "%s", why.fact);
    ck_assert(!wal_extend_finish(&copy, NULL));
    ck_assert_int_eq(writes, 0);
}

START_TEST(an_interrupted_copy_is_continued)
{
    put_transactions(FIRST + 2 * SEGMENT + PAGE);
    begin_copy(1, position);
    ck_assert(stream(1, FIRST, position - SEGMENT / 2));
    ck_assert_uint_gt(find_readable_end().lsn, FIRST + SEGMENT);

    /* A crash can leave a segment with its temporary name too. */
    ck_assert_int_eq(
        link(scratch_path("pg_wal/000000010000000000000009"), scratch_path("pg_wal/pgmesh-catchup.tmp")), 0);
    begin_copy(1, position);
    ck_assert(stream(1, FIRST, position));
    expect_end(1, position);
}
END_TEST

START_TEST(a_torn_write_is_replaced)
{
    put_transactions(FIRST + 20 * PAGE);
    receive(FIRST + 6 * PAGE, FIRST + 9 * PAGE);
    begin_copy(1, position);
    ck_assert(stream(1, FIRST, position));
    expect_end(1, position);
}
END_TEST

START_TEST(a_record_may_be_longer_than_a_batch)
{
    put_record(RM_HEAP, SEGMENT + SEGMENT / 2);
    begin_copy(1, position);
    ck_assert(stream(1, own_end, position));
    expect_end(1, position);
}
END_TEST

START_TEST(a_copy_may_begin_and_end_within_a_record)
{
    put_record(RM_HEAP, 3 * PAGE);
    lsn_t complete = position;
    put_record(RM_HEAP, 3 * PAGE);
    receive(own_end, FIRST + 5 * PAGE);

    begin_copy(1, FIRST + 8 * PAGE);
    ck_assert(stream(1, FIRST + 5 * PAGE, position));
    expect_end(1, complete);
    ck_assert_uint_eq(copy.written.lsn, FIRST + 8 * PAGE);
}
END_TEST

START_TEST(a_different_overlap_is_refused)
{
    put_transactions(FIRST + 20 * PAGE);
    wal[_i == 0 ? 0 : own_end - FIRST - 1] ^= 1;
    begin_copy(1, position);
    expect_refusal(stream(1, FIRST, position), "differs");
}
END_TEST

START_TEST(a_gap_is_refused)
{
    put_transactions(FIRST + 20 * PAGE);
    begin_copy(1, position);
    if (_i == 0)
        expect_refusal(stream(1, FIRST + 9 * PAGE, position), "lacks");
    else
        expect_refusal(stream(1, own_end + 8, position) && wal_extend_finish(&copy, &why), "unreadable");
}
END_TEST

START_TEST(damage_ends_the_copy)
{
    put_transactions(FIRST + 2 * SEGMENT);
    wal[own_end - FIRST + 100] ^= 1;
    begin_copy(1, position);
    expect_refusal(stream(1, own_end, position), "unreadable");
}
END_TEST

START_TEST(a_short_source_fails_but_its_wal_is_kept)
{
    put_transactions(FIRST + 20 * PAGE);
    begin_copy(1, position + 40);
    ck_assert(stream(1, own_end, position));
    ck_assert(!wal_extend_finish(&copy, &why));
    ck_assert_uint_eq(find_readable_end().lsn, position);
}
END_TEST

/* The source has more of timeline 1 than the elected server, which in turn had part of a further record. */
START_TEST(forks_are_followed)
{
    char expected[128];
    size_t n;

    put_transactions(FIRST + 9 * PAGE);
    lsn_t fork = position, last = previous;
    put_record(RM_HEAP, 2 * PAGE);
    lineage = (struct pg_lineage){.n = 3, .timelines = {1, 2, 5}, .forks = {0, FIRST + 10 * PAGE}};
    begin_copy(5, UINT64_MAX);
    ck_assert(stream(1, FIRST, position));

    position = fork;
    previous = last;
    put_transactions(fork + (_i == 0 ? 100 : SEGMENT));
    lsn_t second = lineage.forks[2] = position;
    put_transactions(second + PAGE);
    copy.target.lsn = position;
    ck_assert_msg(stream(2, fork, second) && stream(5, second, position), "%s", why.fact);
    expect_end(5, position);

    snprintf(expected, sizeof expected,
             "1\t0/%X\tno recovery target specified\n\n2\t0/%X\tno recovery target specified\n",
             (unsigned)fork, (unsigned)second);
    ck_assert_str_eq(scratch_read("pg_wal/00000005.history", &n), expected);
    ck_assert(wal_is_filler(scratch, 3) && wal_is_filler(scratch, 4));

    /* A crash can come between the segment and its history file. */
    ck_assert_int_eq(unlink(scratch_path("pg_wal/00000005.history")), 0);
    begin_copy(5, position);
    ck_assert_msg(stream(2, fork, second) && stream(5, second, position), "%s", why.fact);
    expect_end(5, position);
}
END_TEST

START_TEST(a_wrong_fork_is_refused)
{
    static const struct {
        uint32_t timeline;
        int recorded, streamed; /* where it begins, counted from the end of our WAL */
        const char *words;
    } rows[] = {{3, 0, 0, "does not follow"},
                {2, -40, -40, "beyond the fork"},
                {2, -40, 0, "beyond the fork"},
                {2, 192, 192, "lacks"},
                {2, 0, 0, "different timeline"}};

    put_transactions(FIRST + 9 * PAGE);
    scratch_text("pg_wal/00000002.history", "1\t0/700000\tanother server's\n");
    lineage =
        (struct pg_lineage){.n = 2, .timelines = {1, 2}, .forks = {0, own_end + (lsn_t)rows[_i].recorded}};
    begin_copy(rows[_i].timeline, position);
    expect_refusal(stream(rows[_i].timeline, own_end + (lsn_t)rows[_i].streamed, position), rows[_i].words);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_wal_extend");
    TCase *files = suite_case(suite, "files");

    tcase_add_checked_fixture(files, make_standby, remove_standby);
    tcase_add_test(files, an_interrupted_copy_is_continued);
    tcase_add_test(files, a_torn_write_is_replaced);
    tcase_add_test(files, a_record_may_be_longer_than_a_batch);
    tcase_add_test(files, a_copy_may_begin_and_end_within_a_record);
    tcase_add_loop_test(files, a_different_overlap_is_refused, 0, 2);
    tcase_add_loop_test(files, a_gap_is_refused, 0, 2);
    tcase_add_test(files, damage_ends_the_copy);
    tcase_add_test(files, a_short_source_fails_but_its_wal_is_kept);
    tcase_add_loop_test(files, forks_are_followed, 0, 2);
    tcase_add_loop_test(files, a_wrong_fork_is_refused, 0, 5);
    return suite_run(suite);
}
