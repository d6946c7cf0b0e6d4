/* The sender leaves no gap in a witness log, and never builds on WAL that the primary lacks. */
// LINK: node/pg/plan/pg_sender_start.c
#include "node/pg/plan/pg_sender_start.h"
#include "tests/unit/support/suite.h"

/* Each timeline has the number of its term.  Timeline 4 was abandoned, and timeline 1 precedes the record. */
static const struct sender_wal wal = {.n_timelines = 3,
                                      .timelines = {{.timeline = 2, .term = 2, .switch_lsn = 1200},
                                                    {.timeline = 3, .term = 3, .switch_lsn = 3000},
                                                    {.timeline = 5, .term = 5, .switch_lsn = 5500}},
                                      .flushed = 9100,
                                      .page_bytes = 1000};

struct place {
    uint32_t timeline;
    lsn_t lsn;
};

static const struct start_row {
    const char *name;
    struct place begin, end, base;
    enum sender_start start;
    struct place from;
} starts[] = {
    {"an unused log", {0}, {0}, {5, 8200}, START_RESET, {5, 8000}},
    {"a log that the base has passed", {5, 6000}, {5, 7000}, {5, 8200}, START_RESET, {5, 8000}},
    {"a log that begins after the base", {5, 7000}, {5, 8000}, {3, 4200}, START_RESET, {3, 4000}},
    {"a base on the page of a fork", {0}, {0}, {5, 5600}, START_RESET, {3, 5000}},
    {"a base beyond a fork", {0}, {0}, {3, 6000}, START_RESET, {3, 5000}},
    {"a base at a fork that begins a page", {0}, {0}, {2, 3000}, START_RESET, {2, 3000}},
    {"a base on the history's first page", {0}, {0}, {2, 1300}, START_RESET, {2, 1300}},
    {"a restarted sender", {5, 6000}, {5, 9100}, {5, 6200}, START_COMPARE, {5, 9100}},
    {"a re-elected primary", {3, 4000}, {3, 5200}, {3, 4200}, START_CONTINUE, {3, 5200}},
    {"a log that ends beyond a fork", {3, 4000}, {3, 6000}, {3, 4200}, START_CONTINUE, {3, 5500}},
    {"a primary that has lost WAL", {5, 6000}, {5, 9200}, {5, 6200}, START_DIFFERS, {0}},
    {"the same with a trimmed log", {5, 9200}, {5, 9200}, {5, 6200}, START_DIFFERS, {0}},
    {"a log of an abandoned timeline", {3, 4000}, {4, 7000}, {3, 4200}, START_UNRELATED, {0}},
    {"a base that is ahead", {0}, {0}, {5, 9200}, START_UNRELATED, {0}},
    {"no base", {0}, {0}, {0}, START_UNRELATED, {0}},
};

static struct wal_position make_position(struct place place)
{
    return (struct wal_position){place.timeline, place.timeline, place.lsn};
}

START_TEST(the_start_is_chosen)
{
    const struct start_row *row = &starts[_i];
    const struct wal_log_state log = {.begin = make_position(row->begin),
                                      .end = make_position(row->end),
                                      .complete = make_position(row->end)};
    struct wal_position from;
    EXPECT_INT(sender_start_choose(&wal, &log, make_position(row->base), &from), row->start, row);
    if (row->from.timeline != 0)
        EXPECT_INT(wal_position_cmp(from, make_position(row->from)), 0, row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_sender_start");
    tcase_add_loop_test(suite_case(suite, "start"), the_start_is_chosen, 0, ROWS(starts));
    return suite_run(suite);
}
