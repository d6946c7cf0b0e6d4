/* The ends of records are found wherever a stream begins, and however it is cut into messages. */
// LINK: node/pg/plan/pg_wal_framing.c
#include "node/pg/plan/pg_wal_framing.h"

#include <string.h>

#include "tests/unit/support/suite.h"

enum { PAGE = 1024, SEGMENT = 4 * PAGE, SIZE = 4 * SEGMENT, SWITCH = 1, CRASH = 2 };

static const struct stream_row {
    const char *name;
    uint32_t records[6]; /* their lengths; CRASH is one that is abandoned at the end of its first page */
} streams[] = {
    {"short records", {24, 25, 31, 100}},
    {"a record that ends with its page", {PAGE - 40, 50}},
    {"a header on two pages", {PAGE - 48, 50, 60}},
    {"a record across a segment", {100, 6001, 30}},
    {"a segment switch", {100, SWITCH, 30}},
    {"a switch that ends with its segment", {SEGMENT - 40 - 4 * 24, SWITCH, 30}},
    {"an abandoned record", {100, CRASH, 42, 2000}},
};

static uint8_t wal[SIZE];
static bool is_end[SIZE + 1];

static size_t put_page_header(size_t at, uint32_t remaining)
{
    const uint16_t flags = remaining > 0;
    memcpy(wal + at + 2, &flags, sizeof flags);
    memcpy(wal + at + 16, &remaining, sizeof remaining);
    return at + (at % SEGMENT == 0 ? 40 : 24);
}

static size_t put_record(size_t at, uint32_t kind)
{
    uint32_t length = kind == SWITCH ? 24 : kind;
    if (kind == CRASH)
        length = 3 * PAGE;
    uint8_t header[24] = {[16] = 0x40, [17] = kind != SWITCH};
    memcpy(header, &length, sizeof length);

    for (uint32_t i = 0; i < length; i++) {
        if (at % PAGE == 0 && kind == CRASH)
            return at;
        if (at % PAGE == 0)
            at = put_page_header(at, i > 0 ? length - i : 0);
        wal[at++] = i < sizeof header ? header[i] : 0x40;
    }

    size_t unit = kind == SWITCH ? SEGMENT : 8;
    at = (at + unit - 1) / unit * unit;
    is_end[at] = true;
    return at;
}

static void check_stream(const struct stream_row *row, size_t from, size_t to, size_t message)
{
    struct wal_framing f = {.page_bytes = PAGE, .segment_bytes = SEGMENT, .at = from};
    size_t expected = 0;
    for (size_t at = from; at < to && f.record_end == expected;) {
        size_t n = message < to - at ? message : to - at;
        wal_framing_feed(&f, wal + at, n);
        while (n-- > 0)
            if (is_end[++at])
                expected = at;
    }
    EXPECT_INT(f.record_end, expected, row);
    EXPECT_INT(f.record_end, to, row);
}

START_TEST(every_end_is_found_and_no_other)
{
    static const size_t messages[] = {1, 7, 8, 100, PAGE, SIZE};
    const struct stream_row *row = &streams[_i];
    memset(wal, 0, sizeof wal);
    memset(is_end, 0, sizeof is_end);
    size_t end = 0;
    for (const uint32_t *record = row->records; *record; record++)
        end = put_record(end, *record);

    for (size_t from = 0; from < end; from += PAGE)
        for (int i = 0; i < ROWS(messages); i++)
            check_stream(row, from, end, messages[i]);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_wal_framing");
    tcase_add_loop_test(suite_case(suite, "framing"), every_end_is_found_and_no_other, 0, ROWS(streams));
    return suite_run(suite);
}
