/* An exported order, proven by the keys of the cluster: a good one holds, and every damage is named. */
// LINK: mesh/cli/history/audit_verify.c mesh/cli/history/dossier.c
#define _GNU_SOURCE
#include "mesh/cli/history/audit_verify.h"
#include "mesh/io/system/json.h"
#include "tests/unit/support/dossier_base.h"

enum { BERT = MEMBERS, OTTO, PERSONS };

static struct secret_key persons[PERSONS];
static struct command order;
static struct order_proof proof;

static void person(int id, const char *name, enum role role)
{
    uint8_t seed[32] = {(uint8_t)id};
    member(OPERATOR, name, role, "fra"); /* its secret is not needed here */
    cluster.members[id - 1] = cluster.members[OPERATOR - 1];
    cluster.members[id - 1].member.id = (member_id)id;
    sign_keypair(cluster.members[id - 1].member.key, &persons[id], seed);
}

static void sign_order(void)
{
    uint8_t bytes[STATEMENT_MAX];
    size_t n = command_bytes(bytes, &cluster.id, &order);
    sign_make(order.signature, &persons[order.who], bytes, n);
    if (order.approved)
        sign_make(order.approval.signature, &persons[order.approval.who], bytes, n);
}

static void order_make(void)
{
    cluster_make();
    person(BERT, "bert", ROLE_ADMIN);
    person(OTTO, "otto", ROLE_OPERATOR);
    person(OPERATOR, "anna", ROLE_ADMIN);
    cluster.n = PERSONS - 1;
    order = (struct command){.who = OPERATOR,
                             .id = 1000000000ULL << 32 | 77,
                             .base = {.round = 5, .nonce = 7, .member = DB1},
                             .term = 3,
                             .kind = COMMAND_MEMBER_REMOVE,
                             .target = DB3,
                             .why = "its disk dies",
                             .approved = true,
                             .approval = {.who = BERT}};
    sign_order();
}

static const char wanted_text[] = "anna (an admin) orders: member remove db3; approved by bert";

/* As it would be exported, with that text. */
static json_t *exported(const char *name, const char *text)
{
    uint8_t bytes[STATEMENT_MAX];
    char hex[2 * STATEMENT_MAX + 1];
    hex_put(hex, bytes, wire_put_command(bytes, &order));
    return json_pack("{s:s, s:s, s:s}", "name", name, "text", text, "signed", hex);
}

static bool holds(const char *name, const char *text)
{
    json_t *one = exported(name, text);
    bool valid = audit_verify_order(&proof, one, &cluster);
    json_decref(one);
    ck_assert_int_eq(valid, proof.valid);
    ck_assert_int_eq(valid, proof.wrong[0] == '\0');
    return valid;
}

START_TEST(a_good_one_holds)
{
    ck_assert_msg(holds("+order", wanted_text), "%s", proof.wrong);
    ck_assert_str_eq(proof.sentence, wanted_text);
    ck_assert_str_eq(proof.command.why, "its disk dies");
    ck_assert_str_eq(proof.doubt, "");
    ck_assert_int_eq(order_signed_us(&proof.command), 1000000000000000);
    order.approved = false;
    ck_assert(holds("+pending", "anna (an admin) orders: member remove db3; it waits for a second person"));
    ck_assert(holds("+order", "anna (an admin) orders: member remove nobody")); /* not heard of yet */
}
END_TEST

START_TEST(of_a_certificate_that_ended_later)
{
    cluster.members[OPERATOR - 1].until = 1000000001;
    ck_assert_msg(holds("+order", wanted_text), "%s", proof.wrong);
}
END_TEST

START_TEST(of_a_person_who_was_removed)
{
    cluster.members[BERT - 1].member.revoked = true;
    ck_assert(holds("+order", wanted_text));
    ck_assert_ptr_nonnull(strstr(proof.doubt, "the key of bert has been revoked"));
}
END_TEST

/* Each byte, and each length: nothing but the whole order holds. */
START_TEST(each_byte_counts)
{
    json_t *one = exported("+order", wanted_text);
    char *hex = strdup(json_text(one, "signed"));
    size_t n = strlen(hex);
    for (size_t i = 0; i < n; i++) {
        char was = hex[i];
        hex[i] = was == '0' ? '1' : '0';
        json_object_set_new(one, "signed", json_string(hex));
        ck_assert_msg(!audit_verify_order(&proof, one, &cluster), "digit %zu of %zu", i, n);
        hex[i] = was;
        json_object_set_new(one, "signed", json_stringn(hex, i));
        ck_assert(!audit_verify_order(&proof, one, &cluster));
        ck_assert_str_eq(proof.wrong, i == 0 ? "no signature was stored with the command"
                                             : "the signed command is truncated or damaged");
    }
    free(hex);
    json_decref(one);
}
END_TEST

// clang-format off
static void another_target(void) { order.target = DB2; }
static void another_reason(void) { order.why[0] = 'I'; }
static void another_time(void) { order.id += 1ULL << 32; }
static void foreign_cluster(void) { cluster.id.b[0] ^= 1; }
static void approval_of_another(void) { order.approval.who = OTTO; }
static void approval_dropped(void) { order.approved = false; }
static void approved_by_oneself(void) { order.approval.who = OPERATOR; sign_order(); }
static void approved_without_right(void) { order.approval.who = OTTO; sign_order(); }
static void ordered_without_right(void) { order.who = OTTO; sign_order(); }
static void certificate_ended(void) { cluster.members[OPERATOR - 1].until = 1000000000; }
static void of_a_stranger(void) { order.who = 99; }
static void of_a_member(void) { order.who = DB1; }
// clang-format on
static const struct {
    const char *name;
    void (*damage)(void);
    const char *wrong;
} damages[] = {
    {"target", another_target, "the signature of anna is invalid"},
    {"reason", another_reason, "the signature of anna is invalid"},
    {"time", another_time, "the signature of anna is invalid"},
    {"cluster", foreign_cluster, "the signature of anna is invalid"},
    {"approval of another", approval_of_another, "the signature of otto is invalid"},
    {"approval dropped", approval_dropped, "the stored description does not match the signed command"},
    {"approved by oneself", approved_by_oneself, "both signatures are from the same operator"},
    {"approved without the right", approved_without_right,
     "the signer otto is an operator, and is not allowed to run this command"},
    {"ordered without the right", ordered_without_right,
     "the signer otto is an operator, and is not allowed to run this command"},
    {"certificate ended", certificate_ended,
     "the certificate of anna had expired when the command was signed"},
    {"stranger", of_a_stranger, "the command was signed by operator ID 99, which is unknown in this cluster"},
    {"member", of_a_member, "the command was signed by operator ID 1, which is unknown in this cluster"},
};

START_TEST(a_damage_is_named)
{
    damages[_i].damage();
    ck_assert_msg(!holds("+order", wanted_text), "%s", damages[_i].name);
    ck_assert_str_eq(proof.wrong, damages[_i].wrong);
}
END_TEST

START_TEST(another_text_is_named)
{
    ck_assert(!holds("+order", "bert (an admin) orders: member remove db3; approved by anna"));
    ck_assert_str_eq(proof.wrong, "the stored description does not match the signed command");
    ck_assert_str_eq(proof.sentence, wanted_text); /* what was signed is told */
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("order proof");
    TCase *tcase = suite_case(suite, "orders");
    tcase_add_checked_fixture(tcase, order_make, NULL);
    tcase_add_test(tcase, a_good_one_holds);
    tcase_add_test(tcase, of_a_certificate_that_ended_later);
    tcase_add_test(tcase, of_a_person_who_was_removed);
    tcase_add_test(tcase, each_byte_counts);
    tcase_add_loop_test(tcase, a_damage_is_named, 0, sizeof damages / sizeof damages[0]);
    tcase_add_test(tcase, another_text_is_named);
    return suite_run(suite);
}
