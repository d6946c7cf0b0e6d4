/* Lines for application hosts: who may give them, and that members which hear of them in another order agree. */
#include "mesh/io/cluster/roster_site_keys.h"
#include "mesh/io/cluster/roster_parameters.h"
#include "tests/unit/support/cluster_base.h"
#include "tests/unit/support/suite.h"

#include <stdlib.h>

static struct cluster_base base;
static struct cluster cluster;
static struct roster roster;
static struct problem problem;
static const struct address here = {.host = "10.0.0.3", .port = 7500};
static uint8_t relay_key[KEY_SIZE] = {7};

static void forget(void)
{
    cluster = base.cluster;
    memset(&roster, 0, sizeof roster);
    roster.judges = true;
}

static void fresh(void)
{
    cluster_base_make(&base);
    forget();
}

static bool take(const char *lines)
{
    static char text[ROSTER_MAX];
    int news;
    problem = (struct problem){0};
    snprintf(text, sizeof text, "pgmesh-roster 1\n%s\n", lines);
    return roster_merge(&roster, &cluster, text, strlen(text), "roster", &news, &problem);
}

static void told_again(void)
{
    static char text[ROSTER_MAX];
    int news;
    uint64_t digest = roster.digest;
    size_t n = roster_text(&roster, text);
    forget();
    ck_assert_msg(roster_merge(&roster, &cluster, text, n, "roster", &news, &problem), "%s", problem.fact);
    ck_assert(roster.digest == digest);
}

/* ---- relays ---------------------------------------------------------------------------------------------------------- */

static int relays(struct relay_line *first)
{
    struct relay_line all[MEMBERS_MAX] = {0};
    int n = relays_of_roster(all, MEMBERS_MAX, &roster);
    *first = all[0];
    return n;
}

START_TEST(a_relay_comes_moves_and_goes)
{
    char line[ROSTER_LINE_SIZE];
    struct relay_line r;
    struct address there = {.host = "fd00::3", .port = 7501};
    fresh();
    relay_sign(line, &cluster, &roster, WIT1 + 1, &here, relay_key, &base.keys[WIT1]);
    ck_assert_msg(take(line), "%s", problem.fact);
    ck_assert(relays(&r) == 1 && r.member == WIT1 + 1 && address_equal(&r.at, &here) &&
              memcmp(r.key, relay_key, KEY_SIZE) == 0);
    ck_assert_int_eq(roster.version, 0); /* the root key's numbers are its own */
    relay_sign(line, &cluster, &roster, WIT1 + 1, &there, relay_key, &base.keys[WIT1]);
    ck_assert(take(line) && relays(&r) == 1 && address_equal(&r.at, &there) && roster.n == 1);
    told_again();
    relay_sign(line, &cluster, &roster, WIT1 + 1, NULL, relay_key, &base.keys[WIT1]);
    ck_assert(take(line) && relays(&r) == 0 && roster.n == 1);
    told_again();
}
END_TEST

static const struct relay_row {
    const char *what;
    int member, signer;
    const char *words; /* NULL: a good line */
    const char *fact;
} refused_relays[] = {
    {"a person's", OPS, OPS, NULL, "the signature on a relay's roster entry is invalid"},
    {"signed by another member", WIT1, DB1, NULL, "the signature on a relay's roster entry is invalid"},
    {"a malformed address", WIT1, WIT1,
     "relay 3 relay..example:x "
     "0700000000000000000000000000000000000000000000000000000000000000",
     "malformed relay"},
    {"any address", WIT1, WIT1,
     "relay 3 0.0.0.0:7500 "
     "0700000000000000000000000000000000000000000000000000000000000000",
     "malformed relay"},
    {"a cut key", WIT1, WIT1, "relay 3 10.0.0.3:7500 0700", "malformed relay"},
    {"no key", WIT1, WIT1, "relay 3 10.0.0.3:7500", "malformed relay"},
    {"of nobody", WIT1, WIT1, "relay 0 -", "malformed line"},
};

START_TEST(a_relay_is_refused)
{
    const struct relay_row *row = &refused_relays[_i];
    char line[ROSTER_LINE_SIZE];
    fresh();
    if (row->words)
        roster_sign_words(line, &cluster, row->words, 1, &base.keys[row->signer]);
    else
        relay_sign(line, &cluster, &roster, (member_id)(row->member + 1), &here, relay_key,
                   &base.keys[row->signer]);
    ck_assert_msg(!take(line) && strstr(problem.fact, row->fact) && roster.n == 0, "%s: %s", row->what,
                  problem.fact);
}
END_TEST

/* The witness gets another key.  Whoever hears of it before or after its relay ends with the same lines. */
START_TEST(a_relay_outlives_its_members_key)
{
    char old[ROSTER_LINE_SIZE], new[ROSTER_LINE_SIZE], member[ROSTER_LINE_SIZE], retired[ROSTER_LINE_SIZE];
    struct cluster_member m;
    struct relay_line r;
    struct key next;
    fresh();
    keys_generate(&next, NULL);
    m = base.cluster.members[WIT1];
    m.member.n_former = 1;
    m.member.former[0] = (struct former_key){.round = KEY_OPEN};
    memcpy(m.member.former[0].key, m.member.key, KEY_SIZE);
    memcpy(m.member.key, next.public, KEY_SIZE);
    cluster_certify(&base.cluster, &m, &base.root);
    relay_sign(old, &cluster, &roster, WIT1 + 1, &here, relay_key, &base.keys[WIT1]);
    roster_sign_member(member, &base.cluster, &m, 1, &base.root);
    roster_sign_retirement(retired, &base.cluster, WIT1 + 1, 9, 1, &next);
    ck_assert(take(old) && take(member) && relays(&r) == 1); /* both keys are good now */
    relay_sign(new, &cluster, &roster, WIT1 + 1, &here, relay_key, &next);
    ck_assert(take(new) && take(retired) && relays(&r) == 1);
    told_again();
    uint64_t digest = roster.digest;
    ck_assert(take(old) && roster.digest == digest); /* from a member that has not heard */
    forget();
    ck_assert(take(member) && take(retired) && take(old) && relays(&r) == 0); /* refused silently */
    ck_assert(take(new) && roster.digest == digest);
    forget();
    ck_assert(take(old) && take(member) && take(retired) && relays(&r) == 0);
    ck_assert(take(new) && roster.digest == digest);
}
END_TEST

START_TEST(a_revoked_member_has_no_relay)
{
    char line[ROSTER_LINE_SIZE], revoked[ROSTER_LINE_SIZE];
    struct relay_line r;
    uint64_t digest;
    fresh();
    relay_sign(line, &cluster, &roster, WIT1 + 1, &here, relay_key, &base.keys[WIT1]);
    roster_sign_revocation(revoked, &cluster, WIT1 + 1, 1, &base.root);
    ck_assert(take(line) && take(revoked) && relays(&r) == 0);
    digest = roster.digest;
    forget();
    ck_assert(take(revoked) && take(line) && roster.digest == digest);
}
END_TEST

/* Version 0.1 would refuse the line, so it must not enter the roster. */
START_TEST(a_database_without_a_host_name_has_no_relay)
{
    char line[ROSTER_LINE_SIZE];
    fresh();
    relay_sign(line, &cluster, &roster, DB1 + 1, &here, relay_key, &base.keys[DB1]);
    ck_assert(take(line) && roster.n == 0);
}
END_TEST

/* ---- site keys ----------------------------------------------------------------------------------------------------------- */

static struct site_key_line site_key(const char *site, uint32_t number, int n_keys)
{
    struct site_key_line d = {.who = OPS + 1, .number = number, .n_keys = (uint8_t)n_keys};
    uint8_t secret[KEY_SIZE];
    strcpy(d.site, site);
    for (int i = 0; i < n_keys; i++)
        site_key_derive(secret, d.keys[i], &base.keys[OPS], site, number - (uint32_t)i);
    return d;
}

static const char *site_key_line(const char *site, uint32_t number, int n_keys, uint64_t version)
{
    static char line[4][ROSTER_LINE_SIZE];
    static unsigned next;
    char *out = line[next++ % 4];
    struct site_key_line d = site_key(site, number, n_keys);
    site_key_sign(out, &base.cluster, &d, version, &base.keys[OPS]);
    return out;
}

START_TEST(a_site_key_changes_its_key)
{
    struct site_key_line d[HOST_SITES_MAX], wanted;
    fresh();
    wanted = site_key("fra", 2, 2);
    ck_assert_msg(take(site_key_line("fra", 1, 1, 1)), "%s", problem.fact);
    ck_assert(take(site_key_line("ams", 1, 1, 2)) && take(site_key_line("fra", 2, 2, 3)));
    ck_assert(site_keys_of_roster(d, &roster) == 2 && strcmp(d[0].site, "ams") == 0 && d[1].n_keys == 2);
    ck_assert(memcmp(d[1].keys, wanted.keys, sizeof wanted.keys) == 0);
    ck_assert(roster.version == 0 && site_keys_version(&roster) == 4);
    told_again();
    ck_assert(take(site_key_line("fra", 2, 1, 4)) && site_keys_of_roster(d, &roster) == 2 &&
              d[1].n_keys == 1);
    ck_assert(take(site_key_line("fra", 1, 1, 1)) && site_keys_of_roster(d, &roster) == 2 &&
              d[1].number == 2);
    ck_assert(take(site_key_line("fra", 2, 0, 5)) && site_keys_of_roster(d, &roster) == 2 &&
              d[1].n_keys == 0);
}
END_TEST

/* Host and relay compute the same; who has another key, or asks for another cluster, does not. */
START_TEST(a_host_proves_that_it_has_a_key)
{
    uint8_t host[2][KEY_SIZE], site_secret[2][KEY_SIZE], relay[KEY_SIZE], relay_public[KEY_SIZE];
    uint8_t proof[HOSTS_PROOF_SIZE], expected[HOSTS_PROOF_SIZE], none[HOSTS_PROOF_SIZE] = {0},
                                                                 small[KEY_SIZE] = {0};
    struct cluster_id other;
    fresh();
    other = cluster.id;
    other.b[0] ^= 1;
    for (uint32_t i = 0; i < 2; i++)
        site_key_derive(host[i], site_secret[i], &base.keys[OPS], "fra", i + 1);
    site_key_derive(relay, relay_public, &base.keys[DB1], "fra", 1);
    site_key_proof(proof, &cluster.id, host[0], relay_public);
    site_key_proof(expected, &cluster.id, relay, site_secret[0]);
    ck_assert_mem_eq(proof, expected, sizeof proof);
    ck_assert_mem_ne(proof, none, sizeof proof);
    site_key_proof(proof, &cluster.id, host[1], relay_public);
    ck_assert_mem_ne(proof, expected, sizeof proof);
    site_key_proof(proof, &other, host[0], relay_public);
    ck_assert_mem_ne(proof, expected, sizeof proof);
    site_key_proof(proof, &cluster.id, host[0], small);
    ck_assert_mem_eq(proof, none, sizeof proof);
}
END_TEST

/* The same admin shows the same key again; each site, number and admin has another. */
START_TEST(keys_are_derived)
{
    uint8_t secret[2][KEY_SIZE], public[4][KEY_SIZE], again[KEY_SIZE];
    fresh();
    site_key_derive(secret[0], public[0], &base.keys[OPS], "fra", 1);
    site_key_derive(secret[1], again, &base.keys[OPS], "fra", 1);
    ck_assert(memcmp(secret[0], secret[1], KEY_SIZE) == 0 && memcmp(public[0], again, KEY_SIZE) == 0);
    site_key_derive(secret[1], public[1], &base.keys[OPS], "fra", 2);
    site_key_derive(secret[1], public[2], &base.keys[OPS], "ams", 1);
    site_key_derive(secret[1], public[3], &base.keys[DB1], "fra", 1);
    for (int i = 0; i < 4; i++)
        for (int k = 0; k < i; k++)
            ck_assert_msg(memcmp(public[i], public[k], KEY_SIZE) != 0, "%d and %d", i, k);
}
END_TEST

START_TEST(a_site_key_takes_an_admin)
{
    char line[ROSTER_LINE_SIZE];
    struct site_key_line d;
    fresh();
    d = site_key("fra", 1, 1);
    site_key_sign(line, &cluster, &d, 1, &base.keys[DB1]);
    ck_assert(!take(line) && strstr(problem.fact, "is invalid"));
    d.who = DB1 + 1;
    site_key_sign(line, &cluster, &d, 1, &base.keys[DB1]);
    ck_assert(!take(line) && strstr(problem.fact, "an operator without permission"));
    ck_assert(!take(site_key_line("fra", 1, 1, 9000000)) && strstr(problem.fact, "too far ahead"));
    roster_sign_words(line, &cluster, "door 4 1 Fra!", 1, &base.keys[OPS]);
    ck_assert(!take(line) && strstr(problem.fact, "malformed"));
    ck_assert_int_eq(roster.n, 0);
}
END_TEST

/* The admin leaves: what the root key has signed anew is taken by members that come later. */
START_TEST(a_site_key_outlives_its_author)
{
    char revoked[ROSTER_LINE_SIZE], lines[4 * ROSTER_LINE_SIZE];
    struct site_key_line d[HOST_SITES_MAX];
    fresh();
    ck_assert(take(site_key_line("fra", 1, 1, 1)));
    roster_sign_revocation(revoked, &cluster, OPS + 1, 1, &base.root);
    char *endorsed = parameters_endorse(&roster, &cluster, &base.root);
    snprintf(lines, sizeof lines, "%s%s", revoked, endorsed);
    free(endorsed);
    ck_assert_msg(take(lines), "%s", problem.fact);
    ck_assert(site_keys_of_roster(d, &roster) == 1 && d[0].who == MEMBER_NONE && d[0].n_keys == 1);
    told_again();
    ck_assert(!take(site_key_line("fra", 2, 2, 9)));
}
END_TEST

START_TEST(the_order_makes_no_difference)
{
    uint64_t digest[2];
    fresh();
    const char *a = site_key_line("fra", 1, 1, 1), *b = site_key_line("fra", 2, 2, 1),
               *c = site_key_line("ams", 1, 1, 2);
    for (int i = 0; i < 2; i++) {
        forget();
        ck_assert(take(i ? a : c) && take(b) && take(i ? c : a));
        digest[i] = roster.digest;
    }
    ck_assert(digest[0] == digest[1]);
}
END_TEST

START_TEST(sites_are_limited)
{
    char site[NAME_SIZE];
    fresh();
    for (int i = 0; i < HOST_SITES_MAX; i++) {
        snprintf(site, sizeof site, "s%d", i);
        ck_assert(take(site_key_line(site, 1, 1, (uint64_t)i + 1)));
    }
    ck_assert(!take(site_key_line("more", 1, 1, 20)) && strstr(problem.fact, "too many site keys"));
    ck_assert(take(site_key_line("s0", 2, 2, 21)));
}
END_TEST

/* So that a member of an earlier version is told of none (station_roster.c). */
START_TEST(members_must_read_them)
{
    char relay[ROSTER_LINE_SIZE], both[3 * ROSTER_LINE_SIZE], revoked[ROSTER_LINE_SIZE];
    fresh();
    relay_sign(relay, &cluster, &roster, WIT1 + 1, &here, relay_key, &base.keys[WIT1]);
    roster_sign_revocation(revoked, &cluster, DB1 + 1, 1, &base.root);
    snprintf(both, sizeof both, "%s\n%s", site_key_line("fra", 1, 1, 1), revoked);
    ck_assert_int_eq(roster_reads_of(&cluster, relay), ROSTER_READS_HOSTS);
    ck_assert_int_eq(roster_reads_of(&cluster, both), ROSTER_READS_HOSTS);
    ck_assert_int_eq(roster_reads_of(&cluster, revoked), 0);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("doors");
    TCase *tcase = suite_case(suite, "relays");
    tcase_add_test(tcase, a_relay_comes_moves_and_goes);
    tcase_add_loop_test(tcase, a_relay_is_refused, 0, ROWS(refused_relays));
    tcase_add_test(tcase, a_relay_outlives_its_members_key);
    tcase_add_test(tcase, a_revoked_member_has_no_relay);
    tcase_add_test(tcase, a_database_without_a_host_name_has_no_relay);
    tcase = suite_case(suite, "doors");
    tcase_add_test(tcase, a_site_key_changes_its_key);
    tcase_add_test(tcase, keys_are_derived);
    tcase_add_test(tcase, a_host_proves_that_it_has_a_key);
    tcase_add_test(tcase, a_site_key_takes_an_admin);
    tcase_add_test(tcase, a_site_key_outlives_its_author);
    tcase_add_test(tcase, the_order_makes_no_difference);
    tcase_add_test(tcase, sites_are_limited);
    tcase_add_test(tcase, members_must_read_them);
    return suite_run(suite);
}
