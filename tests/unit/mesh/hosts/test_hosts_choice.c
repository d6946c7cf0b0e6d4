/* Which relays a host keeps links to, and when it says HELLO and PING. */
#include "mesh/hosts/relay_choice.h"
#include "mesh/hosts/session.h"
#include "tests/unit/support/suite.h"

#include <string.h>

static struct choice c;
static instant now, start = {1000000000, 1000000000};

static void relays_set(const char *sites) /* a letter for each relay: its site */
{
    struct choice_relay relays[RELAYS_MAX] = {0};
    int n = (int)strlen(sites);
    for (int i = 0; i < n; i++) {
        relays[i].key[3] = (uint8_t)(i + 1);
        relays[i].site[0] = sites[i];
    }
    relay_choice_relays_set(&c, relays, n, now);
}

/* Time passes; all relays but those of the mask answer each 200 ms. */
static void run(int ms, uint32_t dead)
{
    for (int i = 0; i < ms; i += 50) {
        now = instant_add(now, span_ms(50));
        relay_choice_drive(&c, now);
        for (int s = 0; s < CHOICE_SLOTS && i % 200 == 0; s++)
            if (c.slot[s].relay != CHOICE_NONE && !(dead >> c.slot[s].relay & 1))
                relay_choice_heard(&c, c.slot[s].relay, now);
    }
}

static void begin(uint64_t seed, const char *site, const char *sites)
{
    now = start;
    relay_choice_start(&c, seed, site, now);
    relays_set(sites);
}

static int site_of(int slot)
{
    return c.slot[slot].relay == CHOICE_NONE ? '-' : c.relay[c.slot[slot].relay].site[0];
}

static const struct site_row {
    const char *name, *site, *relays, *first, *second; /* letters of which one is right */
} site_rows[] = {
    {"three sites, a relay in each", "a", "abc", "a", "bc"},
    {"three sites, several in each", "b", "aabbcc", "b", "ac"},
    {"no relay in the host's site", "x", "abc", "abc", "abc"},
    {"two relays in one site", "a", "aa", "a", "a"},
    {"two relays in another site", "x", "aa", "a", "a"},
    {"one relay", "a", "b", "b-", "b-"},
    {"none", "a", "", "-", "-"},
};

START_TEST(two_relays_in_two_sites)
{
    const struct site_row *row = &site_rows[_i];
    for (uint64_t seed = 0; seed < 50; seed++) {
        begin(seed, row->site, row->relays);
        run(1100, 0);
        EXPECT(strchr(row->first, site_of(0)) && strchr(row->second, site_of(1)), row);
        EXPECT(c.slot[0].relay != c.slot[1].relay || c.slot[0].relay == CHOICE_NONE, row);
        if (strlen(row->relays) > 2)
            EXPECT(site_of(0) != site_of(1), row);
        int chosen[] = {c.slot[0].relay, c.slot[1].relay};
        run(60000, 0);
        EXPECT(c.slot[0].relay == chosen[0] && c.slot[1].relay == chosen[1], row); /* and there it stays */
    }
}
END_TEST

START_TEST(hosts_spread_over_relays_and_over_a_second)
{
    int first[6] = {0}, tenth[10] = {0};
    for (uint64_t seed = 0; seed < 3000; seed++) {
        begin(seed, "a", "aaabbb");
        run(50, 0);
        int64_t ms = (c.slot[0].since.boot_ns - start.boot_ns) / 1000000;
        ck_assert(ms >= 0 && ms < CHOICE_SPREAD_MS);
        tenth[ms * 10 / CHOICE_SPREAD_MS]++;
        run(1000, 0);
        first[c.slot[0].relay]++;
    }
    for (int i = 0; i < 3; i++)
        ck_assert(first[i] > 900 && first[i] < 1100);
    for (int i = 0; i < 10; i++)
        ck_assert(tenth[i] > 200 && tenth[i] < 450);
}
END_TEST

START_TEST(a_silent_relay_is_given_up_after_two_and_a_half_seconds)
{
    for (uint64_t seed = 0; seed < 50; seed++) {
        begin(seed, "a", "aabbcc");
        run(15000, 0);
        int dead = c.slot[0].relay, other = c.slot[1].relay;
        run(2300, 1u << dead);
        ck_assert_int_eq(c.slot[0].relay, dead);
        run(700, 1u << dead); /* 3 s in all */
        ck_assert(c.slot[0].relay != dead && c.slot[0].state == CHOICE_UP);
        ck_assert_int_eq(c.slot[1].relay, other);
        run(20000, 1u << dead);
        run(700000, 0); /* it is back */
        ck_assert_int_eq(c.slot[0].relay, dead);
    }
}
END_TEST

/* Without any link, those that were given up are tried again and again. */
START_TEST(all_relays_gone_and_back)
{
    begin(7, "a", "ab");
    run(5000, 0);
    run(600000, 3);
    run(3500, 0);
    ck_assert(c.slot[0].state == CHOICE_UP || c.slot[1].state == CHOICE_UP);
    run(CHOICE_SHUN_MAX_MS * 2, 0);
    ck_assert(c.slot[0].state == CHOICE_UP && c.slot[1].state == CHOICE_UP);
}
END_TEST

/* Nobody listens there: every connection is refused at once. */
START_TEST(dead_relays_are_left_in_peace)
{
    int tries[2][2] = {{0}}; /* of the first second and of the last minute, for each relay */
    begin(7, "a", "ab");
    for (int ms = 0; ms < 240000; ms += 10) {
        now = instant_add(now, span_ms(10));
        relay_choice_drive(&c, now);
        for (int s = 0; s < CHOICE_SLOTS; s++)
            if (c.slot[s].relay != CHOICE_NONE) {
                tries[1][c.slot[s].relay] += ms >= 180000;
                tries[0][c.slot[s].relay] += ms < 2000;
                relay_choice_lost(&c, c.slot[s].relay, now);
            }
    }
    for (int i = 0; i < 2; i++)
        ck_assert(tries[0][i] >= 2 && tries[1][i] >= 30 && tries[1][i] <= 60);
    run(CHOICE_KNOCK_MAX_MS + 200, 0);
    ck_assert(c.slot[0].state == CHOICE_UP || c.slot[1].state == CHOICE_UP);
}
END_TEST

/* Where a site's key was ended, thousands of hosts are shut out at once, and each attempt takes a handshake. */
START_TEST(relays_that_refuse_the_key_are_tried_rarely)
{
    int first = 0, last = 0;
    begin(7, "a", "ab");
    for (int ms = 0; ms < 600000; ms += 10) {
        now = instant_add(now, span_ms(10));
        relay_choice_drive(&c, now);
        for (int s = 0; s < CHOICE_SLOTS; s++)
            if (c.slot[s].relay != CHOICE_NONE) {
                first += ms < 2000;
                last += ms >= 540000;
                relay_choice_shut_out(&c, c.slot[s].relay, now);
            }
    }
    ck_assert(first >= 3 && last >= 2 && last <= 8);
}
END_TEST

START_TEST(one_that_misbehaves_is_lost_at_once_and_shunned)
{
    begin(7, "a", "abc");
    run(5000, 0);
    int liar = c.slot[0].relay;
    relay_choice_lost(&c, liar, now);
    run(300, 0);
    ck_assert(c.slot[0].relay != liar && c.slot[0].relay != CHOICE_NONE);
    ck_assert_int_eq(relay_choice_slot_of(&c, liar), CHOICE_NONE);
}
END_TEST

START_TEST(another_relay_than_those_in_use)
{
    begin(1, "a", "ab");
    run(3000, 0);
    ck_assert(!relay_choice_has_other(&c, now));
    begin(1, "a", "aabb");
    run(3000, 0);
    ck_assert(relay_choice_has_other(&c, now));
    for (int lost = 0; lost < 2; lost++) {
        relay_choice_lost(&c, c.slot[0].relay, now);
        run(500, 0);
    }
    ck_assert(!relay_choice_has_other(&c, now)); /* those are shunned */
}
END_TEST

START_TEST(another_roster_keeps_the_links_that_it_can)
{
    begin(7, "a", "abcb");
    run(5000, 0);
    uint8_t first[KEY_SIZE];
    memcpy(first, c.relay[c.slot[0].relay].key, KEY_SIZE);
    relays_set("abcbbb");
    ck_assert(c.slot[0].state == CHOICE_UP && relay_choice_find(&c, first) == c.slot[0].relay);
    relays_set("");
    ck_assert(!relay_choice_drive(&c, now) && c.slot[0].relay == CHOICE_NONE &&
              c.slot[1].relay == CHOICE_NONE);
    relays_set("ab");
    run(300, 0);
    ck_assert(c.slot[0].state == CHOICE_UP && c.slot[1].state == CHOICE_UP);
}
END_TEST

/* ---- session ------------------------------------------------------------------------------------------------------ */

static struct session s;

static void pass(int64_t ms)
{
    now = instant_add(now, span_ms(ms));
}

START_TEST(a_hello_then_a_ping_each_second)
{
    now = start;
    session_start(&s, now);
    ck_assert(!session_ping_due(&s, now) && session_hello_due(&s, now) && !session_hello_due(&s, now));
    ck_assert(session_ping_due(&s, now) && !session_ping_due(&s, now));
    pass(999);
    ck_assert(!session_ping_due(&s, now));
    session_evidence_changed(&s);
    ck_assert(session_ping_due(&s, now)); /* at once */
    session_evidence_changed(&s);
    ck_assert(!session_ping_due(&s, now)); /* but not without end */
    ck_assert_int_eq(session_deadline(&s).boot_ns - now.boot_ns, span_ms(SESSION_EVIDENCE_MS).ns);
    pass(SESSION_EVIDENCE_MS);
    ck_assert(session_ping_due(&s, now));
}
END_TEST

START_TEST(a_relay_that_knows_other_things_is_asked_and_less_often_if_that_brings_nothing)
{
    int hellos = 0;
    now = start;
    session_start(&s, now);
    session_hello_due(&s, now);
    for (int i = 0; i < 600; i++) {
        pass(1000);
        session_pong(&s, 5, 6, now);
        hellos += session_hello_due(&s, now);
    }
    ck_assert(hellos >= 10 && hellos <= 20);
    session_pong(&s, 7, 6, now); /* it has news */
    pass(SESSION_HELLO_MS);
    ck_assert(session_hello_due(&s, now));
    session_pong(&s, 7, 7, now);
    pass(100000);
    ck_assert(!session_hello_due(&s, now));
}
END_TEST

START_TEST(a_relay_that_tells_more_each_time_is_asked_without_a_rest)
{
    now = start;
    session_start(&s, now);
    session_hello_due(&s, now);
    for (uint64_t own = 1; own <= 100; own++) {
        pass(1000);
        session_pong(&s, 200, own, now);
        ck_assert(session_hello_due(&s, now));
    }
}
END_TEST

START_TEST(silence)
{
    now = start;
    session_start(&s, now);
    pass(CHOICE_OPENING_MS - 1);
    ck_assert(!session_is_silent(&s, now));
    pass(1);
    ck_assert(session_is_silent(&s, now));
    session_message(&s, false, now);
    pass(CHOICE_SILENCE_MS - 1);
    ck_assert(!session_is_silent(&s, now));
    pass(1);
    ck_assert(session_is_silent(&s, now));
}
END_TEST

START_TEST(floods)
{
    now = start;
    session_start(&s, now);
    for (int i = 0; i < SESSION_MESSAGES_MAX; i++)
        ck_assert(session_message(&s, false, now));
    ck_assert(!session_message(&s, false, now));
    pass(1000);
    for (int i = 0; i < SESSION_REFUSED_MAX; i++)
        ck_assert(session_message(&s, true, now));
    ck_assert(!session_message(&s, true, now));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("hosts_choice");
    TCase *tcase = suite_case(suite, "relays");
    tcase_add_loop_test(tcase, two_relays_in_two_sites, 0, ROWS(site_rows));
    tcase_add_test(tcase, hosts_spread_over_relays_and_over_a_second);
    tcase_add_test(tcase, dead_relays_are_left_in_peace);
    tcase_add_test(tcase, relays_that_refuse_the_key_are_tried_rarely);
    tcase_add_test(tcase, a_silent_relay_is_given_up_after_two_and_a_half_seconds);
    tcase_add_test(tcase, all_relays_gone_and_back);
    tcase_add_test(tcase, one_that_misbehaves_is_lost_at_once_and_shunned);
    tcase_add_test(tcase, another_relay_than_those_in_use);
    tcase_add_test(tcase, another_roster_keeps_the_links_that_it_can);
    tcase = suite_case(suite, "session");
    tcase_add_test(tcase, a_hello_then_a_ping_each_second);
    tcase_add_test(tcase, a_relay_that_knows_other_things_is_asked_and_less_often_if_that_brings_nothing);
    tcase_add_test(tcase, a_relay_that_tells_more_each_time_is_asked_without_a_rest);
    tcase_add_test(tcase, silence);
    tcase_add_test(tcase, floods);
    return suite_run(suite);
}
