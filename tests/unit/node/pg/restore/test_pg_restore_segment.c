/* How far a replay must get in the last segment of an archive. */
// LINK: node/pg/restore/pg_restore_segment.c
#include "node/pg/restore/pg_restore_segment.h"

#include <string.h>

#include "tests/unit/support/suite.h"

enum { SIZE = 1 << 20, START = 5 * SIZE, PAGE = 8192, SYSTEM = 77, MAGIC = 0xD110, RECORD = 104 };
enum { LENGTH = 0, PREVIOUS = 8, ADDRESS = 8, REMAINING = 16, SYSTEM_ID = 24 };

/* The sample has two records on its first page, and two on its second. */
enum { THIRD = PAGE + 24, FOURTH = THIRD + RECORD, END = FOURTH + RECORD, NONE = -START };
enum { NEXT = 2 * PAGE, LONG = 3 * PAGE, HUGE = 2 * SIZE };

static uint8_t bytes[SIZE];

static const struct row {
    const char *name;
    int end;
    struct {
        size_t at;
        int64_t value;
    } words[3];
    size_t zeros_from, size;
} rows[] = {
    {"a sound segment", END, .size = SIZE},
    {"an empty file", NONE, .zeros_from = 1},
    {"an error page in place of the file", NONE, .words = {{ADDRESS, 0x2020202020}}, .size = 300},
    {"another database system", NONE, .words = {{SYSTEM_ID, 78}}},
    {"a truncated file", 1, .size = PAGE},
    {"a damaged first page", END, .words = {{ADDRESS, -1}}},
    {"a damaged last page header", PAGE + 1, .words = {{PAGE + ADDRESS, -1}}},
    {"an old page of a recycled file", END, .words = {{NEXT, MAGIC}, {NEXT + ADDRESS, NEXT}}},
    {"a page that only continues a record", 40 + 2 * RECORD, .words = {{PAGE + REMAINING, LONG}}},
    {"a segment that does", NONE, .words = {{REMAINING, HUGE}, {PAGE + REMAINING, SIZE}}},
    {"a record that is cut off", FOURTH, .words = {{FOURTH + LENGTH, LONG}}},
    {"one that is the first of its page", PAGE, .words = {{THIRD + LENGTH, LONG}}, .zeros_from = FOURTH},
    {"a damaged length", THIRD + 1, .words = {{THIRD + LENGTH, LONG}}},
    {"a length of zero", THIRD + 1, .words = {{THIRD + LENGTH, 0}}},
    {"garbage at the end", FOURTH + 1, .words = {{FOURTH + LENGTH, -1}, {FOURTH + PREVIOUS, -1}}},
};

static void put(size_t at, uint64_t value)
{
    memcpy(bytes + at, &value, sizeof value);
}

static void make_sample(void)
{
    static const size_t records[] = {40, 40 + RECORD, THIRD, FOURTH};

    memset(bytes, 0, sizeof bytes);
    for (size_t page = 0; page <= PAGE; page += PAGE) {
        put(page, MAGIC);
        put(page + ADDRESS, START + page);
    }
    put(SYSTEM_ID, SYSTEM);
    put(SYSTEM_ID + 8, (uint64_t)PAGE << 32 | SIZE);

    for (size_t i = 0; i < sizeof records / sizeof *records; i++) {
        put(records[i] + LENGTH, RECORD);
        put(records[i] + PREVIOUS, i == 0 ? START - RECORD : START + records[i - 1]);
    }
}

START_TEST(finds_the_end)
{
    const struct row *row = &rows[_i];
    const struct pg_restore_segment segment = {SYSTEM, START, SIZE, bytes, row->size ? row->size : SIZE};

    make_sample();
    for (size_t i = 0; row->words[i].at != 0; i++)
        put(row->words[i].at, (uint64_t)row->words[i].value);
    if (row->zeros_from != 0)
        memset(bytes + row->zeros_from - 1, 0, SIZE - row->zeros_from);

    EXPECT_INT((int)pg_restore_segment_find_end(&segment) - START, row->end, row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_restore_segment");

    tcase_add_loop_test(suite_case(suite, "all"), finds_the_end, 0, ROWS(rows));
    return suite_run(suite);
}
