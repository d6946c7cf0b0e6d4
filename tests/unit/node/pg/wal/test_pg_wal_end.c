/* The end of the WAL is found in the files: damage never lowers it, and a record that has only partly arrived
 * is not taken for damage. */
// LINK: node/pg/wal/pg_wal_reader.c node/pg/wal/pg_wal_end.c
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/pg/wal/pg_wal_end.h"
#include "tests/unit/support/suite.h"
#include "tests/unit/support/wal_records.h"

static char data_dir[64];

static void write_file(const char *name, const void *bytes, size_t n)
{
    char path[128];
    snprintf(path, sizeof path, "%s/pg_wal/%s", data_dir, name);
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    ck_assert_int_eq(write(fd, bytes, n), (ssize_t)n);
    close(fd);
}

static void write_segment(uint32_t timeline, int i)
{
    char name[32];
    snprintf(name, sizeof name, "%08X%08X%08X", timeline, 0, FIRST / SEGMENT + i);
    write_file(name, wal + (size_t)i * SEGMENT, SEGMENT);
}

static void make_directory(void)
{
    char path[128];
    snprintf(data_dir, sizeof data_dir, "/tmp/pgmesh-wal-end.XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(data_dir));
    snprintf(path, sizeof path, "%s/pg_wal", data_dir);
    ck_assert_int_eq(mkdir(path, 0700), 0);
}

static void remove_directory(void)
{
    char path[128];
    for (int i = 0; i < 2 * SEGMENTS; i++) {
        snprintf(path, sizeof path, "%s/pg_wal/%08X%08X%08X", data_dir, 1 + i / SEGMENTS, 0,
                 FIRST / SEGMENT + i % SEGMENTS);
        unlink(path);
    }
    snprintf(path, sizeof path, "%s/pg_wal/00000002.history", data_dir);
    unlink(path);
    snprintf(path, sizeof path, "%s/pg_wal", data_dir);
    rmdir(path);
    rmdir(data_dir);
}

struct found {
    lsn_t readable;
    struct wal_end end;
    bool reached; /* has replay, which stops at `readable`, reached `received`? */
};

static struct found read_directory(lsn_t received)
{
    struct found f;
    struct wal_reader *r = wal_reader_open(data_dir, 1);
    ck_assert_ptr_nonnull(r);
    f.readable = wal_reader_walk(r, FIRST, UINT64_MAX);
    ck_assert(wal_end_find(r, f.readable, received, received ? WAL_SEARCH_NEAR : WAL_SEARCH_ALL, &f.end));
    f.reached = wal_end_is_reached(r, f.readable, received);
    wal_reader_close(r);
    return f;
}

static struct found find_end(lsn_t received)
{
    for (int i = 0; i < SEGMENTS; i++)
        write_segment(1, i);
    return read_directory(received);
}

/* The loop's index says whether the segments are recycled, and whether the received position is known. */
#define RECYCLED      ((_i & 1) != 0)
#define RECEIVED(lsn) ((_i & 2) != 0 ? (lsn) : 0)

START_TEST(intact_wal_ends_with_its_last_record)
{
    begin_wal(RECYCLED);
    put_transactions(FIRST + SEGMENT + 3 * PAGE + 100);
    struct found f = find_end(RECEIVED(position));
    ck_assert_uint_eq(f.readable, position);
    ck_assert_uint_eq(f.end.complete, position);
    ck_assert_uint_eq(f.end.lsn, position);
}
END_TEST

/* The checksum of this record is right although its last page has not arrived. */
START_TEST(a_missing_page_of_zeros_is_no_damage)
{
    begin_wal(false);
    const lsn_t before = position;
    filler = 0;
    put_record(RM_HEAP, PAGE);
    filler = 'x';
    memset(wal + PAGE, 0, PAGE);
    struct found f = find_end(0);
    ck_assert_uint_eq(f.readable, before);
    ck_assert_uint_eq(f.end.complete, before);
}
END_TEST

START_TEST(a_record_that_has_partly_arrived_is_no_damage)
{
    static uint8_t before[sizeof wal];
    begin_wal(RECYCLED);
    lsn_t whole = position, received = FIRST + 2 * PAGE;
    memcpy(before, wal, sizeof wal);
    put_record(RM_HEAP, 3 * PAGE);
    memcpy(wal + (received - base), before + (received - base), sizeof wal - (received - base));
    struct found f = find_end(RECEIVED(received));
    ck_assert_uint_eq(f.end.complete, whole);
    ck_assert_uint_eq(f.end.lsn, RECEIVED(received) ? received : whole);
    ck_assert(f.reached);
}
END_TEST

START_TEST(an_interrupted_write_is_no_damage)
{
    static uint8_t before[sizeof wal];
    begin_wal(RECYCLED);
    lsn_t whole = position;
    memcpy(before, wal, sizeof wal);
    put_record(RM_HEAP, 5000);
    put_record(WAL_RM_XACT, COMMIT);
    memcpy(wal + 4096, before + 4096, sizeof wal - 4096);
    ck_assert_uint_eq(find_end(0).end.lsn, whole);
}
END_TEST

/* Every aligned word of the last transactions, which begin on one page and end on the next. */
START_TEST(eight_damaged_bytes_never_lower_the_end)
{
    static const char damage[8] = {'d', 'a', 'm', 'a', 'g', 'e', 'd', '!'};
    begin_wal(RECYCLED);
    put_transactions(FIRST + PAGE + 100);
    find_end(0);
    for (lsn_t at = position - 600; at < position; at += sizeof damage) {
        uint8_t good[sizeof damage];
        memcpy(good, wal + (at - base), sizeof good);
        memcpy(wal + (at - base), damage, sizeof damage);
        write_segment(1, 0);
        struct found f = read_directory(RECEIVED(position));
        ck_assert_msg(f.end.complete == position, "damage %d bytes before the end", (int)(position - at));
        ck_assert(!RECEIVED(position) || f.reached == (f.readable == position));
        memcpy(wal + (at - base), good, sizeof good);
    }
}
END_TEST

START_TEST(a_gap_of_any_size_does_not_hide_what_follows)
{
    begin_wal(RECYCLED);
    put_transactions(FIRST + 2 * SEGMENT + PAGE);
    memset(wal + PAGE, 0, 2 * SEGMENT - PAGE);
    struct found f = find_end(RECEIVED(position));
    ck_assert_uint_le(f.readable, FIRST + PAGE);
    ck_assert_uint_eq(f.end.complete, position);
}
END_TEST

START_TEST(wal_that_was_received_and_is_gone_still_counts)
{
    begin_wal(RECYCLED);
    struct found f = find_end(FIRST + 4 * PAGE);
    ck_assert_uint_eq(f.end.complete, FIRST + 4 * PAGE);
    ck_assert(!f.reached);
}
END_TEST

START_TEST(a_new_timeline_counts_from_its_fork_on)
{
    char history[64];
    begin_wal(false);
    write_segment(2, 0); /* The beginning of the segment has arrived again. */
    put_transactions(FIRST + 3 * PAGE);
    lsn_t fork = position;
    write_file("00000002.history", history,
               (size_t)snprintf(history, sizeof history, "1\t0/%X\tno recovery target\n", (unsigned)fork));
    ck_assert_uint_eq(wal_reader_find_fork(data_dir, 2), fork);
    struct found f = find_end(0);
    ck_assert_uint_eq(f.end.lsn, fork);
    ck_assert_uint_eq(f.end.timeline, 1);

    put_transactions(FIRST + 5 * PAGE);
    write_segment(2, 0);
    f = read_directory(0);
    ck_assert_uint_eq(f.readable, position);
    ck_assert_uint_eq(f.end.timeline, 2);

    /* If the history cannot be read, the end of timeline 1 is no answer. */
    struct wal_reader *r = wal_reader_open(data_dir, 1);
    ck_assert(!r->failed);
    ck_assert_int_eq(unlinkat(r->dir, "00000002.history", 0), 0);
    ck_assert_int_eq(symlinkat("00000002.history", r->dir, "00000002.history"), 0);
    wal_reader_close(r);
    r = wal_reader_open(data_dir, 1);
    ck_assert(r->failed);
    wal_reader_close(r);
}
END_TEST

/* A promotion fills the rest of its first segment with the page of the fork.  A standby then overwrites the
 * copies only as far as it has received, and its WAL may end at any offset. */
START_TEST(copies_of_the_page_of_a_fork_are_not_wal)
{
    begin_wal(false);
    put_transactions(FIRST + 2 * PAGE - 300);
    for (size_t page = 2; page < SEGMENT / PAGE; page++)
        memcpy(wal + page * PAGE, wal + PAGE, PAGE);
    while (position < FIRST + 3 * PAGE + 1000) {
        put_record(WAL_RM_XACT, COMMIT);
        write_segment(1, 0);
        struct wal_end end;
        struct wal_reader *r = wal_reader_open(data_dir, 1);
        lsn_t replayed = _i ? position : FIRST;
        ck_assert(wal_end_find(r, replayed, 0, WAL_SEARCH_NEAR, &end));
        ck_assert_uint_eq(end.lsn, position);
        ck_assert_uint_eq(wal_reader_walk(r, replayed, UINT64_MAX), position);
        wal_reader_close(r);
    }
}
END_TEST

START_TEST(recovery_needs_no_record_before_the_redo_point)
{
    begin_wal(false);
    put_transactions(FIRST + SEGMENT - 1000);
    put_record(RM_HEAP, 3 * PAGE);
    lsn_t redo = position;
    put_transactions(redo + 1000);
    write_segment(1, 1);
    struct wal_reader *r = wal_reader_open(data_dir, 1);
    ck_assert_uint_eq(wal_reader_walk_from_redo(r, redo, UINT64_MAX), position);
    wal_reader_close(r);

    wal[redo - base + 40] ^= 1;
    write_segment(1, 1);
    r = wal_reader_open(data_dir, 1);
    ck_assert_uint_eq(wal_reader_walk_from_redo(r, redo, UINT64_MAX), redo);
    wal_reader_close(r);
}
END_TEST

static uint64_t digest_directory(lsn_t end)
{
    for (int i = 0; i < SEGMENTS; i++)
        write_segment(1, i);
    struct wal_reader *r = wal_reader_open(data_dir, 1);
    ck_assert_ptr_nonnull(r);
    uint64_t digest = wal_end_digest_tail(r, end);
    wal_reader_close(r);
    return digest;
}

/* One of the last four records is filled with `letter`. */
static uint64_t digest_history(bool recycled, int record, uint8_t letter)
{
    begin_wal(recycled);
    put_transactions(FIRST + 3 * PAGE - 400);
    for (int i = 0; i < 4; i++) {
        filler = i == record ? letter : 'x';
        put_record(RM_HEAP, 190);
    }
    filler = 'x';
    return digest_directory(position);
}

START_TEST(the_digest_tells_histories_of_one_length_apart)
{
    const uint64_t digest = digest_history(false, _i, 'a');
    const lsn_t end = position;
    ck_assert_uint_ne(digest, 0);
    ck_assert_uint_eq(digest_history(true, _i, 'a'), digest);
    ck_assert_uint_ne(digest_history(false, _i, 'b'), digest);
    ck_assert_uint_eq(position, end);
}
END_TEST

START_TEST(only_the_end_of_an_intact_record_has_a_digest)
{
    digest_history(false, 0, 'a');
    ck_assert_uint_eq(digest_directory(position - 8), 0);
    ck_assert_uint_eq(digest_directory(position + 8), 0);
    wal[position - base - 16] ^= 1;
    ck_assert_uint_eq(digest_directory(position), 0);
}
END_TEST

START_TEST(an_empty_pg_wal_has_no_end)
{
    ck_assert_ptr_null(wal_reader_open(data_dir, 1));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_wal_end");
    TCase *files = suite_case(suite, "files");
    tcase_add_checked_fixture(files, make_directory, remove_directory);
    tcase_add_loop_test(files, intact_wal_ends_with_its_last_record, 0, 4);
    tcase_add_test(files, a_missing_page_of_zeros_is_no_damage);
    tcase_add_loop_test(files, a_record_that_has_partly_arrived_is_no_damage, 0, 4);
    tcase_add_loop_test(files, an_interrupted_write_is_no_damage, 0, 2);
    tcase_add_loop_test(files, eight_damaged_bytes_never_lower_the_end, 0, 4);
    tcase_add_loop_test(files, a_gap_of_any_size_does_not_hide_what_follows, 0, 4);
    tcase_add_loop_test(files, wal_that_was_received_and_is_gone_still_counts, 0, 2);
    tcase_add_test(files, a_new_timeline_counts_from_its_fork_on);
    tcase_add_loop_test(files, copies_of_the_page_of_a_fork_are_not_wal, 0, 2);
    tcase_add_test(files, recovery_needs_no_record_before_the_redo_point);
    tcase_add_loop_test(files, the_digest_tells_histories_of_one_length_apart, 0, 4);
    tcase_add_test(files, only_the_end_of_an_intact_record_has_a_digest);
    tcase_add_test(files, an_empty_pg_wal_has_no_end);
    return suite_run(suite);
}
