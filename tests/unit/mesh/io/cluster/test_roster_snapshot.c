/* A snapshot frees places in the roster, and nothing that it has removed ever comes back. */
#define _GNU_SOURCE
#include "mesh/io/cluster/roster_snapshot.h"
#include "mesh/io/cluster/roster_space.h"
#include "tests/unit/support/roster_world.h"
#include "tests/unit/support/suite.h"

static struct copy other;

START_TEST(old_lines_bring_nothing_back)
{
    member_id anna = add_entry("anna", ROLE_ADMIN);
    submit(sign_parameter(&here, ADMIN, "work_mem", "1MB"));
    submit(sign_site(&here, "fra", true));
    compact(&here);
    char *before = copy_text(&here);
    submit(sign_revocation(anna));
    submit(sign_revocation(ADMIN));
    member_id bert = add_entry("bert", ROLE_ADMIN);
    submit(sign_parameter(&here, bert, "work_mem", NULL));
    struct site_key_line closed = {.who = bert, .number = 1, .site = "fra"};
    site_key_sign(line, &here.cluster, &closed, site_keys_version(&here.roster), &keys[bert]);
    submit(line);
    compact(&here);
    ck_assert(compaction.operators == 2 && compaction.parameters == 1 && compaction.sites == 1);
    ck_assert_int_eq(here.roster.n, 2);

    uint64_t digest = here.roster.digest;
    ck_assert(take_text(&here, before, false));
    ck_assert(take_lines(&here, sign_parameter(&here, anna, "work_mem", "2MB"), false));
    ck_assert(here.roster.digest == digest && !is_valid(&here, anna) && !is_valid(&here, ADMIN));
    ck_assert(*find_parameter(&here, "work_mem") == '\0' && count_open_sites(&here) == 0);
    assert_reloads(&here);
    free(before);
}
END_TEST

START_TEST(a_name_is_freed_but_no_number_or_key)
{
    member_id anna = add_entry("anna", ROLE_OPERATOR);
    submit(sign_revocation(anna));
    compact(&here);
    struct cluster_member m = make_entry("anna", ROLE_OPERATOR);
    ck_assert_int_gt(m.member.id, anna);

    m.member.id = anna;
    submit(sign_entry(&m));
    ck_assert_ptr_null(cluster_find(&here.cluster, "anna"));
    m.member.id = anna + 1;
    memcpy(m.member.key, keys[anna].public, KEY_SIZE);
    ck_assert(!take_lines(&here, sign_entry(&m), true) && strstr(problem.fact, "used in this cluster"));
    ck_assert(is_valid(&here, add_entry("anna", ROLE_OPERATOR)));
}
END_TEST

/* The later snapshot was signed without knowing of the earlier one, or of a revocation. */
START_TEST(snapshots_of_two_sides_add_up)
{
    member_id anna = add_entry("anna", ROLE_OPERATOR), bert = add_entry("bert", ROLE_OPERATOR),
              carl = add_entry("carl", ROLE_OPERATOR);
    copy_open(&other, "other");
    ck_assert(gossip(&here, &other));
    submit(sign_revocation(anna));
    compact(&here);
    submit(sign_revocation(carl));
    ck_assert(take_lines(&other, sign_revocation(bert), true));
    compact(&other);

    ck_assert(_i ? gossip(&here, &other) && gossip(&other, &here)
                 : gossip(&other, &here) && gossip(&here, &other));
    ck_assert(here.roster.digest == other.roster.digest);
    for (member_id id = anna; id <= carl; id++)
        ck_assert(!is_valid(&here, id) && !is_valid(&other, id));
    assert_reloads(&other);
    compact(&here);
    ck_assert_int_eq(here.roster.n, 1);
}
END_TEST

/* Both lines have one version.  Their signatures differ with each run, and must not decide. */
START_TEST(a_snapshot_does_not_undo_a_revocation_that_it_missed)
{
    submit(sign_site(&here, "fra", true));
    submit(sign_site(&here, "ams", false));
    copy_open(&other, "other");
    ck_assert(gossip(&here, &other));
    ck_assert(take_lines(&other, sign_site(&other, "fra", false), true));
    compact(&here);
    ck_assert(gossip(&here, &other) && gossip(&other, &here));
    ck_assert(here.roster.digest == other.roster.digest && count_open_sites(&here) == 0);
}
END_TEST

START_TEST(the_settings_of_a_forgotten_admin_stay)
{
    submit(sign_parameter(&here, ADMIN, "work_mem", "1MB"));
    submit(sign_site(&here, "fra", true));
    parameter_sign(line, &here.cluster, ADMIN, "archive_command", "x", true, 9, &keys[ADMIN]);
    submit(line);
    compaction.replaced = ADMIN;
    compact(&here);
    compaction.replaced = MEMBER_NONE;
    ck_assert(!is_valid(&here, ADMIN) && compaction.waiting == 1 && count_open_sites(&here) == 1);
    ck_assert_str_eq(find_parameter(&here, "work_mem"), "1MB");
    assert_reloads(&here);
}
END_TEST

START_TEST(whoever_the_record_names_is_not_forgotten)
{
    submit(sign_revocation(DB2 + 1));
    submit(sign_revocation(WIT1 + 1));
    compact(&here);
    ck_assert_int_eq(here.cluster.n, BASE_MEMBERS);
    current.record.voters.n = 1;
    here.cluster.self = _i ? WIT1 + 1 : MEMBER_NONE;
    compact(&here);
    ck_assert_ptr_nonnull(cluster_member(&here.cluster, DB2 + 1));
    ck_assert_int_eq(cluster_member(&here.cluster, WIT1 + 1) != NULL, _i);
    ck_assert(!is_valid(&here, DB2 + 1) && !is_valid(&here, WIT1 + 1));
}
END_TEST

START_TEST(only_the_root_key_signs_a_snapshot)
{
    compaction = (struct compaction){.record = &current.record, .replaced = ADMIN};
    ck_assert(roster_compact(&compaction, &here.roster, &here.cluster, &keys[ADMIN]));
    compaction.replaced = MEMBER_NONE;
    ck_assert(!take_lines(&here, compaction.lines, false) && is_valid(&here, ADMIN));
    ck_assert_int_eq(roster_reads_of(&here.cluster, compaction.lines), ROSTER_READS_SNAPSHOT);
}
END_TEST

#define HASH "0000000000000000000000000000000000000000000000000000000000000000"
static const char *const malformed[] = {
    "snapshot ",
    "snapshot 0 0 0 0 0 0 00 0 1 -",
    "snapshot 0 0 0 0 0 0 " HASH " 0 1",
    "snapshot 0 0 0 0 0 0 " HASH " 2 1 -",
    "snapshot 0 0 0 0 0 0 " HASH " 0 1 5-4",
    "snapshot 0 0 0 0 0 0 " HASH " 0 1 7-7,4-4",
    "snapshot 0 0 0 0 0 0 " HASH " 0 1 4-65540",
    "snapshot 0 0 0 0 0 0 " HASH " 0 1,2,3,4,5,6,7,8,9,10 -",
    "snapshot -1 0 0 0 0 0 " HASH " 0 1 -",
};

START_TEST(a_malformed_snapshot_changes_nothing)
{
    roster_sign_words(line, &here.cluster, malformed[_i], 1, &root);
    ck_assert(!take_lines(&here, line, false) && here.roster.n == 0 && here.cluster.n == BASE_MEMBERS);
}
END_TEST

/* The released versions reserved nothing, so their last line may end at the last byte. */
START_TEST(a_roster_that_a_release_has_filled_is_compacted)
{
    char name[NAME_SIZE];
    for (int i = 0; i < 54; i++) {
        snprintf(name, sizeof name, "app.parameter_%d", i);
        ck_assert(take_lines(&here, sign_parameter(&here, ADMIN, name, i % 2 ? NULL : "1"), false));
    }
    while (here.cluster.n < MEMBERS_MAX) {
        snprintf(name, sizeof name, "a-colleague-with-long-name-%d", here.cluster.n);
        struct cluster_member m = make_entry(name, ROLE_OPERATOR);
        ck_assert(take_lines(&here, sign_entry(&m), false));
        if (here.cluster.n > 9)
            submit(sign_revocation(m.member.id));
    }
    struct cluster_member server = make_entry("wit2", ROLE_WITNESS);
    ck_assert(!take_lines(&here, sign_entry(&server), true) && strstr(problem.hint, "pgmesh root compact"));
    ck_assert(roster_space_free(&here.roster, &here.cluster) == 0);
    ck_assert(roster_space_can_shrink(&here.roster, &here.cluster));
    copy_open(&other, "other");
    ck_assert(gossip(&here, &other));

    compact(&here);
    add_entry("wit2", ROLE_WITNESS);
    ck_assert_uint_gt(roster_space_free(&here.roster, &here.cluster), 10000);
    ck_assert(gossip(&here, &other) && other.roster.digest == here.roster.digest);
    ck_assert_str_eq(find_parameter(&other, "app.parameter_52"), "1");
    assert_reloads(&other);
}
END_TEST

START_TEST(operators_do_not_take_the_places_of_servers)
{
    char name[NAME_SIZE];
    if (_i)
        compact(&here);
    bool added = true;
    for (int i = 0; added; i++) {
        snprintf(name, sizeof name, "p%d", i);
        struct cluster_member m = make_entry(name, ROLE_OPERATOR);
        added = take_lines(&here, sign_entry(&m), true);
    }
    ck_assert_int_eq(here.cluster.n, _i ? OPERATORS_MAX + 3 : MEMBERS_MAX);
    if (!_i)
        compact(&here);
    added = true;
    for (int i = 0; added; i++) {
        snprintf(name, sizeof name, "app.p%d", i);
        added = take_lines(&here, sign_parameter(&here, ADMIN, name, "1"), true);
    }
    add_entry("wit2", ROLE_WITNESS);
    for (int i = 0; i < here.cluster.n; i++)
        submit(sign_revocation(here.cluster.members[i].member.id));
    assert_reloads(&here);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("roster_snapshot");
    TCase *tcase = suite_case(suite, "snapshots");
    tcase_add_checked_fixture(tcase, world_open, scratch_close);
    tcase_add_test(tcase, old_lines_bring_nothing_back);
    tcase_add_test(tcase, a_name_is_freed_but_no_number_or_key);
    tcase_add_loop_test(tcase, snapshots_of_two_sides_add_up, 0, 2);
    tcase_add_loop_test(tcase, a_snapshot_does_not_undo_a_revocation_that_it_missed, 0, 8);
    tcase_add_test(tcase, the_settings_of_a_forgotten_admin_stay);
    tcase_add_loop_test(tcase, whoever_the_record_names_is_not_forgotten, 0, 2);
    tcase_add_test(tcase, only_the_root_key_signs_a_snapshot);
    tcase_add_loop_test(tcase, a_malformed_snapshot_changes_nothing, 0, sizeof malformed / sizeof *malformed);
    tcase_add_test(tcase, a_roster_that_a_release_has_filled_is_compacted);
    tcase_add_loop_test(tcase, operators_do_not_take_the_places_of_servers, 0, 2);
    return suite_run(suite);
}
