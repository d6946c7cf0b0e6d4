/* A member that was cut off, and has changed the operators meanwhile, takes an admin's line only from a quorum. */
#include "mesh/io/cluster/roster_agreed.h"

#include "mesh/io/cluster/roster_change.h"
#include "mesh/io/cluster/roster_parameters.h"
#include "mesh/io/cluster/roster_site_keys.h"
#include "tests/unit/support/cluster_base.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

enum { ADMIN = OPS + 1, NON_VOTER = 9 };
enum conflict { REVOKED, NEEDS_TWO, SITE_KEY, CONFLICTS };

static struct cluster_base base;
static struct cluster cluster;
static struct roster roster;
static struct roster_agreed agreed;
static struct voters voters;
static char line[ROSTER_LINE_SIZE];

static void receive_line(member_id from, const char *one)
{
    char text[2 * ROSTER_LINE_SIZE];
    int news;
    size_t len = (size_t)snprintf(text, sizeof text, ROSTER_HEADING "\n%s\n", one);

    roster_agreed_note(&agreed, &roster, &voters, from, text, len);
    char *lines = roster_agreed_collect(&agreed, &voters);
    const struct roster_change change = {text, len, "test", scratch, false, lines};
    roster_change_apply(&roster, &cluster, &change, &news, &(struct problem){0});
    free(lines);
}

/* Gives the member the root key's line, and leaves the admin's in `line`. */
static void begin_conflict(enum conflict conflict)
{
    const struct site_key_line site_key = {.who = ADMIN, .number = 1, .site = "fra"};
    scratch_open();
    cluster_base_make(&base);
    cluster = base.cluster;
    voters = cluster.first.voters;
    roster_clear(&roster);
    roster_agreed_clear(&agreed);

    if (conflict == NEEDS_TWO)
        roster_sign_two_persons(line, &cluster, TWO_PERSONS_ON, 1, &base.root);
    else
        roster_sign_revocation(line, &cluster, ADMIN, 1, &base.root);
    receive_line(MEMBER_NONE, line);

    if (conflict == SITE_KEY)
        site_key_sign(line, &cluster, &site_key, 5, &base.keys[OPS]);
    else
        parameter_sign(line, &cluster, ADMIN, "archive_command", "true", false, 5, &base.keys[OPS]);
}

static bool has_line(void)
{
    return roster_has_line(&roster, line, strlen(line));
}

START_TEST(a_quorum_overrules_the_member)
{
    begin_conflict((enum conflict)_i);
    receive_line(DB1 + 1, line);
    ck_assert(!has_line());
    receive_line(WIT1 + 1, line);
    ck_assert(has_line());

    uint64_t digest = roster.digest;
    cluster = base.cluster;
    ck_assert(roster_load(&roster, &cluster, scratch, &(struct problem){0}) && roster.digest == digest);
}
END_TEST

START_TEST(a_minority_cannot_use_a_revoked_key)
{
    char other[ROSTER_LINE_SIZE];
    begin_conflict(REVOKED);
    parameter_sign(other, &cluster, ADMIN, "archive_command", "false", false, 5, &base.keys[OPS]);

    receive_line(DB1 + 1, line);
    receive_line(DB1 + 1, line);
    receive_line(NON_VOTER, line);
    receive_line(WIT1 + 1, other);
    ck_assert_int_eq(roster.n, 1);

    /* The sender gives up its vote, and then another voter sends the same line. */
    voters.v[0].id = NON_VOTER;
    receive_line(WIT1 + 1, line);
    ck_assert_int_eq(roster.n, 1);
}
END_TEST

START_TEST(a_quorum_cannot_forge_a_line)
{
    begin_conflict(REVOKED);
    parameter_sign(line, &cluster, ADMIN, "archive_command", "true", false, 5, &base.keys[DB1]);
    receive_line(DB1 + 1, line);
    receive_line(WIT1 + 1, line);
    ck_assert(!has_line());
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("agreed lines");
    TCase *tcase = suite_case(suite, "cut off");
    tcase_add_checked_fixture(tcase, NULL, scratch_close);
    tcase_add_loop_test(tcase, a_quorum_overrules_the_member, 0, CONFLICTS);
    tcase_add_test(tcase, a_minority_cannot_use_a_revoked_key);
    tcase_add_test(tcase, a_quorum_cannot_forge_a_line);
    return suite_run(suite);
}
