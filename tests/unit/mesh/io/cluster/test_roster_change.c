/* A full roster still takes every revocation, and a refused change alters neither memory nor disk. */
#define _GNU_SOURCE
#include "mesh/io/cluster/roster_parameters.h"
#include "mesh/io/cluster/roster_change.h"
#include "mesh/io/cluster/roster_space.h"
#include "tests/unit/support/cluster_base.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

static struct cluster_base base;
static struct cluster cluster, cluster_before;
static struct roster roster;
static struct problem problem;
static char line[ROSTER_LINE_SIZE], text[ROSTER_MAX];
static struct key next_key;

static void set_up(void)
{
    scratch_open();
    cluster_base_make(&base);
    cluster = base.cluster;
    roster_clear(&roster);
}

static void assert_disk_matches(void)
{
    static struct roster stored;
    static struct cluster loaded;
    loaded = base.cluster;
    ck_assert_msg(roster_load(&stored, &loaded, scratch, &problem), "%s", problem.fact);
    ck_assert(stored.digest == roster.digest && loaded.n == cluster.n);
}

/* Applies the lines.  If none is stored, nothing may have changed. */
static bool apply(const char *lines, bool command)
{
    int news;
    uint64_t digest = roster.digest;
    memcpy(&cluster_before, &cluster, sizeof cluster);
    snprintf(text, sizeof text, ROSTER_HEADING "\n%s\n", lines);
    struct roster_change change = {text, strlen(text), "test", scratch, command, NULL};
    bool good = roster_change_apply(&roster, &cluster, &change, &news, &problem);
    ck_assert(good || !command || news == 0);
    if (news == 0) {
        ck_assert(roster.digest == digest);
        ck_assert_mem_eq(&cluster_before, &cluster, sizeof cluster);
    }
    return good;
}

static const char *sign_person(void)
{
    struct cluster_member m = {
        .member = {.id = cluster_next_id(&cluster), .role = ROLE_OPERATOR, .site = "fra"}};
    struct key key;
    keys_generate(&key, NULL);
    snprintf(m.member.name, sizeof m.member.name, "a-colleague-with-long-name-%d", m.member.id);
    memcpy(m.member.key, key.public, KEY_SIZE);
    m.from = 1000000000, m.until = 4000000000;
    cluster_certify(&cluster, &m, &base.root);
    roster_sign_member(line, &cluster, &m, roster.version + 1, &base.root);
    return line;
}

static const char *sign_revocation(member_id id)
{
    roster_sign_revocation(line, &cluster, id, roster.version + 1, &base.root);
    return line;
}

static void begin_rotation(void)
{
    struct cluster_member m = cluster.members[DB1];
    keys_generate(&next_key, NULL);
    memcpy(m.member.former[0].key, m.member.key, KEY_SIZE);
    m.member.former[0].round = KEY_OPEN;
    m.member.n_former = 1;
    memcpy(m.member.key, next_key.public, KEY_SIZE);
    cluster_certify(&cluster, &m, &base.root);
    roster_sign_member(line, &cluster, &m, roster.version + 1, &base.root);
    ck_assert_msg(apply(line, true), "%s", problem.fact);
}

/* All are of version 8, so that signing them again soon adds a digit to each. */
static void fill_parameters(void)
{
    char name[32];
    for (int i = 0; i <= ROSTER_PARAMETERS_MAX; i++) {
        snprintf(name, sizeof name, "app.p%d", i);
        parameter_sign(line, &cluster, OPS + 1, name, "1", false, 8, &base.keys[OPS]);
        if (!apply(line, true))
            break;
    }
    ck_assert(strstr(problem.fact, "too many cluster-wide parameters") && strstr(problem.hint, "node.conf"));
}

/* Run 0 fills the roster with commands.  Run 1 fills it without a reserve, as a released member does. */
START_TEST(everybody_can_be_revoked_in_a_full_roster)
{
    bool reserves = _i == 0;
    begin_rotation();
    fill_parameters();
    while (cluster.n < MEMBERS_MAX && apply(sign_person(), reserves)) {
    }
    if (reserves) {
        ck_assert_str_eq(problem.fact, "the roster is full");
        ck_assert(strstr(problem.hint, "damaged") == NULL);
    }
    ck_assert_uint_lt(roster_space_free(&roster, &cluster), 600);
    assert_disk_matches();

    roster_sign_retirement(line, &cluster, DB1 + 1, 999999999999999999,
                           roster_version(&roster, ROSTER_MEMBER, DB1 + 1), &next_key);
    ck_assert_msg(apply(line, true), "%s", problem.fact);
    for (int i = 0; i < cluster.n; i++) {
        char *lines, *endorsed = i < 3 ? parameters_endorse(&roster, &cluster, &base.root) : strdup("");
        ck_assert(asprintf(&lines, "%s%s", sign_revocation(cluster.members[i].member.id), endorsed) > 0);
        ck_assert_msg(apply(lines, true), "%s", problem.fact);
        ck_assert(cluster.members[i].member.revoked);
        free(lines);
        free(endorsed);
    }
    assert_disk_matches();
    ck_assert_int_eq(roster_text(&roster, text) <= ROSTER_FRAME_MAX, reserves);
}
END_TEST

START_TEST(a_command_is_taken_whole_or_not_at_all)
{
    char lines[2 * ROSTER_LINE_SIZE];
    snprintf(lines, sizeof lines, "%s\nnonsense", sign_revocation(OPS + 1));
    ck_assert(!apply(lines, true) && !cluster.members[OPS].member.revoked);
    assert_disk_matches();
    ck_assert(!apply(lines, false) && cluster.members[OPS].member.revoked);
    assert_disk_matches();
}
END_TEST

START_TEST(what_cannot_be_stored_is_refused)
{
    ck_assert(apply(sign_person(), true));
    ck_assert_int_eq(mkdir(scratch_path("roster.tmp"), 0700), 0);
    ck_assert(!apply(sign_revocation(OPS + 1), _i == 0) && !cluster.members[OPS].member.revoked);
    ck_assert(strstr(problem.fact, "could not save the change") != NULL);
    assert_disk_matches();
    ck_assert_int_eq(rmdir(scratch_path("roster.tmp")), 0);
    ck_assert(apply(line, _i == 0) && cluster.members[OPS].member.revoked);
}
END_TEST

START_TEST(more_root_keys_need_a_snapshot)
{
    struct key root = base.root;
    for (int i = 0; i <= ROSTER_ROOTS_RELEASED; i++) {
        keys_generate(&next_key, NULL);
        roster_sign_root(line, &cluster, next_key.public, roster.version + 1, &root);
        ck_assert_int_eq(apply(line, true), i < ROSTER_ROOTS_RELEASED);
        root = next_key;
    }
    ck_assert(strstr(problem.hint, "pgmesh root compact") != NULL);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("roster_change");
    TCase *tcase = suite_case(suite, "limits");
    tcase_add_checked_fixture(tcase, set_up, scratch_close);
    tcase_add_loop_test(tcase, everybody_can_be_revoked_in_a_full_roster, 0, 2);
    tcase_add_test(tcase, a_command_is_taken_whole_or_not_at_all);
    tcase_add_loop_test(tcase, what_cannot_be_stored_is_refused, 0, 2);
    tcase_add_test(tcase, more_root_keys_need_a_snapshot);
    return suite_run(suite);
}
