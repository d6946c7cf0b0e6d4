/* A member line with a known name replaces the earlier member, in whichever order the lines arrive. */
#include "mesh/io/cluster/roster.h"
#include "tests/unit/support/cluster_base.h"
#include "tests/unit/support/suite.h"

#include <stdio.h>

static struct cluster_base base;
static struct cluster cluster;
static struct roster roster;
static char line[ROSTER_LINE_SIZE];

static void set_up(void)
{
    cluster_base_make(&base);
    cluster = base.cluster;
    roster_clear(&roster);
}

static void sign_namesake(int of, member_id id, bool new_key)
{
    struct cluster_member m = base.cluster.members[of];
    struct key key;
    keys_generate(&key, NULL);
    m.member.id = id;
    if (new_key)
        memcpy(m.member.key, key.public, KEY_SIZE);
    cluster_certify(&base.cluster, &m, &base.root);
    roster_sign_member(line, &base.cluster, &m, id, &base.root);
}

static bool merge(void)
{
    static char text[ROSTER_MAX];
    struct problem problem = {0};
    int news = 0;
    snprintf(text, sizeof text, ROSTER_HEADING "\n%s\n", line);
    return roster_merge(&roster, &cluster, text, strlen(text), "roster", &news, &problem);
}

START_TEST(only_the_newest_is_a_member)
{
    set_up();
    sign_namesake(DB2, _i == 0 ? 5 : 6, true);
    ck_assert_uint_eq(roster_reads_of(&cluster, line), ROSTER_READS_REPLACEMENT);
    ck_assert(merge());
    sign_namesake(DB2, _i == 0 ? 6 : 5, true);
    ck_assert(merge());
    ck_assert_uint_eq(cluster_find(&cluster, "db2")->member.id, 6);
    for (int i = 0; i < cluster.n; i++) {
        const struct member *m = &cluster.members[i].member;
        ck_assert(m->revoked == (m->id == 2 || m->id == 5));
    }
}
END_TEST

START_TEST(an_old_line_does_not_bring_the_old_member_back)
{
    set_up();
    sign_namesake(DB2, 5, true);
    ck_assert(merge());
    sign_namesake(DB2, 2, false);
    ck_assert(merge());
    ck_assert(cluster_member(&cluster, 2)->member.revoked && !cluster_member(&cluster, 5)->member.revoked);
}
END_TEST

START_TEST(the_old_key_is_refused)
{
    set_up();
    sign_namesake(DB2, 5, false);
    ck_assert(!merge());
    ck_assert(!cluster_find(&cluster, "db2")->member.revoked);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("roster_replace");
    TCase *replace = suite_case(suite, "replace");
    tcase_add_loop_test(replace, only_the_newest_is_a_member, 0, 2);
    tcase_add_test(replace, an_old_line_does_not_bring_the_old_member_back);
    tcase_add_test(replace, the_old_key_is_refused);
    return suite_run(suite);
}
