/* A certificate verified offline: a good one holds, and every damage is named (invariant I4, as anybody can check it). */
// LINK: mesh/cli/history/dossier.c
#include "tests/unit/support/dossier_base.h"

START_TEST(a_good_one_holds)
{
    verify();
    ck_assert_msg(dossier.valid, "%s", dossier.wrong);
    ck_assert_int_eq(dossier.kind, DOSSIER_FAILOVER);
    ck_assert(dossier.accepted_quorum && dossier.promised_quorum && dossier.seals_enough);
    ck_assert_uint_eq(dossier.seals_needed[0], 2);
    ck_assert_uint_eq(dossier.promised, 0xE);
    ck_assert_int_eq(dossier.chosen, 0);
    ck_assert(!dossier.former_sealed);
}
END_TEST

START_TEST(the_first_record_stands_by_the_roots_word)
{
    memset(&made, 0, sizeof made);
    made.proposal.record = cluster.first;
    verify();
    ck_assert_msg(dossier.valid, "%s", dossier.wrong);
    ck_assert_int_eq(dossier.kind, DOSSIER_FIRST);
}
END_TEST

START_TEST(garbage_is_no_certificate)
{
    static uint8_t bytes[FRAME_BODY_MAX];
    size_t n = wire_put_decided(bytes, &made);
    for (size_t cut = 0; cut < n; cut++)
        ck_assert(!dossier_read(&dossier, bytes, cut, NULL, 0, &cluster));
}
END_TEST

/* ---- damages: each changes one thing, signs what it may, and is named ---- */

// clang-format off
static void forged_promise(void) { made.proposal.why.promises[1].signature[5] ^= 1; }
static void promise_of_another_ballot(void) { made.proposal.why.promises[1].ballot.round++; promise(1); }
static void promise_on_alive(void) { made.proposal.why.promises[1].verdict = VERDICT_ALIVE; promise(1); }
static void altered_evidence(void) { made.proposal.why.promises[1].silent_ms = 9999; }
static void one_promise_missing(void) { made.proposal.why.n_promises = 2; }
static void one_promise_twice(void) { made.proposal.why.promises[2] = made.proposal.why.promises[1]; }
static void promise_of_a_stranger(void) { made.proposal.why.promises[2].who = OPERATOR; promise(2); }
static void forged_seal(void) { made.proposal.why.seals[1].sealed.lsn = 1; }
static void one_seal_missing(void) { made.proposal.why.n_seals = 1; }
static void new_primary_not_sealed(void) { made.proposal.why.seals[0] = made.proposal.why.seals[1]; }
static void better_one_passed_over(void) { made.proposal.why.seals[1].sealed.lsn = 6000; seal(1); }
static void another_directory(void) { made.proposal.why.seals[1].sealed.dir = 34; seal(1); }
static void one_accepted_missing(void) { made.n_accepted = 2; }
static void accepted_another_record(void) { made.accepted[0].record_hash[0] ^= 1; }
static void record_altered(void) { made.proposal.record.paused = true; }
static void another_former(void) { made.proposal.why.former = DB2; }
static void another_former_directory(void) { made.proposal.why.former_dir ^= 1; }
static void takeover_denied(void) { made.proposal.why.takeover = false; }
static void promised_later(void)
{
    struct justification *w = &made.proposal.why;
    w->built.round++;
    for (int i = 0; i < w->n_promises; i++)
        w->promises[i].ballot = w->built;
    for (int i = 0; i < w->n_seals; i++)
        w->seals[i].ballot = w->built;
    promise_all();
    seal(0);
    seal(1);
}
static void no_takeover_of_the_record_before(void) { made.proposal.record.version = 2; made.proposal.record.lease_ms_max++; accept_all(); }
static void foreign_cluster(void) { made.proposal.record.nonce[0]++; accept_all(); }
static void key_not_certified(void) { made.proposal.record.voters.v[3].key[0] ^= 1; accept_all(); }
static void forged_command(void)
{
    made.proposal.why.has_command = true;
    made.proposal.why.command = (struct command){.who = OPERATOR, .kind = COMMAND_FAILOVER, .target = DB2};
}
static void command_of_a_member(void)
{
    uint8_t bytes[STATEMENT_MAX];
    struct command *m = &made.proposal.why.command;
    forged_command();
    m->who = WIT1;
    sign(m->signature, WIT1, bytes, command_bytes(bytes, &cluster.id, m));
}

static void command_make(enum command_kind kind, uint64_t term)
{
    uint8_t bytes[STATEMENT_MAX];
    struct command *m = &made.proposal.why.command;
    forged_command();
    m->kind = kind;
    m->term = term;
    sign(m->signature, OPERATOR, bytes, command_bytes(bytes, &cluster.id, m));
}
static void command_of_another_kind(void) { command_make(COMMAND_PAUSE, 1); }
static void command_given_later(void) { command_make(COMMAND_FAILOVER, 2); }

static const struct damage_row {
    const char *name;
    void (*damage)(void);
    const char *wrong;
} damages[] = {
    {"forged promise", forged_promise, "the vote of db3"},
    {"promise of another ballot", promise_of_another_ballot, "the vote of db3"},
    {"promise on ALIVE", promise_on_alive, "the vote of db3"},
    {"altered evidence", altered_evidence, "the vote of db3"},
    {"one promise missing", one_promise_missing, "fewer than a quorum of voters agreed"},
    {"one promise twice", one_promise_twice, "fewer than a quorum of voters agreed"},
    {"promise of no voter", promise_of_a_stranger, "the vote of operator"},
    {"forged seal", forged_seal, "the seal of db3"},
    {"one seal missing", one_seal_missing, "there are too few seals"},
    {"new primary not sealed", new_primary_not_sealed, "no seal from the new primary"},
    {"better one passed over", better_one_passed_over, "db3 had newer WAL"},
    {"sealed with another directory", another_directory, "there are too few seals"},
    {"one acceptance missing", one_accepted_missing, "fewer than a quorum of voters accepted"},
    {"accepted another record", accepted_another_record, "the signature of voter db2"},
    {"record altered afterwards", record_altered, "the signature of voter db2"},
    {"foreign cluster", foreign_cluster, "belongs to another cluster"},
    {"a voter's key not certified", key_not_certified, "voter with ID 4 is missing"},
    {"forged command", forged_command, "the operator's command"},
    {"command of a member", command_of_a_member, "the operator's command"},
    {"command that orders something else", command_of_another_kind, "does not request a failover"},
    {"command that was given later", command_given_later, "issued in a later term"},
    {"another former primary", another_former, "the certificate names the wrong previous primary (expected db1)"},
    {"another directory of the former primary", another_former_directory, "wrong data directory for the previous primary"},
    {"a takeover that says it is none", takeover_denied, "not for a failover, but contains"},
    {"promises and seals of a later ballot", promised_later, "belong to a later failover"},
    {"no takeover of the record before", no_takeover_of_the_record_before, "the previous cluster state is not a valid failover:"},
};
// clang-format on

START_TEST(a_damage_is_named)
{
    const struct damage_row *row = &damages[_i];
    row->damage();
    verify();
    EXPECT(!dossier.valid, row);
    ck_assert_msg(strstr(dossier.wrong, row->wrong) != NULL, "row \"%s\": it says \"%s\"", row->name,
                  dossier.wrong);
}
END_TEST

START_TEST(an_operator_may_accept_loss)
{
    uint8_t bytes[STATEMENT_MAX];
    struct command *m = &made.proposal.why.command;
    forged_command();
    m->allow_data_loss = true;
    m->term = 1;
    sign(m->signature, OPERATOR, bytes, command_bytes(bytes, &cluster.id, m));
    made.proposal.why.n_seals = 1;
    verify();
    ck_assert_msg(dossier.valid, "%s", dossier.wrong);
    ck_assert(!dossier.seals_enough && dossier.command_holds);
}
END_TEST

/* ---- what no signature says ---- */

START_TEST(the_certificate_from_before_proves_the_former_primary)
{
    takeover_of_term_3();
    before = &earlier;
    verify();
    ck_assert_msg(dossier.valid, "%s", dossier.wrong);
    for (int i = 0; i < DOUBTS; i++)
        ck_assert_str_eq(dossier.doubt[i], "");
    ck_assert(dossier_kind_proven(&dossier));
    made.proposal.why.former = DB3;
    verify();
    ck_assert(!dossier.valid);
    ck_assert_str_eq(dossier.wrong, "the certificate names the wrong previous primary (expected db1)");
}
END_TEST

START_TEST(without_it_nothing_rests_on_him)
{
    takeover_of_term_3();
    verify();
    ck_assert_msg(dossier.valid, "%s", dossier.wrong);
    ck_assert(dossier.doubt[DOUBT_FORMER][0] != '\0' && !dossier_kind_proven(&dossier));
    ck_assert(dossier.seals_enough);
    ck_assert_str_eq(dossier.doubt[DOUBT_SEALS], "");
    /* db2 alone is sealed: enough only for whoever believes that it was the primary itself. */
    made.proposal.why.n_seals = 1;
    made.proposal.why.former = DB2;
    made.proposal.why.former_dir = 22;
    verify();
    ck_assert_msg(dossier.valid, "%s", dossier.wrong);
    ck_assert(!dossier.seals_enough && dossier.doubt[DOUBT_SEALS][0] != '\0');
    before = &earlier;
    verify();
    ck_assert(!dossier.valid);
}
END_TEST

START_TEST(one_from_before_must_hold_itself)
{
    takeover_of_term_3();
    earlier.accepted[0].signature[3] ^= 1;
    before = &earlier;
    verify();
    ck_assert(dossier.valid && dossier.doubt[DOUBT_FORMER][0] != '\0');
}
END_TEST

/* Promises and seals of a takeover beside another record of its primary. */
START_TEST(promises_and_seals_of_another_record)
{
    struct record *r = &made.proposal.record;
    made.proposal.ballot.round = 9;
    r->version = 8;
    accept_all();
    verify();
    ck_assert_msg(dossier.valid, "%s", dossier.wrong);
    ck_assert(strstr(dossier.doubt[DOUBT_KIND], "instead of the failover itself") != NULL);
    r->history[1].switch_lsn++;
    accept_all();
    verify();
    ck_assert(strstr(dossier.doubt[DOUBT_KIND], "belong to this term") != NULL);
}
END_TEST

START_TEST(an_order_of_long_ago)
{
    takeover_of_term_3();
    command_make(COMMAND_FAILOVER, 1);
    verify();
    ck_assert_msg(dossier.valid, "%s", dossier.wrong);
    ck_assert(dossier.doubt[DOUBT_ORDER][0] != '\0');
    command_make(COMMAND_FAILOVER, 2);
    verify();
    ck_assert_str_eq(dossier.doubt[DOUBT_ORDER], "");
}
END_TEST

START_TEST(a_change_is_one_after_another_of_its_term)
{
    takeover_of_term_3();
    made = earlier;
    verify();
    ck_assert_msg(dossier.valid, "%s", dossier.wrong);
    ck_assert_int_eq(dossier.kind, DOSSIER_CHANGE);
    ck_assert(dossier.doubt[DOUBT_KIND][0] != '\0');
    before = &earlier;
    made.proposal.record.version++;
    accept_all();
    verify();
    ck_assert_msg(dossier.valid, "%s", dossier.wrong);
    ck_assert(dossier_kind_proven(&dossier));
}
END_TEST

/* Whatever byte is changed: it does not verify, or the certificate says the same, or another primary before, who is in doubt. */
static int believed(bool in_doubt)
{
    static uint8_t bytes[FRAME_BODY_MAX];
    static struct certificate good, got;
    size_t n = wire_put_decided(bytes, &made);
    int many = 0;
    ck_assert(wire_get_decided(&good, bytes, n));
    for (size_t i = 0; i < n; i++)
        for (int bit = 1; bit < 256; bit <<= 3) {
            bytes[i] ^= (uint8_t)bit;
            if (dossier_read(&dossier, bytes, n, before, before != NULL ? n_before : 0, &cluster) &&
                dossier.valid) {
                got = dossier.certificate;
                got.proposal.why.former = good.proposal.why.former;
                got.proposal.why.former_dir = good.proposal.why.former_dir;
                ck_assert_msg(memcmp(&got, &good, sizeof got) == 0, "byte %zu changes what is believed", i);
                ck_assert_msg(in_doubt && dossier.doubt[DOUBT_FORMER][0] != '\0', "byte %zu is believed", i);
                many++;
            }
            bytes[i] ^= (uint8_t)bit;
        }
    return many;
}

START_TEST(no_byte_misleads)
{
    ck_assert_int_eq(believed(false), 0); /* term 2: the first record tells */
    takeover_of_term_3();
    ck_assert_int_gt(believed(true), 0);
    before = &earlier;
    ck_assert_int_eq(believed(false), 0);
    before = NULL;
    made = earlier;
    ck_assert_int_eq(believed(false), 0);
    command_make(COMMAND_PAUSE, 1); /* what belongs to takeovers, in a change */
    verify();
    ck_assert(!dossier.valid);
}
END_TEST

START_TEST(released_is_a_handover)
{
    for (int i = 0; i < 3; i++) {
        made.proposal.why.promises[i].verdict = VERDICT_RELEASED;
        promise(i);
    }
    verify();
    ck_assert_msg(dossier.valid, "%s", dossier.wrong);
    ck_assert_int_eq(dossier.kind, DOSSIER_HANDOVER);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("dossier");
    TCase *t = suite_case(suite, "dossier");
    tcase_add_checked_fixture(t, setup, NULL);
    tcase_add_test(t, a_good_one_holds);
    tcase_add_test(t, the_first_record_stands_by_the_roots_word);
    tcase_add_test(t, garbage_is_no_certificate);
    tcase_add_loop_test(t, a_damage_is_named, 0, ROWS(damages));
    tcase_add_test(t, an_operator_may_accept_loss);
    tcase_add_test(t, the_certificate_from_before_proves_the_former_primary);
    tcase_add_test(t, without_it_nothing_rests_on_him);
    tcase_add_test(t, one_from_before_must_hold_itself);
    tcase_add_test(t, promises_and_seals_of_another_record);
    tcase_add_test(t, an_order_of_long_ago);
    tcase_add_test(t, a_change_is_one_after_another_of_its_term);
    tcase_add_test(t, released_is_a_handover);
    t = suite_case(suite, "bytes");
    tcase_add_checked_fixture(t, setup, NULL);
    tcase_set_timeout(t, 120);
    tcase_add_test(t, no_byte_misleads);
    return suite_run(suite);
}
