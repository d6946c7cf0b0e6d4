/* What a member's status says of its core: the votes that it refused; and what comes along with `why`. */
// LINK: tests/unit/support/rig.c tests/unit/support/rig_word.c
#define _GNU_SOURCE
#include "mesh/core/core.h"
#include "mesh/core/consensus/heartbeat.h"
#include "mesh/io/storage/journal.h"
#include "mesh/io/crypto/keys.h"
#include "mesh/io/status/status.h"
#include "tests/unit/support/rig.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#include <jansson.h>

static json_t *counter_of(const struct rig *r, const char *name)
{
    static struct cluster cluster = {.name = "orders"};
    const struct status_view v = {.cluster = &cluster, .core = r->core, .now = r->core->now};
    json_t *status = status_json(&v), *counter = json_object_get(json_object_get(status, "counters"), name);
    json_incref(counter);
    json_decref(status);
    return counter;
}

START_TEST(no_vote_was_refused)
{
    json_t *told = counter_of(rig_running(DB2), "votes_refused");
    ck_assert(json_is_object(told) && json_object_size(told) == 0);
    json_decref(told);
}
END_TEST

/* One PREPARE, one ACCEPT and one SEAL below what db2 has promised and sealed for; another SEAL below the decided record. */
START_TEST(votes_refused_are_counted_by_reason)
{
    struct rig *r = rig_running(DB2);
    rig_silence(r);
    r->core->disk.promised = r->core->disk.sealed_for = rig_ballot(50, DB3);
    rig_prepare(r, DB3, 20, true);
    rig_accept(r, rig_takeover(r, 20, DB3));
    rig_seal(r, DB3, 20);
    r->core->disk.sealed_for = (struct ballot){0};
    rig_seal(r, DB3, 1);
    json_t *told = counter_of(r, "votes_refused");
    json_t *wanted = json_pack("{s:i, s:i}", "newer_ballot", 3, "no_record", 1);
    ck_assert_msg(json_equal(told, wanted), "%s", json_dumps(told, 0));
    json_decref(wanted);
    json_decref(told);
}
END_TEST

START_TEST(failures_of_the_goal_are_counted)
{
    static struct cluster cluster = {
        .name = "orders", .n = 1, .members = {{.member = {.id = DB2, .role = ROLE_DATABASE}}}};
    struct rig *r = rig_running(DB2);
    const struct status_view v = {.cluster = &cluster, .core = r->core, .now = r->core->now};
    r->pg.goal_failures = 7;
    rig_sample(r);
    json_t *status = status_json(&v);
    ck_assert_int_eq(json_integer_value(json_object_get(json_object_get(status, "server"), "goal_failures")),
                     7);
    json_decref(status);
}
END_TEST

/* ---- application hosts ---- */

static void hosts_now(const struct rig *r, const struct host_sites *hosts)
{
    core_step(r->core, &(struct event){.kind = EVENT_HOSTS, .now = r->core->now, .hosts = hosts}, r->fx);
}

/* Two relays count hosts of one site; a member that is silent counts no more. */
START_TEST(hosts_are_summed_by_site)
{
    static struct cluster cluster = {.name = "orders"};
    struct rig *r = rig_running(W1);
    const struct host_sites own = {.n = 2, .of = {{"fra", 30, 20, 3, 2, 0, 0}, {"ams", 7, 7, 0, 0, 0, 0}}};
    r->beat[W2].hosts = (struct host_sites){.n = 2, .of = {{"fra", 10, 9, 1, 0, 4, 1}, {"f\"ra", 7, 7, 0, 0, 0, 0}}};
    hosts_now(r, &own);
    rig_beat(r, W2);
    struct status_view v = {.cluster = &cluster, .core = r->core, .now = r->core->now};
    json_t *told = status_hosts(&v),
           *sums = json_pack("[{s:s,s:i,s:i,s:i,s:i,s:i,s:i},{s:s,s:i,s:i,s:i,s:i,s:i,s:i}]", "site", "fra", "up",
                             40, "connected", 29, "stalled", 4, "connecting", 2, "poolers", 4, "holding", 1, "site",
                             "ams", "up", 7, "connected", 7, "stalled", 0, "connecting", 0, "poolers", 0,
                             "holding", 0);
    ck_assert_msg(json_equal(told, sums), "%s", json_dumps(told, 0));
    json_decref(told);
    json_decref(sums);
    v.now = instant_add(v.now, span_ms(5000));
    told = status_hosts(&v);
    ck_assert_int_eq(json_integer_value(json_object_get(json_array_get(told, 0), "up")), 30);
    json_decref(told);
}
END_TEST

static const struct holding_row {
    const char *name;
    enum pooler_state own;
    struct host_site first, second;
    enum pooler_state told;
} holding_rows[] = {
    {"no pooler at all", POOLER_NONE, {"fra", 5, 5, 0, 0, 0, 0}, {"ams", 5, 5, 0, 0, 0, 0}, POOLER_NONE},
    {"all of the hosts hold", POOLER_NONE, {"fra", 5, 5, 0, 0, 2, 2}, {"ams", 5, 5, 0, 0, 0, 0}, POOLER_HELD},
    {"one host does not", POOLER_NONE, {"fra", 5, 5, 0, 0, 2, 2}, {"ams", 5, 5, 0, 0, 3, 2}, POOLER_OPEN},
    {"the hosts hold, our own does not", POOLER_OPEN, {"fra", 5, 5, 0, 0, 2, 2}, {.site = "ams"}, POOLER_OPEN},
    {"our own holds, a host does not", POOLER_HELD, {"fra", 5, 5, 0, 0, 2, 0}, {.site = "ams"}, POOLER_OPEN},
    {"all hold", POOLER_HELD, {"fra", 5, 5, 0, 0, 2, 2}, {.site = "ams"}, POOLER_HELD},
    {"our own alone", POOLER_HELD, {.site = "fra"}, {.site = "ams"}, POOLER_HELD},
};

START_TEST(poolers_of_hosts_are_told_with_our_own)
{
    static struct heartbeat h;
    const struct holding_row *row = &holding_rows[_i];
    const struct host_sites hosts = {.n = 2, .of = {row->first, row->second}};
    struct rig *r = rig_running(APP1);
    r->pg.pooler = row->own;
    rig_sample(r);
    hosts_now(r, &hosts);
    heartbeat_fill(r->core, &h);
    EXPECT_INT(h.pooler, row->told, row);
    ck_assert(h.hosts.n == 2 && h.hosts.of[0].up == row->first.up);
}
END_TEST

/* ---- why: what comes along from the journal ---- */

enum { BYTES = 64 * 1024 };

static json_t *why_of(const struct status_view *v, uint64_t term)
{
    json_t *request = json_pack("{s:s, s:I}", "command", "why", "term", (json_int_t)term), *answer;
    answer = status_past(v, request);
    json_decref(request);
    return answer;
}

/* The record of `term` with so many voters, as the journal keeps it: which signatures it has is not asked here. */
static void decide(struct journal *j, const struct rig *r, uint64_t version, uint64_t term, unsigned voters)
{
    static struct certificate c;
    static uint8_t bytes[BYTES];
    c.proposal.record = r->core->disk.decided.proposal.record;
    c.proposal.ballot = rig_ballot(version, DB1);
    c.proposal.record.version = version;
    c.proposal.record.term = term;
    c.proposal.record.voters.n = (uint8_t)voters;
    c.proposal.why.takeover = true;
    journal_decided(j, term, version, bytes, wire_put_decided(bytes, &c));
}

/* Versions of the certificates that come along with that term's, newest first, each digit one. */
static void versions_before(char out[static 32], const struct status_view *v, uint64_t term)
{
    static struct certificate c;
    static uint8_t bytes[BYTES];
    json_t *why = why_of(v, term);
    const char *hex = json_string_value(json_object_get(why, "certificate_before"));
    *out = '\0';
    for (size_t n; hex && *hex; hex += n + (hex[n] == ' ')) {
        n = strcspn(hex, " ");
        ck_assert(hex_get(bytes, n / 2, hex, n) && wire_get_decided(&c, bytes, n / 2));
        ck_assert_uint_lt(c.proposal.record.version, 10);
        out += sprintf(out, "%u", (unsigned)c.proposal.record.version);
    }
    json_decref(why);
}

START_TEST(why_brings_the_changes_of_the_voters_along)
{
    static struct cluster cluster = {.name = "orders"};
    static struct journal j;
    struct problem err;
    struct rig *r = rig_running(DB2);
    char versions[32];
    const struct status_view v = {
        .cluster = &cluster, .core = r->core, .now = r->core->now, .state_dir = scratch};
    cluster.first = r->core->disk.decided.proposal.record;
    unsigned all = cluster.first.voters.n;
    ck_assert(journal_open(&j, scratch, &err));
    decide(&j, r, 2, 2, all);
    decide(&j, r, 3, 2, all - 1); /* changes the voters */
    decide(&j, r, 4, 2, all - 2); /* so does this */
    decide(&j, r, 5, 2, all - 2);
    decide(&j, r, 6, 3, all - 2);
    decide(&j, r, 7, 3, all - 1); /* this one is the newest of its term itself */
    decide(&j, r, 8, 4, all - 1);
    journal_close(&j);
    versions_before(versions, &v, 2);
    ck_assert_str_eq(versions, "");
    versions_before(versions, &v, 3);
    ck_assert_str_eq(versions, "543");
    versions_before(versions, &v, 4);
    ck_assert_str_eq(versions, "743");
    versions_before(versions, &v, 0);
    ck_assert_str_eq(versions, "743");
}
END_TEST

/* Of very many the newest. */
START_TEST(why_brings_so_many_and_no_more)
{
    static struct cluster cluster = {.name = "orders"};
    static struct journal j;
    struct problem err;
    struct rig *r = rig_running(DB2);
    const struct status_view v = {
        .cluster = &cluster, .core = r->core, .now = r->core->now, .state_dir = scratch};
    cluster.first = r->core->disk.decided.proposal.record;
    unsigned all = cluster.first.voters.n, words = 1;
    ck_assert(journal_open(&j, scratch, &err));
    for (unsigned i = 0; i < 40; i++)
        decide(&j, r, 2 + i, 2, all - i % 2);
    decide(&j, r, 50, 2, all - 1); /* changes nothing */
    decide(&j, r, 51, 3, all - 1);
    journal_close(&j);
    json_t *why = why_of(&v, 3);
    for (const char *p = json_string_value(json_object_get(why, "certificate_before")); *p; p++)
        words += *p == ' ';
    ck_assert_uint_eq(words, 16);
    json_decref(why);
}
END_TEST

/* ---- history: numbers from the sentences that release 1 wrote ---- */

START_TEST(history_reads_what_release_1_wrote)
{
    static struct cluster cluster = {.name = "orders"};
    static struct journal j;
    struct problem err;
    struct rig *r = rig_running(DB2);
    const struct status_view v = {
        .cluster = &cluster, .core = r->core, .now = r->core->now, .state_dir = scratch};
    cluster.first = r->core->disk.decided.proposal.record;
    json_t *request = json_pack("{s:s}", "command", "history"), *answer;
    cluster.first.term = 1;
    ck_assert(journal_open(&j, scratch, &err));
    decide(&j, r, 2, 2, cluster.first.voters.n);
    journal_event(&j, 2, "+gap",
                  "2128 bytes of WAL of db1 were last heard of beyond where db2 goes on (0/05047968)");
    journal_event(&j, 2, "+outage", "918 ms without a primary before term 2, as app saw it");
    journal_event(&j, 2, "+outage", "1112 ms without a primary before term 2, as app2 saw it");
    journal_event(&j, 2, "+outage", "17 ms without a primary before term 2, as app3 saw it");
    journal_event(&j, 2, "+outage", "9999 ms without a primary before term 1, as app saw it");
    journal_close(&j);
    answer = status_past(&v, request);
    const json_t *row = json_array_get(json_object_get(answer, "history"), 1);
    ck_assert_int_eq(json_integer_value(json_object_get(row, "gap_bytes")), 2128);
    ck_assert_int_eq(json_integer_value(json_object_get(row, "outage_ms")), 1112);
    ck_assert_str_eq(json_string_value(json_object_get(row, "observer")), "app2");
    json_decref(answer);
    json_decref(request);
}
END_TEST

/* ---- orders, as they were signed ---- */

static json_t *orders_of(const struct status_view *v, bool with_signed)
{
    json_t *answer,
        *request = json_pack("{s:s, s:i, s:[s, s, s], s:b}", "command", "events", "since", 0, "names",
                             "+order", "+pending", "+command", "signed", (int)with_signed);
    answer = status_past(v, request);
    json_decref(request);
    return answer;
}

static const char *signed_at(const json_t *answer, size_t i)
{
    return json_string_value(json_object_get(json_array_get(json_object_get(answer, "events"), i), "signed"));
}

START_TEST(an_event_brings_its_signed_order)
{
    static struct cluster cluster = {.name = "orders", .id = {{0xab}}};
    static struct journal j;
    struct problem err;
    struct rig *r = rig_running(DB2);
    const struct status_view v = {
        .cluster = &cluster, .core = r->core, .now = r->core->now, .state_dir = scratch};
    const uint8_t long_one[STATEMENT_MAX + 1] = {0};
    ck_assert(journal_open(&j, scratch, &err));
    journal_event(&j, 2, "+order", "of an older version");
    journal_order(&j, 2, (const uint8_t[]){1, 2}, 2);
    journal_event(&j, 2, "+pending", "one");
    journal_order(&j, 2, (const uint8_t[]){3, 4}, 2);
    journal_event(&j, 2, "+order", "two");
    journal_event(&j, 2, "+order", "of an older version that came back");
    journal_order(&j, 2, (const uint8_t[]){5}, 1); /* its event was never written */
    journal_event(&j, 2, "+goal", "something else");
    journal_event(&j, 2, "+order", "three");
    journal_order(&j, 2, long_one, sizeof long_one); /* none is so long */
    journal_event(&j, 2, "+order", "four");
    journal_close(&j);
    static const char *const wanted[] = {NULL, "0102", "0304", NULL, NULL, NULL};
    json_t *with = orders_of(&v, true), *without = orders_of(&v, false);
    ck_assert_uint_eq(json_array_size(json_object_get(with, "events")), 6);
    ck_assert_uint_eq(json_array_size(json_object_get(without, "events")), 6);
    for (size_t i = 0; i < 6; i++) {
        ck_assert_pstr_eq(signed_at(with, i), wanted[i]);
        ck_assert_ptr_null(signed_at(without, i));
    }
    ck_assert_int_eq(strncmp(json_string_value(json_object_get(with, "cluster_id")), "ab00", 4), 0);
    json_decref(with);
    json_decref(without);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("status");
    TCase *t = suite_case(s, "status");
    tcase_add_test(t, no_vote_was_refused);
    tcase_add_test(t, votes_refused_are_counted_by_reason);
    tcase_add_test(t, failures_of_the_goal_are_counted);
    tcase_add_test(t, hosts_are_summed_by_site);
    tcase_add_loop_test(t, poolers_of_hosts_are_told_with_our_own, 0, ROWS(holding_rows));
    t = suite_case(s, "why");
    tcase_add_checked_fixture(t, scratch_open, scratch_close);
    tcase_add_test(t, why_brings_the_changes_of_the_voters_along);
    tcase_add_test(t, why_brings_so_many_and_no_more);
    t = suite_case(s, "history");
    tcase_add_checked_fixture(t, scratch_open, scratch_close);
    tcase_add_test(t, history_reads_what_release_1_wrote);
    tcase_add_test(t, an_event_brings_its_signed_order);
    return suite_run(s);
}
