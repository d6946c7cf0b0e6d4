/* The names of WAL files, and the contents of history files. */
#include "policy/wal_name.h"
#include "tests/unit/support/suite.h"

#include <stdio.h>

static const struct name_row {
    const char *name;
    bool wanted, history;
    uint32_t timeline;
    uint64_t place;
} name_rows[] = {
    {"000000020000000A000000FF", true, false, 2, 0xA000000FF},
    {"0000000B.history", true, true, 11, 0},
    {"000000020000000A000000FF.partial", false, false, 0, 0},
    {"000000020000000A000000FF.00000028.backup", false, false, 0, 0},
    {"000000020000000a000000ff", false, false, 0, 0},
    {"0000002.history", false, false, 0, 0},
    {"archive_status", false, false, 0, 0},
    {"", false, false, 0, 0},
};

START_TEST(names)
{
    const struct name_row *row = &name_rows[_i];
    struct wal_file file = {0};
    EXPECT_INT(wal_file_parse(&file, row->name), row->wanted, row);
    if (!row->wanted)
        return;
    EXPECT_TEXT(file.name, row->name, row);
    EXPECT_INT(file.history, row->history, row);
    EXPECT_INT(file.timeline, row->timeline, row);
    EXPECT_INT(file.place, row->place, row);
}
END_TEST

START_TEST(numbers_of_segments_have_no_gaps)
{
    ck_assert_uint_eq(wal_number(wal_place(0x1FF000000, 16 << 20), 16 << 20) + 1,
                      wal_number(wal_place(0x200000000, 16 << 20), 16 << 20));
    for (uint32_t bytes = 1 << 20; bytes <= 1 << 30; bytes *= 2)
        for (uint64_t number = 0; number < 10000; number += 97)
            ck_assert_uint_eq(wal_number(wal_place_of(number, bytes), bytes), number);
}
END_TEST

START_TEST(a_position_has_the_place_of_its_segment)
{
    ck_assert_uint_eq(wal_place(0xA00000000, 16 << 20), 0xA00000000);
    ck_assert_uint_eq(wal_place(0xAFFFFFFFF, 16 << 20), 0xA000000FF);
    ck_assert_uint_eq(wal_place(0xAFFFFFFFF, 1 << 30), 0xA00000003);
}
END_TEST

START_TEST(a_name_may_have_a_suffix)
{
    struct wal_file file;

    ck_assert_str_eq(wal_file_parse_start(&file, "000000020000000A000000FF-3a.gz"), "-3a.gz");
    ck_assert_str_eq(file.name, wal_file_at(2, 0xAFF000001, 16 << 20).name);
    ck_assert_str_eq(wal_file_parse_start(&file, "0000001F.history.done"), ".done");
    ck_assert_str_eq(file.name, wal_file_history(31).name);
    ck_assert_ptr_null(wal_file_parse_start(&file, "000000020000000A000000FF0"));
}
END_TEST

static const struct history_text {
    const char *name, *text;
    int n;
    lsn_t parent_begin, begin, fork_of_first;
} history_rows[] = {
    {"no file", NULL, 1, 0, 0, 0},
    {"only a comment", "# 1 0/500\n", 1, 0, 0, 0},
    {"two ancestors", "1\t0/500\tno recovery target specified\n\n2\tA/bC\tat 1/2", 3, 0x500, 0xA000000BC,
     0x500},
    {"a later fork lies earlier", "1\t0/900\t\n2\t0/500\tbefore 2027-01-02\n", 3, 0x500, 0x500, 0x900},
    {"a line is cut short", "1\t0/500\n2\t0", 2, 0, 0x500, 0x500},
};

START_TEST(histories)
{
    const struct history_text *row = &history_rows[_i];
    struct wal_timeline history[WAL_TIMELINES_MAX];
    int n = wal_history_parse(row->text, 9, history);

    EXPECT_INT(n, row->n, row);
    EXPECT_INT(history[n - 1].id, 9, row);
    EXPECT_INT(history[n - 1].begin, row->begin, row);
    EXPECT_INT(n > 1 ? history[n - 2].begin : 0, row->parent_begin, row);
    EXPECT_INT(wal_history_find_fork(row->text, 1), row->fork_of_first, row);
}
END_TEST

START_TEST(a_long_history_keeps_its_end)
{
    struct wal_timeline history[WAL_TIMELINES_MAX];
    char text[2048];

    for (int id = 1, n = 0; id < 100; id++)
        n += sprintf(text + n, "%d\t%X/0\n", id, (unsigned)id);

    ck_assert_int_eq(wal_history_parse(text, 100, history), WAL_TIMELINES_MAX);
    ck_assert_uint_eq(history[0].id, 101 - WAL_TIMELINES_MAX);
    ck_assert_uint_eq(wal_history_choose_file(history, WAL_TIMELINES_MAX, 90ULL << 32, 16 << 20), 91);
    ck_assert_uint_eq(wal_history_find_fork(text, 2), 2ULL << 32);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("wal_name");
    TCase *tcase = suite_case(suite, "wal_name");
    tcase_add_loop_test(tcase, names, 0, ROWS(name_rows));
    tcase_add_test(tcase, a_position_has_the_place_of_its_segment);
    tcase_add_test(tcase, numbers_of_segments_have_no_gaps);
    tcase_add_test(tcase, a_name_may_have_a_suffix);
    tcase_add_loop_test(tcase, histories, 0, ROWS(history_rows));
    tcase_add_test(tcase, a_long_history_keeps_its_end);
    return suite_run(suite);
}
