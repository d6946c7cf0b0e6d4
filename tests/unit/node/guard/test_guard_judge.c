/* What the guard and its anchor decide from a lease, and how the lease is read from the shared page. */
// LINK: node/guard/guard.c node/guard/guard_judge.c
// LINK: node/guard/guard_address.c
// LINK: node/guard/guard_anchor.c
// LINK: node/guard/guard_log.c
// LINK: node/fence/virtual_address.c
// LINK: node/fence/watchdog.c
// LINK: node/fence/fence.c
// LINK: node/fence/fence_page.c
// LINK: node/fence/fence_shutdown.c
#include "node/guard/guard.h"
#include "node/guard/guard_anchor.h"
#include "tests/unit/support/suite.h"

enum { LEASE_MS = 600 };

static instant at(int64_t ms)
{
    return (instant){ms * 1000000, ms * 1000000};
}

static const struct judge_row {
    const char *name;
    enum guard_state state;
    uint64_t term, armed; /* watched until now, asked for */
    uint64_t lease_term;
    int64_t until_ms, frozen_ms, now_ms;
    enum guard_order order;
    enum guard_state then;
} judge_rows[] = {
    {"not armed: left alone", GUARD_IDLE, 0, 0, 1, 100, 0, 5000, GUARD_ORDER_NONE, GUARD_IDLE},
    {"armed under a lease", GUARD_IDLE, 0, 1, 1, 6000, 0, 5000, GUARD_ORDER_NONE, GUARD_WATCH},
    {"armed without a lease", GUARD_IDLE, 0, 1, 0, 0, 0, 5000, GUARD_ORDER_FREEZE, GUARD_FROZEN},
    {"lease of another term", GUARD_WATCH, 2, 2, 1, 6000, 0, 5000, GUARD_ORDER_FREEZE, GUARD_FROZEN},
    {"before the deadline", GUARD_WATCH, 1, 1, 1, 5001, 0, 5000, GUARD_ORDER_NONE, GUARD_WATCH},
    {"at the deadline", GUARD_WATCH, 1, 1, 1, 5000, 0, 5000, GUARD_ORDER_FREEZE, GUARD_FROZEN},
    {"frozen, still no lease", GUARD_FROZEN, 1, 1, 1, 5000, 5000, 5599, GUARD_ORDER_NONE, GUARD_FROZEN},
    {"frozen for one lease", GUARD_FROZEN, 1, 1, 1, 5000, 5000, 5600, GUARD_ORDER_KILL, GUARD_KILLED},
    {"the lease comes back", GUARD_FROZEN, 1, 1, 1, 6000, 5000, 5300, GUARD_ORDER_THAW, GUARD_WATCH},
    {"a lease of a new term thaws nothing of the old one", GUARD_FROZEN, 1, 1, 2, 6000, 5000, 5300,
     GUARD_ORDER_NONE, GUARD_FROZEN},
    {"killed is killed", GUARD_KILLED, 1, 1, 1, 9000, 5000, 6000, GUARD_ORDER_NONE, GUARD_KILLED},
    {"disarmed", GUARD_WATCH, 1, 0, 1, 9000, 0, 6000, GUARD_ORDER_NONE, GUARD_IDLE},
    {"disarmed while frozen: what starts next must run", GUARD_FROZEN, 1, 0, 1, 0, 5000, 5300,
     GUARD_ORDER_THAW, GUARD_IDLE},
};

START_TEST(judges)
{
    const struct judge_row *row = &judge_rows[_i];
    struct guard_watch w = {.state = row->state, .term = row->term, .frozen_at = at(row->frozen_ms)};
    struct fence_lease lease = {.term = row->lease_term, .until = at(row->until_ms)};
    instant next;
    EXPECT_INT(guard_judge(&w, row->armed, &lease, LEASE_MS, at(row->now_ms), &next), row->order, row);
    EXPECT_INT(w.state, row->then, row);
}
END_TEST

/* The server of term 1 was frozen at 5000. */
static const struct stay_row {
    const char *name;
    uint64_t stay_term;
    int64_t stay_ms, kill_ms;
} stay_rows[] = {
    {"an older agent asks for nothing", 0, 0, 5600},
    {"the agent asks for more time", 1, 14000, 14000},
    {"a request does not shorten the wait", 1, 5100, 5600},
    {"a request from an earlier freeze", 1, 2000, 5600},
    {"a request for another term", 2, 14000, 5600},
    {"requests that never end", 1, 99000, 5000 + GUARD_FROZEN_MAX_MS},
};

START_TEST(stays_frozen_on_request)
{
    const struct stay_row *row = &stay_rows[_i];
    struct guard_watch w = {.state = GUARD_FROZEN, .term = 1, .frozen_at = at(5000)};
    struct fence_lease lease = {.term = 1, .until = at(5000)};
    struct fence_page page = {0};
    instant next;
    fence_page_stay_frozen(&page, at(row->stay_ms), row->stay_term);
    w.stay = fence_page_read_stay(&page);
    EXPECT_INT(guard_judge(&w, 1, &lease, LEASE_MS, at(row->kill_ms - 1), &next), GUARD_ORDER_NONE, row);
    EXPECT_INT(next.boot_ns, at(row->kill_ms).boot_ns, row);
    struct guard_watch renewed = w;
    EXPECT_INT(guard_judge(&w, 1, &lease, LEASE_MS, at(row->kill_ms), &next), GUARD_ORDER_KILL, row);
    lease.until = at(row->kill_ms + LEASE_MS);
    EXPECT_INT(guard_judge(&renewed, 1, &lease, LEASE_MS, at(row->kill_ms), &next), GUARD_ORDER_THAW, row);
}
END_TEST

START_TEST(a_request_to_stay_is_no_lease)
{
    struct guard_watch w = {.state = GUARD_WATCH, .term = 1, .stay = {.term = 1, .until = at(9000)}};
    struct fence_lease lease = {.term = 1, .until = at(5000)};
    instant next;
    ck_assert_int_eq(guard_judge(&w, 1, &lease, LEASE_MS, at(5000), &next), GUARD_ORDER_FREEZE);
}
END_TEST

START_TEST(shuts_down_in_place_of_the_kill)
{
    struct guard_watch w = {.state = GUARD_WATCH, .term = 1, .wants_shutdown = true};
    struct fence_lease lease = {.term = 1, .until = at(5000)};
    instant next;
    w.stay = (struct fence_lease){.term = 1, .until = at(9000)};
    ck_assert_int_eq(guard_judge(&w, 1, &lease, LEASE_MS, at(4999), &next), GUARD_ORDER_NONE);
    ck_assert_int_eq(guard_judge(&w, 1, &lease, LEASE_MS, at(5000), &next), GUARD_ORDER_FREEZE);
    ck_assert_int_eq(guard_judge(&w, 1, &lease, LEASE_MS, at(5599), &next), GUARD_ORDER_NONE);
    ck_assert_int_eq(guard_judge(&w, 1, &lease, LEASE_MS, at(5600), &next), GUARD_ORDER_SHUT_DOWN);

    struct guard_watch ended = w;
    ck_assert_int_eq(guard_judge(&ended, 0, &lease, LEASE_MS, at(5700), &next), GUARD_ORDER_THAW);
    ck_assert_int_eq(ended.state, GUARD_IDLE);

    /* Its sockets are gone, so a new lease neither brings it back nor gives it more time. */
    instant limit = at(5600 + GUARD_SHUTDOWN_MAX_MS);
    lease.until = at(999000);
    ck_assert_int_eq(guard_judge(&w, 1, &lease, LEASE_MS, at(5700), &next), GUARD_ORDER_NONE);
    ck_assert_int_eq(next.boot_ns, limit.boot_ns);
    ck_assert_int_eq(guard_judge(&w, 1, &lease, LEASE_MS, limit, &next), GUARD_ORDER_KILL);
}
END_TEST

static const struct anchor_row {
    const char *name;
    bool alone, dismissed;
    uint64_t armed, lease_term;
    int64_t until_ms;
    enum anchor_verdict verdict;
} anchor_rows[] = {
    {"both are gone", true, false, 1, 1, 9000, ANCHOR_KILL},
    {"both are gone, a standby", true, false, 0, 0, 0, ANCHOR_KILL},
    {"the agent fences: in time", false, false, 1, 1, 9000, ANCHOR_WAIT},
    {"the agent fences: not armed", false, false, 0, 1, 0, ANCHOR_WAIT},
    {"the agent has fenced", false, true, 1, 1, 9000, ANCHOR_LEAVE},
    {"the agent has fenced, and is gone", true, true, 1, 1, 9000, ANCHOR_LEAVE},
    {"the agent hangs: deadline", false, false, 1, 1, 5000, ANCHOR_KILL},
    {"the agent hangs: lease of another term", false, false, 2, 1, 9000, ANCHOR_KILL},
};

START_TEST(the_anchor_judges)
{
    const struct anchor_row *row = &anchor_rows[_i];
    struct fence_lease lease = {.term = row->lease_term, .until = at(row->until_ms)};
    EXPECT_INT(guard_anchor_judge(row->alone, row->dismissed, row->armed, &lease, at(5000)), row->verdict,
               row);
}
END_TEST

START_TEST(either_clock_ends_the_lease)
{
    struct guard_watch w = {.state = GUARD_WATCH, .term = 1};
    struct fence_lease lease = {.term = 1, .until = at(5000)};
    instant next, suspended = {at(9000).boot_ns, at(4000).raw_ns};
    ck_assert_int_eq(guard_judge(&w, 1, &lease, LEASE_MS, suspended, &next), GUARD_ORDER_FREEZE);
}
END_TEST

START_TEST(half_written_deadline_leaves_the_last_one)
{
    int fd;
    struct fence_page *page = fence_page_make(&fd);
    struct fence_lease got = {0};
    fence_page_lease(page, -1, at(7000), 3);
    ck_assert(fence_page_read(page, &got));
    ck_assert_uint_eq(got.term, 3);
    atomic_fetch_add(&page->lock, 1); /* the agent died here */
    got.term = 99;
    ck_assert(!fence_page_read(page, &got));
    ck_assert_uint_eq(got.term, 99);
    fence_page_lease(page, -1, at(8000), 4); /* the next agent */
    ck_assert(fence_page_read(page, &got));
    ck_assert_uint_eq(got.term, 4);
}
END_TEST

START_TEST(another_layout_is_not_known)
{
    int fd;
    struct fence_page *page = fence_page_make(&fd);
    ck_assert(fence_page_known(page));
    atomic_store(&page->layout, 0); /* a guard from before there were numbers */
    ck_assert(fence_page_known(page));
    atomic_store(&page->layout, FENCE_PAGE_LAYOUT + 1);
    ck_assert(!fence_page_known(page));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("guard_judge");
    TCase *judge = suite_case(suite, "judge");
    tcase_add_loop_test(judge, judges, 0, ROWS(judge_rows));
    tcase_add_loop_test(judge, stays_frozen_on_request, 0, ROWS(stay_rows));
    tcase_add_test(judge, a_request_to_stay_is_no_lease);
    tcase_add_test(judge, shuts_down_in_place_of_the_kill);
    tcase_add_loop_test(judge, the_anchor_judges, 0, ROWS(anchor_rows));
    tcase_add_test(judge, either_clock_ends_the_lease);
    tcase_add_test(judge, half_written_deadline_leaves_the_last_one);
    tcase_add_test(judge, another_layout_is_not_known);
    return suite_run(suite);
}
