/* A revoked member's address is locked out only as far as no present member needs it. */
// LINK: node/pg/state/pg_revoked.c
#include "node/pg/state/pg_revoked.h"

#include <stdio.h>
#include <string.h>

#include "mesh/io/cluster/cluster.h"
#include "tests/unit/support/suite.h"

static struct cluster cluster;
static char rules[PG_REVOKED_TEXT_SIZE], condition[PG_REVOKED_TEXT_SIZE];

static void add_member(member_id id, enum role role, const char *ip)
{
    struct cluster_member *m = &cluster.members[cluster.n++];
    *m = (struct cluster_member){.member = {.id = id, .role = role}, .n_mesh = 1};
    snprintf(m->mesh[0].host, sizeof m->mesh[0].host, "%s", ip);
}

static bool update_texts(void)
{
    bool has_changed = pg_revoked_update(&cluster, NULL);
    rules[0] = '\0';
    pg_revoked_put_rules(&(struct text){rules, sizeof rules, 0});
    pg_revoked_put_condition(&(struct text){condition, sizeof condition, 0});
    return has_changed;
}

START_TEST(address_follows_the_roster)
{
    add_member(1, ROLE_DATABASE, "fd00::1");
    ck_assert(!update_texts());
    ck_assert_str_eq(condition, "false");

    cluster.members[0].member.revoked = true;
    ck_assert(update_texts());
    ck_assert(!update_texts());
    ck_assert_str_eq(rules, "host all pgmesh_observer fd00::1/128 reject\n");

    add_member(2, ROLE_OBSERVER, "fd00:0::1");
    ck_assert(update_texts());
    ck_assert_str_eq(rules, "");
    ck_assert(strstr(condition, "pgmesh_replication") != NULL &&
              strstr(condition, "pgmesh_observer") == NULL);

    add_member(3, ROLE_DATABASE, "fd00::1");
    add_member(4, ROLE_OBSERVER, "10.0.0.4");
    update_texts();
    ck_assert_str_eq(condition, "false");

    /* A server that was away learns of a revocation only from the compacted roster. */
    cluster.n--;
    ck_assert(update_texts());
    ck_assert_str_eq(rules, "host all pgmesh_observer 10.0.0.4/32 reject\n");
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_revoked");
    tcase_add_test(suite_case(suite, "addresses"), address_follows_the_roster);
    return suite_run(suite);
}
