/* A snapshot of the roster in the core: forgotten members, operators in places of their own, and the attested record. */
// LINK: tests/unit/support/rig.c tests/unit/support/rig_word.c
#include "mesh/core/state/members.h"
#include "mesh/core/state/right.h"
#include "tests/unit/support/rig.h"
#include "tests/unit/support/suite.h"

static struct roster_news news;

static void list_members_except(const struct rig *r, uint32_t forgotten)
{
    news = (struct roster_news){.compacted = true, .n_operators = 1};
    news.operators[0] = r->setup.members[OP - 1];
    for (int id = DB1; id < OP; id++)
        if (!(forgotten >> id & 1))
            news.members[news.n++] = r->setup.members[id - 1];
}

START_TEST(a_newcomer_inherits_nothing_from_a_position)
{
    struct rig *r = rig_running(W1);
    uint64_t nonce = r->core->peers[W2 - 1].nonce;
    list_members_except(r, 1u << DB3);
    news.members[news.n++] = (struct member){.id = 40, .name = "db3", .role = ROLE_DATABASE, .site = "b"};
    rig_roster(r, &news);
    const struct core *c = r->core;
    const struct peer *newcomer = &c->peers[member_index(c, 40)];
    ck_assert(!newcomer->heard && newcomer->counter == 0 && !record_voter(decided(c), 40));
    ck_assert(c->members[c->self_index].id == W1 && c->peers[member_index(c, W2)].nonce == nonce);
    rig_beat(r, DB3);
    ck_assert_int_eq(c->rejected[REJECT_ORIGIN], 1);
}
END_TEST

/* Its record still names them, as primary too. */
START_TEST(a_member_that_is_behind_outlives_the_members_it_knew)
{
    struct rig *r = rig_running(_i ? DB3 : W1);
    list_members_except(r, 1u << DB1 | 1u << DB2 | 1u << W2);
    rig_roster(r, &news);
    rig_wait(r, 5000);
    ck_assert_int_eq(decided(r->core)->term, RIG_TERM);
    ck_assert(!lease_held(r->core));
}
END_TEST

START_TEST(a_forgotten_member_counts_itself_as_revoked)
{
    struct rig *r = rig_running(W1);
    list_members_except(r, 1u << W1);
    rig_roster(r, &news);
    ck_assert(member_of(r->core, W1)->revoked);
}
END_TEST

START_TEST(operators_have_places_of_their_own)
{
    struct rig *r = rig_running(DB1);
    struct command m = rig_command(r, COMMAND_PAUSE, MEMBER_NONE);
    rig_sign_command(r, &m);
    list_members_except(r, 0);
    rig_roster(r, &news);
    ck_assert(member_index(r->core, OP) < 0 && right_judge(r->core, &m) == RIGHT_GIVEN);
    news.operators[0].revoked = true;
    rig_roster(r, &news);
    ck_assert_int_eq(right_judge(r->core, &m), RIGHT_REVOKED);
    news.n_operators = 0;
    rig_roster(r, &news);
    ck_assert_int_eq(right_judge(r->core, &m), RIGHT_FORGED);
}
END_TEST

static void keep_two_voters(struct record *record)
{
    record->voters.n = 2;
}

static void keep_one_voter(struct record *record)
{
    record->voters.n = 1;
}

static const struct {
    uint64_t round;
    void (*edit)(struct record *);
    uint64_t reform_nonce;
    uint32_t accepted_by;
    bool believed;
} rows[] = {
    {20, keep_two_voters, 0, 0x00, true},  /* the attested record needs no signatures */
    {20, keep_one_voter, 0, 0x01, false},  /* another record under its ballot */
    {21, keep_two_voters, 0, 0x03, true},  /* a later one, accepted by its voters */
    {21, keep_one_voter, 0, 0x01, false},  /* a later one, accepted by too few of them */
    {19, keep_two_voters, 0, 0x03, false}, /* an earlier one */
    {20, keep_two_voters, 5, 0x03, false}, /* attested on the other side of a recovery */
};

static void attest(struct rig *r, uint64_t reform_nonce)
{
    const struct proposal *p = rig_change(r, 20, keep_two_voters);
    list_members_except(r, 0);
    news.attested = (struct attestation){
        .ballot = p->ballot, .reform_nonce = reform_nonce, .n_voters = 2, .voters = {DB1, DB2}};
    record_hash(news.attested.hash, &p->record);
    rig_roster(r, &news);
}

START_TEST(the_attested_record_leads_on)
{
    struct rig *r = rig_running(W1);
    attest(r, rows[_i].reform_nonce);
    const struct proposal *p = rig_change(r, rows[_i].round, rows[_i].edit);
    rig_say(r, decided, FRAME_DECIDED, DB1, rig_certificate(r, p, rows[_i].accepted_by));
    ck_assert_int_eq(decided_ballot(r->core).round, rows[_i].believed ? rows[_i].round : RIG_ROUND);
}
END_TEST

START_TEST(steps_before_the_attested_record_are_skipped)
{
    struct attestation a = {.ballot = {20, 7, DB1}};
    struct ballot from = attestation_skip_steps(&a, (struct ballot){0}), later = {21, 7, DB1};
    ck_assert(ballot_cmp(from, a.ballot) < 0 && ballot_cmp(from, (struct ballot){20, 6, DB3}) > 0);
    ck_assert(ballot_cmp(attestation_skip_steps(&a, later), later) == 0);
    a.ballot.round += (uint64_t)1 << REFORM_SHIFT;
    ck_assert(ballot_cmp(attestation_skip_steps(&a, later), later) == 0);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("roster_forget");
    TCase *tcase = suite_case(suite, "snapshots");
    tcase_add_test(tcase, a_newcomer_inherits_nothing_from_a_position);
    tcase_add_loop_test(tcase, a_member_that_is_behind_outlives_the_members_it_knew, 0, 2);
    tcase_add_test(tcase, a_forgotten_member_counts_itself_as_revoked);
    tcase_add_test(tcase, operators_have_places_of_their_own);
    tcase_add_loop_test(tcase, the_attested_record_leads_on, 0, sizeof rows / sizeof *rows);
    tcase_add_test(tcase, steps_before_the_attested_record_are_skipped);
    return suite_run(suite);
}
