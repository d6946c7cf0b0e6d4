/* The sender leaves no gap in a witness log, and never builds on WAL that the primary lacks. */
// LINK: node/pg/plan/pg_sender_start.c
#include "policy/wal_name.h"
#include "node/pg/plan/pg_sender_start.h"
#include "tests/unit/support/draw.h"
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

/* ---- any history ---- */

enum { PAGE = 8192, MESSAGE = 16 * PAGE, HISTORIES = 2000 };

/* Forks crowd into few segments, and often lie on the boundary of a page or a segment. */
static struct sender_wal draw_wal(struct draw *d)
{
    struct sender_wal w = {.n_timelines = 1 + (int)draw_below(d, 8),
                           .page_bytes = PAGE,
                           .segment_bytes = 1u << (20 + 2 * draw_below(d, 4))};
    const lsn_t units[] = {8, 8, PAGE, w.segment_bytes};
    uint32_t timeline = 0;

    w.flushed = w.segment_bytes;
    for (int i = 0; i < w.n_timelines; i++) {
        timeline += 1 + (uint32_t)draw_below(d, 2);
        w.timelines[i] =
            (struct history_row){.timeline = timeline, .term = timeline, .switch_lsn = w.flushed};

        lsn_t unit = units[draw_below(d, ROWS(units))];
        w.flushed += draw_below(d, draw_below(d, 3) == 0 ? 3 * w.segment_bytes : 4 * PAGE);
        w.flushed += unit - w.flushed % unit;
    }
    return w;
}

static lsn_t find_end_of_row(const struct sender_wal *w, int row)
{
    return row + 1 < w->n_timelines ? w->timelines[row + 1].switch_lsn : w->flushed;
}

static int find_row(const struct sender_wal *w, uint32_t timeline)
{
    int row = 0;
    while (w->timelines[row].timeline != timeline)
        ck_assert_int_lt(++row, w->n_timelines);
    return row;
}

/* This is the least that pg_wal has: each promotion has renamed the file of the segment in which it ended a timeline. */
static bool has_file(const struct sender_wal *w, int row, lsn_t at)
{
    lsn_t segment = at / w->segment_bytes;
    return segment >= w->timelines[row].switch_lsn / w->segment_bytes &&
           (row + 1 == w->n_timelines || segment < find_end_of_row(w, row) / w->segment_bytes);
}

/* Returns how far PostgreSQL's WAL sender gets, following XLogSendPhysical() and WalSndSegmentOpen(). */
static lsn_t run_wal_sender(const struct sender_wal *w, struct sender_request request)
{
    int row = find_row(w, request.timeline);
    lsn_t end = find_end_of_row(w, row), at = request.from;

    while (at < end) {
        lsn_t to = at + MESSAGE < end ? (at + MESSAGE) / PAGE * PAGE : end;
        bool reads_next = row + 1 < w->n_timelines && (to - 1) / w->segment_bytes == end / w->segment_bytes;
        if (!has_file(w, row + reads_next, to - 1))
            break;
        at = to;
    }
    return at;
}

START_TEST(every_segment_has_a_file)
{
    for (int seed = 0; seed < HISTORIES; seed++) {
        struct draw d = {.state = (uint64_t)seed};
        const struct sender_wal w = draw_wal(&d);
        struct wal_timeline history[HISTORY_MAX];
        for (int i = 0; i < w.n_timelines; i++)
            history[i] = (struct wal_timeline){w.timelines[i].timeline, w.timelines[i].switch_lsn};

        for (lsn_t at = w.segment_bytes; at < w.flushed; at += w.segment_bytes / 2) {
            uint32_t timeline = wal_history_choose_file(history, w.n_timelines, at, w.segment_bytes);
            if (!has_file(&w, find_row(&w, timeline), at))
                ck_abort_msg("seed %d: timeline %u lacks %#llx", seed, timeline, (unsigned long long)at);
        }
    }
}
END_TEST

START_TEST(requests_lead_to_the_end_of_any_history)
{
    for (int seed = 0; seed < HISTORIES; seed++) {
        struct draw d = {.state = (uint64_t)seed};
        const struct sender_wal w = draw_wal(&d);

        for (lsn_t at = w.segment_bytes + draw_below(&d, w.flushed - w.segment_bytes); at < w.flushed;) {
            const struct sender_request request = sender_start_make_request(&w, at);
            lsn_t reached = run_wal_sender(&w, request);
            bool has_next = sender_start_make_request(&w, reached).timeline != request.timeline;

            if (request.from > at || reached <= at || (reached < w.flushed && !has_next))
                ck_abort_msg("seed %d: the sender is stuck at %#llx", seed, (unsigned long long)reached);
            at = reached;
        }
    }
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_sender_start");
    tcase_add_loop_test(suite_case(suite, "start"), the_start_is_chosen, 0, ROWS(starts));
    TCase *any = suite_case(suite, "any history");
    tcase_add_test(any, every_segment_has_a_file);
    tcase_add_test(any, requests_lead_to_the_end_of_any_history);
    return suite_run(suite);
}
