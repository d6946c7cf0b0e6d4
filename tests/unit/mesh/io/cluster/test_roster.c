#define _GNU_SOURCE
/* The roster: what is taken in, what is refused, and that what stood before stays. */
#include "mesh/io/cluster/roster.h"
#include "tests/unit/support/roster_base.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#include <stdlib.h>

/* ---- refused ------------------------------------------------------------------------------------------------------------ */

static void wrong_key(void)
{
    struct key other;
    keys_generate(&other, NULL);
    sign(6, "wit3", 2, &other);
}
static void member_key(void)
{
    sign(6, "wit3", 2, &base.keys[OPS]);
}
static void other_version(void)
{
    sign(6, "wit3", 2, &base.root), line[0] = '3';
}
static void other_address(void)
{
    sign(6, "wit3", 2, &base.root), *strstr(line, "10.0.0.9") = '2';
}
static void other_cluster(void)
{
    struct cluster_member m = newcomer(6, "wit3");
    struct cluster c = base.cluster;
    c.id.b[0] ^= 1;
    roster_sign_member(line, &c, &m, 2, &base.root);
}
static void number_taken(void)
{
    sign(1, "wit3", 2, &base.root);
}
static void name_taken(void)
{
    sign(6, "db1", 2, &base.root);
}
static void version_zero(void)
{
    sign(6, "wit3", 0, &base.root);
}
static void of_nobody(void)
{
    roster_sign_revocation(line, &base.cluster, 77, 2, &base.root);
}
static void unknown_role(void)
{
    static char words[ROSTER_LINE_SIZE];
    sign(6, "wit3", 2, &base.root);
    struct cluster_member m = newcomer(6, "wit3");
    m.member.role = (enum role)9; /* printed as "?" */
    roster_sign_member(words, &base.cluster, &m, 2, &base.root);
    strcpy(line, words);
}
static void uncertified(void)
{
    struct cluster_member m = newcomer(6, "wit3");
    m.signature[3] ^= 1;
    roster_sign_member(line, &base.cluster, &m, 2, &base.root);
}
static void nonsense(void)
{
    strcpy(line, "2 nonsense");
}
static void too_long(void)
{
    memset(line, '1', sizeof line - 1);
    line[sizeof line - 1] = '\0';
}

static void retired_by_root(void)
{
    roster_sign_retirement(line, &base.cluster, 5, 7, 1, &base.root);
}
static void retired_unrotated(void)
{
    roster_sign_retirement(line, &base.cluster, 1, 7, 2, &base.keys[DB1]);
}
static void retired_nobody(void)
{
    roster_sign_retirement(line, &base.cluster, 77, 7, 2, &base.root);
}
static void renewed(const char *site, uint16_t port)
{
    struct cluster_member m = base.cluster.members[DB1];
    struct key key;
    keys_generate(&key, NULL);
    m.member.former[0].round = KEY_OPEN;
    m.member.n_former = 1;
    memcpy(m.member.former[0].key, m.member.key, KEY_SIZE);
    memcpy(m.member.key, key.public, KEY_SIZE);
    strcpy(m.member.site, site);
    m.mesh[0].port = port;
    cluster_certify(&base.cluster, &m, &base.root);
    roster_sign_member(line, &base.cluster, &m, 2, &base.root);
}
static void renewed_elsewhere(void)
{
    renewed("oslo", 7400);
}
static void renewed_open_twice(void)
{
    renewed("fra", 7400);
    struct cluster_member m = base.cluster.members[DB1];
    struct key key;
    keys_generate(&key, NULL);
    memcpy(m.member.key, key.public, KEY_SIZE);
    m.member.n_former = 2;
    m.member.former[0].round = m.member.former[1].round = KEY_OPEN;
    cluster_certify(&base.cluster, &m, &base.root);
    roster_sign_member(line, &base.cluster, &m, 2, &base.root);
}
static void root_by_member(void)
{
    roster_sign_root(line, &base.cluster, base.keys[OPS].public, 2, &base.keys[OPS]);
}
static void root_again(void)
{
    roster_sign_root(line, &base.cluster, base.root.public, 2, &base.root);
}

static const struct refused_row {
    const char *name;
    void (*make)(void);
    const char *says;
} refused_rows[] = {
    {"another's key", wrong_key, "signature is invalid"},
    {"an operator's key", member_key, "signature is invalid"},
    {"another version than was signed", other_version, "signature is invalid"},
    {"another address than was signed", other_address, "signature is invalid"},
    {"of another cluster", other_cluster, "signature is invalid"},
    {"version 0", version_zero, "malformed line"},
    {"a number that is taken", number_taken, "the member ID is already in use"},
    {"a name that is taken", name_taken, "duplicate member"},
    {"a revocation of nobody", of_nobody, "refers to an unknown member"},
    {"an unknown role", unknown_role, "malformed member"},
    {"signed, and its certificate does not hold", uncertified, "certificate is invalid"},
    {"a retirement by the root", retired_by_root, "member's signature is invalid"},
    {"a retirement without a rotation", retired_unrotated, "has not been replaced"},
    {"a retirement of nobody", retired_nobody, "refers to an unknown member"},
    {"a renewal with another site", renewed_elsewhere, "the member ID is already in use"},
    {"two keys that are not retired", renewed_open_twice, "malformed address"},
    {"a root key of an operator's making", root_by_member, "signature is invalid"},
    {"the root key that it is already", root_again, "has been used before"},
    {"nonsense", nonsense, "malformed line"},
    {"a line without end", too_long, "malformed line"},
};

START_TEST(refused)
{
    const struct refused_row *row = &refused_rows[_i];
    int news;
    fresh();
    sign(5, "wit2", 1, &base.root);
    ck_assert(merge_line(line, &news) && news == 1);
    uint64_t digest = roster.digest;
    row->make();
    EXPECT(!merge_line(line, &news), row);
    ck_assert_msg(strstr(problem.fact, row->says) != NULL, "row \"%s\": it says \"%s\"", row->name,
                  problem.fact);
    EXPECT(roster.digest == digest && roster.n == 1 && roster.version == 1, row);
    EXPECT_INT(cluster.n, BASE_MEMBERS + 1, row);
}
END_TEST

/* ---- taken in ------------------------------------------------------------------------------------------------------------ */

START_TEST(a_member_is_added_once)
{
    int news;
    fresh();
    sign(5, "wit2", 1, &base.root);
    ck_assert(merge_line(line, &news) && news == 1);
    const struct cluster_member *m = cluster_find(&cluster, "wit2");
    ck_assert(m && m->member.id == 5 && m->member.role == ROLE_WITNESS && m->n_mesh == 1 &&
              !m->member.revoked);
    ck_assert(merge_line(line, &news) && news == 0);
    ck_assert_int_eq(cluster.n, BASE_MEMBERS + 1);
}
END_TEST

/* Lines that the released version refuses are not given out before every member reads them. */
static const struct plain_row {
    const char *name;
    int member; /* of the base; -1: a newcomer */
    const char *pg, *app;
    uint16_t port;
    bool plain;
} plain_rows[] = {
    {"a newcomer", -1, "10.1.0.9:5432", NULL, 7400, true},
    {"a newcomer with two networks", -1, "10.1.0.9:5432,10.2.0.9:5432", NULL, 7400, false},
    {"a newcomer with one for applications", -1, "10.1.0.9:5432", "10.3.0.9:5432", 7400, false},
    {"a known one's renewal", DB2, NULL, NULL, 7401, true},
    {"a known one that moves", DB2, NULL, NULL, 7777, false},
    {"a known one with another network", DB2, "db.example:5432,10.2.0.2:5432", NULL, 7401, false},
};

START_TEST(what_the_released_version_reads)
{
    const struct plain_row *row = &plain_rows[_i];
    char lines[2 * ROSTER_LINE_SIZE];
    fresh();
    struct cluster_member m = row->member < 0 ? newcomer(6, "db3") : base.cluster.members[row->member];
    if (row->pg)
        m.n_pg = (uint8_t)address_parse_list(m.pg, PG_ADDRESSES_MAX, row->pg, strlen(row->pg), false);
    if (row->app)
        m.has_app = address_parse(&m.app, row->app, strlen(row->app), false);
    m.mesh[0].port = row->port;
    roster_sign_member(line, &base.cluster, &m, 2, &base.root);
    EXPECT((roster_reads_of(&cluster, line) == 0) == row->plain, row);
    char first[ROSTER_LINE_SIZE];
    roster_sign_two_persons(first, &base.cluster, TWO_PERSONS_ON, 1, &base.root);
    snprintf(lines, sizeof lines, "%s\n%s", first, line);
    EXPECT((roster_reads_of(&cluster, lines) == 0) == row->plain && (roster_reads_of(&cluster, first) == 0), row);
}
END_TEST

START_TEST(addresses_change)
{
    int news;
    fresh();
    struct cluster_member m = base.cluster.members[DB1];
    m.mesh[0].port = 7777;
    m.pg[1] = (struct address){.host = "10.2.0.1", .port = 5432};
    m.n_pg = 2;
    m.app = (struct address){.host = "10.3.0.1", .port = 5432};
    m.has_app = true;
    roster_sign_member(line, &base.cluster, &m, 1, &base.root);
    ck_assert_msg(merge_line(line, &news) && news == 1, "%s", problem.fact);
    const struct cluster_member *now = &cluster.members[DB1];
    ck_assert(now->mesh[0].port == 7777 && now->n_pg == 2 && address_equal(&now->app, &m.app));
    ck_assert_int_eq(cluster.n, BASE_MEMBERS);
}
END_TEST

START_TEST(a_revocation_is_final)
{
    int news;
    char added[ROSTER_LINE_SIZE];
    fresh();
    sign(5, "wit2", 1, &base.root);
    strcpy(added, line);
    ck_assert(merge_line(added, &news));
    roster_sign_revocation(line, &base.cluster, 5, 2, &base.root);
    ck_assert(merge_line(line, &news) && news == 1 && cluster_find(&cluster, "wit2")->member.revoked);
    ck_assert(merge_line(added, &news) && news == 0 && cluster_find(&cluster, "wit2")->member.revoked);
    sign(5, "wit2", 3, &base.root);
    ck_assert(!merge_line(line, &news) && cluster_find(&cluster, "wit2")->member.revoked);
}
END_TEST

START_TEST(one_of_the_first_file_is_revoked)
{
    int news;
    fresh();
    roster_sign_revocation(line, &base.cluster, 3, 1, &base.root);
    ck_assert(merge_line(line, &news) && news == 1 && cluster_find(&cluster, "wit1")->member.revoked);
}
END_TEST

/* Two members that heard of two lines in another order have the same roster. */
START_TEST(the_order_makes_no_difference)
{
    int news;
    char first[ROSTER_LINE_SIZE];
    fresh();
    sign(5, "wit2", 1, &base.root);
    strcpy(first, line);
    sign(6, "wit3", 2, &base.root);
    ck_assert(merge_line(first, &news) && merge_line(line, &news));
    uint64_t digest = roster.digest;
    cluster = base.cluster;
    memset(&roster, 0, sizeof roster);
    ck_assert(merge_line(line, &news) && merge_line(first, &news));
    ck_assert(digest != 0 && roster.digest == digest && roster.version == 2);
}
END_TEST

START_TEST(a_bad_line_does_not_keep_the_others_out)
{
    int news;
    fresh();
    sign(5, "wit2", 1, &base.root);
    snprintf(text_now, sizeof text_now, "pgmesh-roster 1\n1 2 3\n%s\n", line);
    ck_assert(!merge(text_now, &news) && news == 1 && cluster_find(&cluster, "wit2") != NULL);
}
END_TEST

static void when(enum two_persons two, uint64_t version, const struct key *key)
{
    roster_sign_two_persons(line, &base.cluster, two, version, key);
}

/* The newest word counts, whatever the order in which it is heard; what the root has not signed counts for nothing. */
START_TEST(two_persons_by_the_newest_line)
{
    int news;
    char older[ROSTER_LINE_SIZE], newer[ROSTER_LINE_SIZE];
    fresh();
    ck_assert_int_eq(cluster.two_persons, TWO_PERSONS_AUTO);
    when(TWO_PERSONS_ON, 3, &base.root);
    strcpy(older, line);
    when(TWO_PERSONS_OFF, 4, &base.root);
    strcpy(newer, line);
    ck_assert(merge_line(older, &news) && news == 1 && cluster.two_persons == TWO_PERSONS_ON);
    ck_assert(merge_line(newer, &news) && news == 1 && cluster.two_persons == TWO_PERSONS_OFF);
    uint64_t digest = roster.digest;
    ck_assert(merge_line(older, &news) && news == 0 && cluster.two_persons == TWO_PERSONS_OFF);
    when(TWO_PERSONS_ON, 5, &base.keys[OPS]);
    ck_assert(!merge_line(line, &news) && cluster.two_persons == TWO_PERSONS_OFF);
    when(TWO_PERSONS_AUTO, 5, &base.root);
    memcpy(strstr(line, "auto"), "on  ", 4);
    ck_assert(!merge_line(line, &news) && cluster.two_persons == TWO_PERSONS_OFF);
    ck_assert(roster.digest == digest && roster.n == 1);
    cluster = base.cluster;
    memset(&roster, 0, sizeof roster);
    ck_assert(merge_line(newer, &news) && merge_line(older, &news));
    ck_assert(cluster.two_persons == TWO_PERSONS_OFF && roster.n == 1 && roster.digest == digest);
}
END_TEST

START_TEST(it_survives_a_restart)
{
    int news;
    static struct roster again;
    fresh();
    scratch_open();
    const char *folder = scratch_path(".");
    ck_assert(roster_load(&again, &cluster, folder, &problem) && again.n == 0);
    sign(5, "wit2", 1, &base.root);
    ck_assert(merge_line(line, &news) && roster_save(&roster, folder, &problem));
    cluster = base.cluster;
    ck_assert(roster_load(&again, &cluster, folder, &problem));
    ck_assert(again.digest == roster.digest && cluster_find(&cluster, "wit2") != NULL);
    scratch_close();
}
END_TEST

START_TEST(truncated_at_every_byte)
{
    int news;
    fresh();
    sign(5, "wit2", 1, &base.root);
    int n = snprintf(text_now, sizeof text_now, "pgmesh-roster 1\n%s\n", line);
    for (int i = 0; i < n; i++) {
        cluster = base.cluster;
        memset(&roster, 0, sizeof roster);
        roster_merge(&roster, &cluster, text_now, (size_t)i, "roster", &news, &problem);
        ck_assert_int_eq(news, 0);
    }
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("roster");
    TCase *tcase = suite_case(suite, "refused");
    tcase_add_loop_test(tcase, refused, 0, ROWS(refused_rows));
    tcase = suite_case(suite, "taken");
    tcase_add_test(tcase, addresses_change);
    tcase_add_loop_test(tcase, what_the_released_version_reads, 0, ROWS(plain_rows));
    tcase_add_test(tcase, a_member_is_added_once);
    tcase_add_test(tcase, a_revocation_is_final);
    tcase_add_test(tcase, one_of_the_first_file_is_revoked);
    tcase_add_test(tcase, the_order_makes_no_difference);
    tcase_add_test(tcase, a_bad_line_does_not_keep_the_others_out);
    tcase_add_test(tcase, two_persons_by_the_newest_line);
    tcase_add_test(tcase, it_survives_a_restart);
    tcase_add_test(tcase, truncated_at_every_byte);
    return suite_run(suite);
}
