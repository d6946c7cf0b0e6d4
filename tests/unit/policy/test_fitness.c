/* What a server could do, under each option and with each finding. */
#include "policy/finding.h"
#include "policy/fitness.h"
#include "tests/unit/support/suite.h"

#include <stdio.h>

enum { DB1, DB2, DB3, W1, W2, MEMBERS };
enum { ALL = (1 << MEMBERS) - 1, SURVIVORS = ALL & ~(1 << DB1), END = 5000 };

static struct record record;
static struct fitness_facts facts;

/* The primary db1 is alone in its site.  All five members vote, and either standby acknowledges a commit. */
static void make_cluster(enum durability durability)
{
    static const char *const sites[] = {"a", "b", "b", "c", "b"};

    record =
        (struct record){.primary = DB1 + 1, .durability = durability, .voters.n = MEMBERS, .sync[0].k = 1};
    facts = (struct fitness_facts){
        .record = &record, .sync_standbys = 1, .max_loss_bytes = -1, .written = END, .n = MEMBERS};

    for (int i = 0; i < MEMBERS; i++) {
        bool is_standby = i == DB2 || i == DB3;
        member_id id = (member_id)(i + 1);

        facts.members[i] = (struct fitness_member){.id = id,
                                                   .site = sites[i],
                                                   .votes = true,
                                                   .confirms = is_standby,
                                                   .is_eligible = is_standby,
                                                   .sealed_dir = is_standby,
                                                   .lsn = END};
        record.voters.v[i].id = id;
        snprintf(record.voters.v[i].site, NAME_SIZE, "%s", sites[i]);
        if (is_standby)
            sync_set_add(&record.sync[0], id, 1);
    }
}

static struct fitness assess_successor(void)
{
    return fitness_assess(&facts, DB2, SURVIVORS);
}

START_TEST(a_finding_disqualifies_only_for_what_it_prevents)
{
    for (const struct finding_row *f = finding_rows; f->name != NULL; f++) {
        make_cluster(DURABILITY_STRICT);
        facts.members[DB2].findings = f->bit;
        struct fitness fit = assess_successor();

        bool can_store = f->bit != PREFLIGHT_STATE_UNWRITABLE;
        bool is_closed = f->bit == PREFLIGHT_UNREACHABLE || f->bit == PREFLIGHT_NO_VIRTUAL_ADDRESS;
        ck_assert_msg(fit.can_acknowledge == can_store && fit.can_take_over == can_store, "%s", f->name);
        ck_assert_msg(fit.can_commit && fit.is_reachable != is_closed, "%s", f->name);
    }
}
END_TEST

START_TEST(a_slow_disk_can_store_a_seal_and_a_stalled_one_cannot)
{
    make_cluster(DURABILITY_SYNC);
    facts.members[DB2].findings = PREFLIGHT_STATE_DISK;
    facts.members[DB2].disk_ms = 1500;
    ck_assert(assess_successor().can_acknowledge);

    facts.members[DB2].disk_ms = 5000;
    ck_assert(!assess_successor().can_acknowledge);
    ck_assert(!fitness_assess(&facts, DB3, SURVIVORS).has_standbys);
}
END_TEST

START_TEST(only_voters_that_can_store_a_vote_count)
{
    make_cluster(DURABILITY_SYNC);
    facts.members[W1].findings = PREFLIGHT_STATE_UNWRITABLE;
    ck_assert(assess_successor().can_take_over);

    facts.members[W2].findings = PREFLIGHT_STATE_UNWRITABLE;
    ck_assert(!assess_successor().has_quorum && !assess_successor().can_take_over);
}
END_TEST

START_TEST(a_barred_standby_helps_if_its_wal_can_be_copied)
{
    make_cluster(DURABILITY_SYNC);
    facts.members[DB3].is_eligible = false;
    ck_assert(assess_successor().can_take_over);

    facts.members[DB3].lsn++;
    ck_assert(assess_successor().can_take_over);

    facts.members[DB3].findings = PREFLIGHT_NO_SESSIONS;
    ck_assert(!assess_successor().has_seals);
}
END_TEST

START_TEST(only_async_mode_loses_what_a_successor_lacks)
{
    make_cluster(DURABILITY_SYNC);
    facts.written += 100;
    facts.max_loss_bytes = 99;
    ck_assert(assess_successor().can_take_over && assess_successor().loss_bytes == 0);

    record.durability = DURABILITY_ASYNC;
    ck_assert(!assess_successor().can_take_over && assess_successor().loss_bytes == 100);

    facts.max_loss_bytes = 100;
    ck_assert(assess_successor().can_take_over);

    facts.written = 0;
    ck_assert(!assess_successor().can_take_over && assess_successor().loss_bytes == -1);
}
END_TEST

START_TEST(under_strict_a_successor_needs_another_site)
{
    make_cluster(DURABILITY_SYNC);
    facts.needs_two_sites = true;
    ck_assert_uint_eq(fitness_assess(&facts, DB1, ALL).sites, 2);
    ck_assert(assess_successor().can_commit && assess_successor().sites == 1);

    record.durability = DURABILITY_STRICT;
    ck_assert(assess_successor().can_take_over && !assess_successor().can_commit);
}
END_TEST

START_TEST(a_log_stands_in_if_it_is_elsewhere_and_has_a_base)
{
    make_cluster(DURABILITY_STRICT);
    facts.needs_two_sites = facts.has_backup = facts.members[W2].keeps_log = true;
    ck_assert(!assess_successor().can_commit);

    facts.members[W1].is_spare = true;
    ck_assert(assess_successor().can_commit);
    ck_assert(!fitness_assess(&facts, DB1, 1 << DB1 | 1 << W1).can_commit);

    facts.members[W1].is_spare = false;
    facts.members[W1].keeps_log = true;
    ck_assert(assess_successor().can_commit);

    facts.members[DB2].findings = PREFLIGHT_WITNESS_UNREACHABLE;
    ck_assert(!assess_successor().can_commit);

    facts.members[DB2].findings = 0;
    facts.has_backup = false;
    ck_assert(assess_successor().can_commit);

    facts.members[DB3].confirms = false;
    ck_assert(!assess_successor().can_commit);
    ck_assert(fitness_assess(&facts, DB1, 1 << DB1 | 1 << W1).can_commit);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("fitness");
    TCase *t = suite_case(s, "answers");
    tcase_add_test(t, a_finding_disqualifies_only_for_what_it_prevents);
    tcase_add_test(t, a_slow_disk_can_store_a_seal_and_a_stalled_one_cannot);
    tcase_add_test(t, only_voters_that_can_store_a_vote_count);
    tcase_add_test(t, a_barred_standby_helps_if_its_wal_can_be_copied);
    tcase_add_test(t, only_async_mode_loses_what_a_successor_lacks);
    tcase_add_test(t, under_strict_a_successor_needs_another_site);
    tcase_add_test(t, a_log_stands_in_if_it_is_elsewhere_and_has_a_base);
    return suite_run(s);
}
