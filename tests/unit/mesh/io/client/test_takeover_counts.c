/* The counts of takeovers never go down: whatever leaves the journal, and whatever is started anew. */
// LINK: tests/unit/support/rig.c tests/unit/support/rig_word.c
#define _GNU_SOURCE
#include "mesh/io/util/clock.h"
#include "mesh/io/system/json.h"
#include "mesh/io/status/status.h"
#include "mesh/io/storage/journal.h"
#include "mesh/io/client/takeover_counts.h"
#include "tests/unit/support/rig.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

static json_t *row_of(int term, const char *kind, int judged_ms, int ready_ms)
{
    return json_pack("{s:i, s:s, s:i, s:i}", "term", term, "kind", kind, "judged_ms", judged_ms, "ready_ms",
                     ready_ms);
}

static void add(struct takeover_counts *c, json_t *row)
{
    takeover_counts_add(c, row);
    json_decref(row);
}

START_TEST(each_term_is_counted_once)
{
    struct takeover_counts c = {0};
    add(&c, row_of(1, "first", 1, 1));
    add(&c, row_of(2, "failover", 400, 700));
    add(&c, row_of(2, "failover", 400, 700));
    add(&c, row_of(3, "switchover", 10, 2500));
    add(&c, row_of(4, "handover", -1, 30));
    add(&c, row_of(5, "change", 5, 5));
    ck_assert_uint_eq(c.failovers, 1);
    ck_assert_uint_eq(c.planned, 2);
    ck_assert_uint_eq(c.through, 5);
    ck_assert_uint_eq(c.of[TAKEOVER_TOOK].n, 2);
    ck_assert_uint_eq(c.of[TAKEOVER_TOOK].sum_ms, 1100 + 2510);
    ck_assert_uint_eq(c.of[TAKEOVER_TOOK].within[3], 0); /* 1 s */
    ck_assert_uint_eq(c.of[TAKEOVER_TOOK].within[4], 1); /* 2 s */
    ck_assert_uint_eq(c.of[TAKEOVER_TOOK].within[5], 2);
    ck_assert_uint_eq(c.of[TAKEOVER_PROMOTED].n, 3);
}
END_TEST

START_TEST(the_file_keeps_them)
{
    struct takeover_counts c = {0}, read;
    struct problem err = {.fact = ""};
    add(&c, row_of(7, "failover", 400, 700));
    ck_assert(takeover_counts_save(&c, scratch, &err));
    read = takeover_counts_load(scratch);
    ck_assert_mem_eq(&read, &c, sizeof c);
}
END_TEST

static const struct damage {
    const char *name, *text;
} damages[] = {
    {"nothing", ""},
    {"cut short", "{\"through\":7,\"fail"},
    {"another thing", "[7]"},
    {"texts", "{\"through\":\"7\",\"took_ms\":[1],\"outage_ms\":{\"within\":{}}}"},
    {"below zero", "{\"through\":-7,\"failovers\":-1,\"took_ms\":{\"n\":-1,\"within\":[-1,-2]}}"},
};

START_TEST(a_damaged_file_counts_as_none)
{
    struct takeover_counts none = {0}, read;
    scratch_text("counts", damages[_i].text);
    read = takeover_counts_load(scratch);
    EXPECT(memcmp(&read, &none, sizeof none) == 0, &damages[_i]);
}
END_TEST

/* ---- a journal that turns over --------------------------------------------------------------------------------------- */

static struct takeover_counts counts_now(const struct status_view *v)
{
    json_t *request = json_pack("{s:s}", "command", "history"), *answer, *row;
    size_t i;
    answer = status_past(v, request);
    struct takeover_counts c = takeover_counts_of(json_object_get(answer, "counted"));
    json_array_foreach(json_object_get(answer, "history"), i, row)
        takeover_counts_add(&c, row);
    json_decref(answer);
    json_decref(request);
    return c;
}

static void decide_term(struct journal *j, const struct rig *r, uint64_t term)
{
    static struct certificate c;
    static uint8_t bytes[FRAME_BODY_MAX];
    c.proposal.record = r->core->disk.decided.proposal.record;
    c.proposal.ballot = rig_ballot(term, DB1);
    c.proposal.record.version = c.proposal.record.term = term;
    c.proposal.record.primary = term % 2 ? DB1 : DB2;
    c.proposal.why.takeover = true;
    c.proposal.why.former = term % 2 ? DB2 : DB1;
    journal_decided(j, term, term, bytes, wire_put_decided(bytes, &c));
    journal_event(j, term, "+ready", "ready as primary");
}

static void fill(struct journal *j, uint64_t term, uint64_t bytes)
{
    char text[900];
    memset(text, 'x', sizeof text - 1);
    text[sizeof text - 1] = '\0';
    for (uint64_t done = 0; done < bytes; done += sizeof text)
        journal_event(j, term, "+goal", text);
}

START_TEST(what_leaves_the_journal_stays_counted)
{
    static struct cluster cluster = {.name = "orders"};
    static struct journal j;
    struct problem err;
    struct rig *r = rig_running(DB2);
    const struct status_view v = {
        .cluster = &cluster, .core = r->core, .now = r->core->now, .state_dir = scratch};
    uint64_t before = 0, turns = 0;
    cluster.first = r->core->disk.decided.proposal.record;
    cluster.first.term = 1;
    ck_assert(journal_open(&j, scratch, &err));
    for (uint64_t term = 2; term < 14; term++) {
        decide_term(&j, r, term);
        fill(&j, term, JOURNAL_SIZE_MAX * 2 / 5);
        struct takeover_counts c = counts_now(&v);
        ck_assert_uint_eq(c.failovers, term - 1);
        ck_assert_uint_eq(c.of[TAKEOVER_PROMOTED].n, term - 1);
        ck_assert_uint_gt(c.failovers, before);
        before = c.failovers;
        turns += j.leaving;
        if (term % 4 == 0) { /* the member stops before it has counted */
            journal_close(&j);
            ck_assert(journal_open(&j, scratch, &err));
        }
        while (j.leaving)
            journal_rollup_count(&v, &j);
        ck_assert_int_ne(access(scratch_path("journal.2"), F_OK), 0);
        ck_assert_uint_eq(counts_now(&v).failovers, before);
    }
    ck_assert_uint_ge(turns, 2);
    journal_close(&j);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("takeover_counts");
    TCase *t = suite_case(s, "rows");
    tcase_add_test(t, each_term_is_counted_once);
    t = suite_case(s, "files");
    tcase_add_checked_fixture(t, scratch_open, scratch_close);
    tcase_add_test(t, the_file_keeps_them);
    tcase_add_loop_test(t, a_damaged_file_counts_as_none, 0, ROWS(damages));
    tcase_add_test(t, what_leaves_the_journal_stays_counted);
    return suite_run(s);
}
